/** The known bugs of the model `dynamo`, each behind a switch of the example store. */

import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { shellQuote } from '../../../../core/text/shell-quote.ts'
import { bugs } from '../../../../models/dynamo/bugs.ts'
import type { DriverCase, ExampleDriver } from '../../testing/driver-case.ts'

const python = '/usr/bin/python3'
const script = fileURLToPath(new URL('../../../../examples/drivers/dynamo/driver.py', import.meta.url))

export const exampleStore: ExampleDriver = {
  name: 'example Dynamo store',
  missing: () => (spawnSync(python, ['-c', 'import sys; assert sys.version_info >= (3, 10)']).status === 0 ? null : 'apt install python3'),
  // -B keeps Python from writing compiled files into the repository.
  build: () => `${python} -B ${shellQuote(script)}`,
}

export const cases: readonly DriverCase[] = Object.entries(bugs).map(([bug, { violates }]) => ({
  model: 'dynamo',
  bug,
  driver: exampleStore,
  origin: 'example',
  switches: [bug],
  expect: { violates: String(violates) },
}))
