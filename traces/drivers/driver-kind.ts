/** Distinguishes the two kinds of driver by their first line. */
import { badOption } from '../../core/errors.ts'
import { launcher } from '../../core/launcher.ts'
import type { DriverProcess } from './driver-process.ts'
import { hasField } from './protocol.ts'

type DriverKind = 'node' | 'implementation'

/**
 * Returns whether a process is a node driver or an implementation driver.
 * @throws UserError `bad-driver` if the first line declares neither kind
 */
export function findDriverKind(process: DriverProcess): DriverKind {
  if (hasField(process.greeting, 'implementation')) return 'implementation'
  if (hasField(process.greeting, 'driver')) return 'node'
  return process.fail({
    problem: 'sent an invalid first line: it has neither "driver": 2 nor "implementation": 1',
    remedy: 'print the first line of the protocol (docs/reference/drivers.md) to stdout, and logs to stderr',
  })
}

/**
 * Checks that a driver is of the expected kind.
 * @throws UserError if the driver is of the other kind, naming the commands that accept it
 */
export function requireDriverKind(process: DriverProcess, kind: DriverKind): void {
  if (findDriverKind(process) === kind) return
  throw badOption(
    kind === 'node'
      ? `the driver is an implementation driver ("implementation": 1), but this needs a node driver; use ${launcher()} fuzz MODEL --driver CMD, or ${launcher()} replay with a trace of the model`
      : `the driver is a node driver, but this needs an implementation driver; use ${launcher()} check MODEL --driver CMD, adding --strategy random for random walks`,
  )
}
