/** The `--driver` options, which `check`, `explore`, `replay` and `fuzz` share. */

import type { Command as Commander } from 'commander'
import { badOption } from '../../core/errors.ts'
import type { DriverProcess } from '../../traces/drivers/driver-process.ts'
import { watchInterrupts } from '../interrupt-thread.ts'
import type { Io } from '../io.ts'
import type { DriverFlags } from '../output/reproduce.ts'
import { parseDuration, validatedText } from '../quantities.ts'
import { collect } from './command.ts'

/** The commands that give a verdict on the properties of real nodes. */
const commandsWithSkip = ['check', 'replay']

/** @param about the help text of `--driver` */
export function addDriverOptions(command: Commander, about: string): Commander {
  command
    .option('--driver <command>', about)
    .option('--driver-timeout <duration>', 'maximum time for one reply of the driver (default: 10s)', validatedText(parseDuration))
  if (commandsWithSkip.includes(command.name()))
    command.option(
      '--skip-property <name>',
      `with a node driver${command.name() === 'replay' ? ' or the options of checkCluster' : ''}, do not check this property, so that it hides no others (repeatable)`,
      collect,
    )
  return command.hook('preAction', () => {
    const { driver, driverTimeout, skipProperty } = command.opts<DriverFlags>()
    if (driver === undefined && driverTimeout !== undefined)
      throw badOption('--driver-timeout requires --driver; add it, or remove the timeout')
    // The modes of replay decide whether the flag applies.
    if (driver === undefined && skipProperty !== undefined && command.name() !== 'replay')
      throw badOption('--skip-property requires a node driver; add --driver, or remove --skip-property')
  })
}

/** Starts the driver of `--driver`, calls `use`, and stops the driver however `use` ends. */
export async function withDriver<T>(
  { driver = '', driverTimeout }: DriverFlags,
  io: Io,
  use: (process: DriverProcess) => Promise<T>,
): Promise<T> {
  watchInterrupts()
  const { withDriverProcess } = await import('../../traces/drivers/driver-process.ts')
  return withDriverProcess(
    { driver, cwd: io.cwd, ...(driverTimeout !== undefined && { driverTimeoutMs: parseDuration(driverTimeout) }) },
    use,
  )
}
