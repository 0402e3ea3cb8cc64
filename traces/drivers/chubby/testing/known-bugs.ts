/** The known bugs of the three Chubby models, each planted in the example lock service behind a switch of the same name. */

import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { shellQuote } from '../../../../core/text/shell-quote.ts'
import type { DriverCase, ExampleDriver } from '../../testing/driver-case.ts'

const python = '/usr/bin/python3'
const script = fileURLToPath(new URL('../../../../examples/drivers/chubby/driver.py', import.meta.url))

export const lockService: ExampleDriver = {
  name: 'example lock service',
  missing: () =>
    spawnSync(python, ['-c', 'import sys; sys.exit(sys.version_info < (3, 10))']).status === 0 ? null : 'apt install python3',
  build: () => `${python} -B ${shellQuote(script)}`,
}

const violations: readonly (readonly [model: string, bug: string, property: string])[] = [
  ['chubby', 'no-sequencer-check', 'ordered'],
  ['chubby', 'no-lock-delay', 'ordered'],
  ['chubby', 'lease-from-receipt', 'exclusive'],
  ['chubby-cache', 'invalidation-not-awaited', 'linearizable'],
  ['chubby-cache', 'epoch-not-checked', 'linearizable'],
  ['chubby-cache', 'lease-from-receipt', 'linearizable'],
  ['chubby-cache', 'late-fill', 'linearizable'],
  ['chubby-cache', 'event-before-write', 'eventsAfter'],
  ['chubby-cell', 'lease-from-receipt', 'oneMaster'],
  ['chubby-cell', 'promise-forgotten', 'oneMaster'],
  ['chubby-cell', 'lease-not-checked', 'linearizable'],
]

export const cases: readonly DriverCase[] = violations.map(([model, bug, violates]) => ({
  model,
  bug,
  driver: lockService,
  origin: 'example',
  switches: [bug],
  expect: { violates },
}))
