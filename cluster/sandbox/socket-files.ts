/** The files of a program's Unix sockets. `listen` creates one and `close` removes it, so a crash or an exit leaves it behind. */
import fs from 'node:fs'
import { dirname } from 'node:path'
import type { Incarnation } from '../engine/simulator.ts'

/** Returns whether a socket's path names a file. Abstract sockets and the named pipes of Windows have none. */
export function hasSocketFile({ simulator }: Incarnation, path: string | undefined): path is string {
  return path !== undefined && simulator.roles !== undefined && !path.startsWith('\0') && !path.startsWith('\\\\')
}

/** Creates the file of a socket among the files of the current node. Returns false if the path is taken. */
export function createSocketFile(path: string): boolean {
  if (fs.existsSync(path)) return false
  // A folder such as /run/app is usually part of the deployment, and missing where the test runs.
  fs.mkdirSync(dirname(path), { recursive: true })
  try {
    fs.closeSync(fs.openSync(path, 'wx', fs.constants.S_IFSOCK | 0o777))
  } catch (error) {
    // The file has been created, but a socket cannot be opened.
    if ((error as NodeJS.ErrnoException).code !== 'ENXIO') throw error
  }
  return true
}

/**
 * Returns whether a client finds the file of a socket on `server`, which must be the current node. Another program finds it, as a proxy on
 * the same machine would. Another node of the same program has a machine of its own.
 */
export function reachesSocketFile(client: Incarnation, server: Incarnation, path: string): boolean {
  const { roles } = server.simulator
  const isReplica = client.id !== server.id && roles?.[client.id]?.program === roles?.[server.id]?.program
  return !isReplica && fs.existsSync(path)
}
