/** `npm run docs -- gaps`: regenerates the list of gaps. */
import { resolve } from 'node:path'
import { writeFileAtomically } from '../../io/whole-file.ts'
import { gapsPath, renderGaps } from './gaps-page.ts'

writeFileAtomically(resolve(import.meta.dirname, '../..', gapsPath), renderGaps())
