/** Reads the files that each release has stored, and the commands that open them. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type InputFiles, overlayInputs } from './inputs.ts'

/** The contents of a release's `stored.json`. */
export interface StoredFiles {
  /** The commands that open a trace, a schedule, a history or a log, each with its exit status. */
  readonly commands: readonly { readonly command: string; readonly status: number }[]
  /** Directories written by `--disk`, each with the command that resumes it. */
  readonly checkpoints: readonly { readonly command: string; readonly directory: string }[]
}

export interface Release extends StoredFiles {
  readonly version: string
  /** Holds the stored files, but only some of the inputs. Commands must run in a copy that `copyRelease` has made. */
  readonly folder: string
  readonly inputs: InputFiles
}

/** The commit of the latest release, which has passed the full tier of CI. */
export const releaseCommit = '1ead7ad'

/** The releases from before there were version numbers, oldest first. They are named after their commits. */
const unnumberedReleases: readonly string[] = ['4ef28b0', '17b6742', '319a15b']

/** Returns the recorded releases, oldest first. */
export function readReleases(): Release[] {
  const versions = readdirSync(import.meta.dirname).filter((name) => existsSync(join(import.meta.dirname, name, 'stored.json')))
  const releases: Release[] = []
  for (const version of versions.sort(compareReleases)) {
    const folder = join(import.meta.dirname, version)
    const inputs = overlayInputs(folder, releases.at(-1)?.inputs ?? new Map())
    releases.push({ version, folder, inputs, ...(JSON.parse(readFileSync(join(folder, 'stored.json'), 'utf8')) as StoredFiles) })
  }
  return releases
}

/** Orders the names of releases from the oldest to the newest. */
export function compareReleases(a: string, b: string): number {
  const rankOf = (name: string): number =>
    unnumberedReleases.includes(name) ? unnumberedReleases.indexOf(name) : unnumberedReleases.length
  return rankOf(a) - rankOf(b) || a.localeCompare(b, 'en', { numeric: true })
}

/** Splits a recorded command at its spaces, except those in single quotes. */
export function splitCommand(command: string): string[] {
  return [...command.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word)
}
