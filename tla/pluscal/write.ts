/** Writes a translation into the user's file. */
import { accessSync, constants, copyFileSync, existsSync, readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { TextDecoder } from 'node:util'
import { UserError } from '../../core/errors.ts'
import { encodingOf } from '../../io/text-file.ts'
import { writeFileAtomically } from '../../io/whole-file.ts'
import { readText } from '../files.ts'
import { refuseOverflow } from '../semantics/code.ts'
import { parseEmbeddedModule, parseModule } from '../syntax/parser.ts'
import { listDifferences } from './compare.ts'
import { parseAlgorithm } from './parser.ts'
import { printTranslation } from './printer.ts'
import { type AlgorithmSource, findAlgorithm, outsideModule, parseOptions, placeAt } from './source.ts'
import { requireUniqueNames, translateAlgorithm } from './translate.ts'
import { algorithmError } from './tree.ts'

/**
 * Replaces or adds the translation block of a file atomically. All other bytes, the encoding, the permissions and any symbolic link stay
 * as they are. New lines end like the one before them.
 *
 * A block may have been edited by hand, so the file is first copied; see `backUp`.
 *
 * @returns the path of that copy, if there was a block, and whether the file has changed
 * @throws UserError if the file has no valid algorithm, or cannot be written
 */
export function writeTranslation(path: string): { readonly hasChanged: boolean; readonly backup?: string } {
  if (!existsSync(path)) throw new UserError('bad-file', `${path}: file not found; pass the path of a .tla file`)
  const source = findAlgorithm(readText(path), basename(path))
  if (source === null)
    throw new UserError('bad-file', `${path}: no PlusCal algorithm found; one begins with --algorithm Name, in a comment`)
  const { start, count, lines } = refuseOverflow(placeAt(source, source.algorithm.from), () => createTranslationEdit(source))
  const bytes = readFileSync(path)
  const encoding = encodingOf(bytes)
  const oldLines = new TextDecoder(encoding, { ignoreBOM: true }).decode(bytes).split(/(?<=\n|\r(?!\n))/)
  const ending = /\r?\n?$/.exec(oldLines[start - 1] ?? '')?.[0] || '\n'
  const text = oldLines.toSpliced(start, count, ...lines.map((line) => line + ending)).join('')
  const encoded = Buffer.from(text, encoding === 'utf-8' ? 'utf8' : 'utf16le')
  if (encoding === 'utf-16be') encoded.swap16()
  if (encoded.equals(bytes)) return { hasChanged: false }
  try {
    // A rename would also replace a file that is read-only.
    accessSync(path, constants.W_OK)
    const backup = count > 0 ? { backup: backUp(path) } : {}
    writeFileAtomically(path, encoded, { flush: true })
    return { hasChanged: true, ...backup }
  } catch (error) {
    throw new UserError('bad-file', `${path}: cannot be written (${(error as Error).message}); check it with --retranslate instead`)
  }
}

/**
 * Copies a file to the first free path among `NAME.old`, `NAME.2.old` and so on, and returns that path. An earlier copy may be the only one
 * of an edit, so none is replaced.
 */
function backUp(path: string): string {
  for (let number = 1; ; number++) {
    const backup = `${path.replace(/\.tla$/, '')}${number === 1 ? '' : `.${number}`}.old`
    try {
      copyFileSync(path, backup, constants.COPYFILE_EXCL)
      return backup
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    }
  }
}

/** An edit of a file: the `count` lines from the 0-based index `start` are replaced. */
interface LineEdit {
  readonly start: number
  readonly count: number
  readonly lines: readonly string[]
}

/**
 * Returns the edit that gives a file a fresh translation block. It drops the official translator's checksums, which would no longer match.
 * @throws UserError if the algorithm is invalid, or there is no place for the block
 */
function createTranslationEdit(source: AlgorithmSource): LineEdit {
  const { text, file, block, anchor, owner } = source
  const place = placeAt(source, source.algorithm.from)
  if (owner === null) throw algorithmError(place, `the algorithm cannot be translated, because ${outsideModule}`)
  if (block !== null && block.from <= source.algorithm.from && source.algorithm.from < block.to)
    throw algorithmError(place, 'the algorithm is inside the translation block; move it before BEGIN TRANSLATION')
  const algorithm = parseAlgorithm(source)
  const { line } = placeAt(source, anchor)
  const lines = text.split('\n')
  const blockLines = block === null ? 0 : placeAt(source, block.to).line - line
  // The old block may be malformed, as after a merge conflict.
  const blanked = lines.toSpliced(line - 1, blockLines, ...new Array<string>(blockLines).fill('')).join('\n')
  const { units: others } = parseEmbeddedModule(blanked, file, owner) ?? parseModule(blanked, file)
  const units = translateAlgorithm(algorithm, parseOptions(source))
  requireUniqueNames(algorithm, units, others)
  const printed = printTranslation(algorithm, units)
  if (listDifferences(units, parseModule(`---- MODULE Translation ----\n${printed}\n====`, file).units).length > 0)
    throw new Error(`the printed translation of ${file} differs from its syntax tree`)
  const body = printed.split('\n')
  if (block === null) {
    if (!/^[ \t]*(\\\*.*)?$/.test(text.slice(anchor).split('\n', 1)[0] as string))
      throw new UserError('bad-file', `${file}:${line}: the translation goes after the algorithm's comment; end the line after its *)`)
    return { start: line, count: 0, lines: ['\\* BEGIN TRANSLATION', ...body, '\\* END TRANSLATION'] }
  }
  const [begin, end] = [lines[line - 2], lines[line - 1 + blockLines]].map((marker = '') =>
    marker.replace(/ *\(ch(?:ec)?ksum.*(?:"|STRING) *\)| *- the hash of .*-[\da-f]+/i, ''),
  )
  return { start: line - 2, count: blockLines + 2, lines: [begin as string, ...body, end as string] }
}
