/** Digests of a model's files. They ensure that a checkpoint or a queue worker uses the same model as the command. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { basename, dirname, relative, sep } from 'node:path'
import { groupBy } from '../../core/collections.ts'

/** The digest of each file, by its path relative to the model's own file. All installed packages share one entry. */
export type SourceDigests = Readonly<Record<string, string>>

/** These keys are stored in checkpoints. */
const mainKey = 'its file'
export const packagesKey = 'an imported package'

/** In these languages, CRLF and LF mean the same. In a data file that the model parses itself, they may not. */
const sourceFile = /\.([cm]?[jt]sx?|json|tla|cfg)$/i

/**
 * Digests a model's files. The result does not depend on the directory that contains them, or on the line endings of source files.
 * @param parts the model's own file first
 * @param keepLineEndings hashes the bytes as they are, as checkpoint schema 1 did
 */
export function digestSources(
  parts: readonly string[],
  { keepLineEndings = false }: { readonly keepLineEndings?: boolean } = {},
): SourceDigests {
  const contents = parts.map((part, i) => {
    const [main = ''] = parts
    // A TLA+ module is identified by its name, since the module path may differ between machines.
    const name = isTlaModule(main) && isTlaModule(part) ? basename(part) : relative(dirname(main), part).split(sep).join('/')
    // Packages may be installed beside the model on one machine, and in a parent directory on another.
    const [, inPackages] = /(?:^|\/)node_modules\/(.+)$/s.exec(name) ?? []
    const bytes = readFileSync(part)
    const content = digest(keepLineEndings || !sourceFile.test(part) ? bytes : withUnixLineEndings(bytes))
    if (inPackages !== undefined) return { name: packagesKey, content: `${inPackages} ${content}` }
    return { name: i === 0 ? mainKey : name, content }
  })
  const groups = Object.entries(groupBy(contents, ({ name }) => name))
  return Object.fromEntries(
    groups.map(([name, files]) => [
      name,
      digest(
        files
          .map(({ content }) => content)
          .sort()
          .join(),
      ),
    ]),
  )
}

/** Returns the keys whose digests differ, or that only one side has. */
export function findChangedFiles(one: SourceDigests, other: SourceDigests): readonly string[] {
  return Object.keys({ ...one, ...other }).filter((name) => one[name] !== other[name])
}

function isTlaModule(file: string): boolean {
  return /\.tla$/i.test(file)
}

/** Latin-1 maps bytes to characters one to one, so all other bytes are preserved. */
function withUnixLineEndings(bytes: Buffer): Buffer {
  return Buffer.from(bytes.toString('latin1').replaceAll('\r\n', '\n'), 'latin1')
}

function digest(content: string | Uint8Array): string {
  return createHash('sha256').update(content).digest('hex').slice(0, 16)
}
