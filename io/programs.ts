/** Locates server executables, and chooses the user to run them as. */
import { readdirSync, readFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import which from 'which'

/**
 * Returns the path of an executable in PATH or else in `folders`, or `null` if there is none.
 * @param accept selects among executables with the same name
 */
export function findProgram(name: string, folders: readonly string[] = [], accept = (_file: string) => true): string | null {
  const path = [process.env['PATH'] || [], folders].flat().join(delimiter)
  return which.sync(name, { path, all: true, nothrow: true })?.find(accept) ?? null
}

/** Returns the path of a server's executable in PATH, in `folders` or in a Homebrew formula, or `null` if there is none. */
export function findServerProgram(
  name: string,
  formula: string = name,
  folders: readonly string[] = [],
  accept?: (file: string) => boolean,
): string | null {
  return findProgram(name, [...folders, ...listHomebrewFolders(formula, 'bin')], accept)
}

/**
 * Returns a folder of each installed version of a Homebrew formula. Homebrew links all formulae into `opt/`, including the keg-only ones
 * such as `postgresql@17`, which it keeps off the PATH. Its default prefixes are those of Apple silicon and of Intel.
 */
export function listHomebrewFolders(formula: string, folder: string): string[] {
  const prefixes = [process.env['HOMEBREW_PREFIX'] || [], '/opt/homebrew', '/usr/local'].flat()
  return prefixes
    .flatMap((prefix) => [join(prefix, 'opt', formula), ...listVersionDirectories(join(prefix, 'opt'), `${formula}@`)])
    .map((keg) => join(keg, folder))
}

/** Returns the paths of a directory's entries that are named `prefix` and a version, newest first, or none if it is unreadable. */
export function listVersionDirectories(folder: string, prefix = ''): readonly string[] {
  try {
    return readdirSync(folder)
      .filter((name) => name.startsWith(prefix))
      .sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))
      .map((name) => join(folder, name))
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

/** The user and group to run a server as. */
export interface RunAsUser {
  readonly uid: number
  readonly gid: number
}
