/**
 * The register state machine and the client sessions that filter duplicate commands (the paper, section 8; the dissertation, section 6.3).
 * Neither is stored in the state: both are recomputed from the applied prefix of the log.
 */
import type { RaftLog, RegisterCommand } from '../log.ts'

/** Returns the register's value after the entries up to `index`. With sessions, duplicate commands are skipped. */
export function registerAt(log: RaftLog, index: number, hasSessions: boolean): number | null {
  /** The highest applied serial number of each client. A real state machine also caches the response. */
  const sessions = new Map<number, number>()
  let value: number | null = null
  for (const { command } of log.slice(0, index)) {
    if (command === undefined || (hasSessions && isRepeated(command, sessions))) continue
    sessions.set(command.client, command.serial)
    if (command.f === 'write') value = command.value
  }
  return value
}

/** A client has one operation open at a time, so a serial number at or below the last one marks a duplicate. */
function isRepeated({ client, serial }: RegisterCommand, sessions: ReadonlyMap<number, number>): boolean {
  const last = sessions.get(client)
  return last !== undefined && serial <= last
}
