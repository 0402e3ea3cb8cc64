/** Detects files of a model that change while a command runs, or that differ between machines but are read only during a job. */
import { existsSync, statSync } from 'node:fs'
import { dirname, join, relative, resolve, sep } from 'node:path'
import { getOrMake } from '../../core/get-or-make.ts'
import { sourceFilesOf } from '../loading/import-graph.ts'
import { digestSources, findChangedFiles, type SourceDigests } from '../loading/source-digests.ts'

/** The files of a model or specification, and their digests at one moment. */
export interface FileSnapshot {
  readonly parts: readonly string[]
  readonly edition: SourceDigests
}

export function takeSnapshot(parts: readonly string[]): FileSnapshot {
  return { parts, edition: digestSources(parts) }
}

export function hasChanged({ parts, edition }: FileSnapshot): boolean {
  try {
    return findChangedFiles(edition, digestSources(parts)).length > 0
  } catch {
    // A file was deleted or is being replaced.
    return true
  }
}

/**
 * The digests of files that were first read during a job, by their paths relative to the model's folder. A snapshot cannot include them.
 */
export type LateFiles = Readonly<Record<string, string>>

/** A job's outcome as a worker's thread returns it. */
export type WithLateFiles<Outcome> = Outcome & { readonly lateFiles?: LateFiles }

/**
 * Digests the files that the model has imported or read since `parts` was recorded.
 * @param parts the model's files before the job, main file first
 */
export function digestLateFiles(parts: readonly string[]): LateFiles {
  const [main] = parts
  if (main === undefined) return {}
  const known = new Set(parts)
  const late = sourceFilesOf(main).filter((part, i) => i > 0 && !known.has(part))
  return Object.fromEntries(late.map((part) => digestLateFile(part, main)))
}

/** Returns the entry of a file in `LateFiles`. */
export function digestLateFile(file: string, main: string): readonly [name: string, digest: string] {
  return [relative(dirname(main), file).split(sep).join('/'), digestFile(file)]
}

/**
 * Returns the names of a worker's late files that differ on this machine or are missing.
 * @param digests caches this machine's digests, so that all results are compared with the same version of a file
 */
export function compareLateFiles(lateFiles: LateFiles, [main = '']: readonly string[], digests: Map<string, string>): readonly string[] {
  return Object.keys(lateFiles).filter(
    (name) => getOrMake(digests, name, () => digestFile(locate(name, dirname(main)))) !== lateFiles[name],
  )
}

/** Packages may be installed beside the model on one machine, and in a parent folder on another. */
function locate(name: string, folder: string): string {
  const inPackages = /(?:^|\/)(node_modules\/.+)$/s.exec(name)?.[1]
  if (inPackages === undefined) return resolve(folder, name)
  const file = join(folder, inPackages)
  return existsSync(file) || dirname(folder) === folder ? file : locate(name, dirname(folder))
}

function digestFile(file: string): string {
  try {
    return statSync(file).isFile() ? Object.values(digestSources([file])).join() : 'missing'
  } catch {
    return 'missing'
  }
}
