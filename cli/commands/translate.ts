/** `counterpoint translate`: writes the translation of a PlusCal algorithm. */
import { basename, relative, resolve } from 'node:path'
import { escapeInvisible } from '../../core/text/characters.ts'
import { writeTranslation } from '../../tla/pluscal/write.ts'
import { exitStatus } from '../io.ts'
import type { Command } from './command.ts'

export const defineTranslate: Command = (command, io, end) => {
  command.addHelpText('after', '\nExamples:\n  counterpoint translate Spec.tla').action((file: string) => {
    const { hasChanged, backup } = writeTranslation(relative(process.cwd(), resolve(io.cwd, file)))
    const outcome = hasChanged ? 'wrote the translation' : 'the translation is up to date'
    io.stdout.write(`${escapeInvisible(`${file}: ${outcome}${backup ? `; the previous file is ${basename(backup)}` : ''}`)}\n`)
    end(exitStatus.holds)
  })
}
