/** Makes runs wait for the short real timers with which database clients defer their work, as postgres.js 3 does before it connects. */
import { createHook } from 'node:async_hooks'
import { listCallerFiles } from '../../../runtime/caller-files.ts'
import type { Patches } from '../../../runtime/patches.ts'
import type { TimerResource } from '../../../runtime/real-io.ts'
import { currentCall } from '../../scheduler/context.ts'

/** Clients whose pools also connect outside any call. Others work too, but runs wait only for the connections that calls open. */
export const databaseClients: RegExp = /node_modules[\\/](postgres|mariadb|mysql|mongodb|@redis)[\\/]/

/** A longer timer is assumed to be a timeout or a heartbeat. */
const maxDeferralMs = 20

export function awaitClientTimers(patches: Patches): void {
  function init(_id: number, type: string, _trigger: number, timer: TimerResource): void {
    if (type !== 'Timeout' || timer._repeat || (timer._idleTimeout ?? 0) > maxDeferralMs) return
    const run = currentCall()?.run
    if (run !== undefined && listCallerFiles(init, 8).some((file) => databaseClients.test(file)))
      run.holdWhile(() => !timer._destroyed, 'a timer of a database client')
  }
  const hook = createHook({ init }).enable()
  patches.onRestore(() => hook.disable())
}
