/** Detects changes to a model's files while a long command runs. */
import { differences, type Edition, editionOf } from './edition.ts'

/** The files of a model or specification, and their digests at one moment. */
export interface FileSnapshot {
  readonly parts: readonly string[]
  readonly edition: Edition
}

export function takeSnapshot(parts: readonly string[]): FileSnapshot {
  return { parts, edition: editionOf(parts) }
}

export function hasChanged({ parts, edition }: FileSnapshot): boolean {
  try {
    return differences(edition, editionOf(parts)).length > 0
  } catch {
    // A file was deleted or is being replaced.
    return true
  }
}
