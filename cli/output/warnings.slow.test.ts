import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { runCli } from '../testing/io.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-untested-'))
afterAll(() => rmSync(folder, { recursive: true }))

// The table needs one search, which violates `empty` only after it has shown that `full` holds.
writeFileSync(
  join(folder, 'wide.ts'),
  `import { defineModel, ids, monitor, set } from 'counterpoint'
export default defineModel({
  name: 'wide',
  about: 'A set beside a monitor with unchecked code',
  constants: { size: { default: 7 } },
  state: (c) => ({ all: set(ids(c.size)), log: monitor({ name: 'log', initial: 0, events: {}, queries: {}, uncheckedCode: 'specification orders' }) }),
  actions: () => ({}),
  properties: (on) => ({ full: on.always((s) => [...s.all].length > 0), empty: on.sometimes((s) => s.all.size === 0) }),
  tables: {
    sizes: {
      about: 'Sizes',
      rows: { seven: {} },
      columns: { full: { property: 'full' }, empty: { property: 'empty' } },
      expect: { seven: ['holds', 'violated'] },
    },
  },
})`,
)

describe('the cases that were not tested', () => {
  it.each([
    '--table',
    '--table --markdown',
    '--table --json',
    '--sweep size=7,8 --property full',
    '--sweep size=7,8 --property full --json',
  ])('are printed once with %s, and do not count as warnings', async (flags) => {
    const argv = ['check', './wide.ts', '--workers', '1', '--fail-on-warning', ...flags.split(' ')]
    const { status, stdout, stderr } = await runCli(argv, { cwd: folder })
    const printed = flags.includes('--json') ? JSON.parse(stdout).untested : `${stdout}${stderr}`.match(/^not tested: .*/gm)
    expect({ status, printed }).toEqual({ status: 0, printed: [expect.stringContaining('key order')] })
  })
})
