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

describe('a bug that needs one write, and is found sooner with a crash', () => {
  writeFileSync(
    join(folder, 'store.ts'),
    `import { defineModel } from 'counterpoint'
export default defineModel({
  name: 'store',
  about: 'A store loses its data',
  constants: { writes: 1, crashes: { default: 0, isBound: true } },
  bugs: { lossy: 'Compaction loses data' },
  state: () => ({ writes: 0, crashes: 0, isLost: false }),
  actions: (on, c, bug) => ({
    write: on.action({ when: (s) => s.writes < c.writes, then: (s) => { s.writes++ } }),
    compact: on.action({ when: (s) => s.writes > 0, then: (s) => { s.isLost = bug('lossy') } }),
    crash: on.action({ when: (s) => s.crashes < c.crashes, then: (s) => { s.crashes++; s.isLost = bug('lossy') } }),
  }),
  properties: (on) => ({ isKept: on.always((s) => !s.isLost) }),
})`,
  )

  it.each([
    ['--set writes=0 --no-probe-bounds', 'was not found', true],
    ['--set writes=0 --no-require-exhaustive --no-probe-bounds', 'was not found', true],
    ['--set writes=0 --sweep crashes=0', 'was not found', true],
    ['--sweep writes=0,1', 'was not found', false],
    ['--set crashes=1', 'isKept is also violated without crash (crashes=0)', true],
    ['--set crashes=1 --no-probe-bounds', 'also violated', false],
  ])('with %s, prints "%s": %s', async (flags, text, isPrinted) => {
    const { stdout } = await runCli(['check', './store.ts', '--bug', 'lossy', '--workers', '1', ...flags.split(' ')], { cwd: folder })
    expect(stdout).toMatch(/inconclusive|violated/)
    expect(stdout.includes(text)).toBe(isPrinted)
  })
})
