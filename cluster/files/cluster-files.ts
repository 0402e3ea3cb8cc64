/**
 * The files of a node, as a property reads them: with unsynced changes while the node is up, and as its restart will find them while it is
 * down. Relative paths start at the working directory.
 */
export interface ClusterFiles {
  /** Returns the UTF-8 text of a file, or `undefined` if it does not exist. */
  read(path: string): string | undefined
  /** Returns a copy of a file's bytes, or `undefined` if it does not exist. */
  readBytes(path: string): Uint8Array | undefined
  /** Returns the sorted names in a folder, or none if it does not exist. */
  list(folder: string): string[]
}
