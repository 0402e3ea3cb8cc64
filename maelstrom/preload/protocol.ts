/**
 * The exchange between the tester and the preload of a Node.js program. Commands are JSON lines on file descriptor 3. Each reply is a marked
 * line on stdout, which therefore follows all of the program's earlier output.
 */

/** The environment variable that holds the `PreloadSettings` as JSON. */
export const settingsVariable = 'COUNTERPOINT_NODE'

/** The prefix of a reply. No JSON text starts with it. */
export const replyPrefix = '\u0001counterpoint '

/** The randomness and the start time of a node's process; see `NodeProgram`. */
export interface PreloadSettings {
  readonly seed: number
  readonly chance: 'in-order' | 'by-time'
  readonly startMs: number
}

/** Asks the preload to wait until the program has read `read` bytes of stdin and is idle, and then to let `advance` milliseconds pass. */
export interface PreloadCommand {
  readonly id: number
  readonly read: number
  readonly advance: number
}

export interface PreloadReply {
  /** The ID of the command. */
  readonly id: number
  /** Whether the node's program read its input in time. */
  readonly hasRead: boolean
  /** The milliseconds until the next timer, if there is one. */
  readonly next: number | null
  /** Noun phrases for the work of the program that the preload could not wait for. */
  readonly unknownIo: readonly string[]
}
