/** Locates server executables, and chooses the user to run them as. */
import { accessSync, constants, readdirSync, readFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'

/**
 * Returns the path of an executable in PATH or else in `folders`, or `null` if there is none.
 * @param accept selects among executables with the same name
 */
export function findProgram(name: string, folders: readonly string[] = [], accept = (_file: string) => true): string | null {
  const all = [...(process.env['PATH'] ?? '').split(delimiter), ...folders].filter((folder) => folder !== '')
  return all.map((folder) => join(folder, name)).find((file) => isExecutable(file) && accept(file)) ?? null
}

/**
 * Returns the paths of all entries of a directory such as `/usr/lib/postgresql`, newest version first, or none if it is unreadable.
 * Entries whose names are not version numbers are included, and make the order unspecified.
 */
export function listVersionDirectories(folder: string): readonly string[] {
  try {
    return readdirSync(folder)
      .sort((a, b) => Number.parseFloat(b) - Number.parseFloat(a))
      .map((version) => join(folder, version))
  } catch {
    return []
  }
}

/**
 * Chooses the user for a server that refuses to run as root: the first of `names`, or else `nobody`, that exists. Returns `null` if this
 * process is not root or there is no such user.
 */
export function findUnprivilegedUser(...names: readonly string[]): RunAsUser | null {
  if (process.getuid?.() !== 0) return null
  const users = readFileSync('/etc/passwd', 'utf8').split('\n')
  for (const name of [...names, 'nobody']) {
    const [, , uid, gid] = users.find((line) => line.startsWith(`${name}:`))?.split(':') ?? []
    if (uid !== undefined && gid !== undefined) return { uid: Number(uid), gid: Number(gid) }
  }
  return null
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK)
    return true
  } catch {
    return false
  }
}

/** The user and group to run a server as. */
export interface RunAsUser {
  readonly uid: number
  readonly gid: number
}
