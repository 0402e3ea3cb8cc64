/**
 * Prints the given folders, except those whose tests cannot be affected by the changes since the base commit. The base must have
 * passed the gate. It is `GATE_BASE`, or else the latest release. If Git does not know the base, every folder is printed.
 *
 * Usage: tsx .ci/affected-folders.ts FOLDER...
 */
import { spawnSync } from 'node:child_process'
import { selectAffected } from '../build/layers.ts'
import { releaseCommit } from '../released/releases.ts'

/** Returns the paths that a Git command lists, or null if it fails. */
function listPaths(command: string, ...args: string[]): string[] | null {
  const { status, stdout } = spawnSync('git', [command, '-z', ...args], { encoding: 'utf8' })
  return status === 0 ? stdout.split('\0').filter((path) => path !== '') : null
}

const base = process.env['GATE_BASE'] || releaseCommit
// Without `--no-renames`, a moved file would be listed only in its new folder.
const changed = listPaths('diff', '--name-only', '--no-renames', '--end-of-options', `${base}^{commit}`, '--')
const added = listPaths('ls-files', '--others', '--exclude-standard')
const folders = process.argv.slice(2)
console.log((changed === null || added === null ? folders : selectAffected(folders, [...changed, ...added])).join(' '))
