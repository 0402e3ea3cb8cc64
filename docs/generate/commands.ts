/** `npm run docs -- commands`: regenerates the reference of the command line. */
import { resolve } from 'node:path'
import { writeFileAtomically } from '../../io/whole-file.ts'
import { commandsPath, renderCommands } from './commands-page.ts'

writeFileAtomically(resolve(import.meta.dirname, '../..', commandsPath), await renderCommands())
