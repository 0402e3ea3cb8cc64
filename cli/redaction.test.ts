import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, expect, it, vi } from 'vitest'
import { assertHolds } from '../api/assert.ts'
import { defineModel } from '../checker/index.ts'
import { redact } from '../core/redact.ts'
import { commandText } from './output/command-text.ts'
import { runCli } from './testing/io.ts'

const url = 'redis://ada:s3cret@queue.example'

it.each([[['raft', `--queu=${url}`]], [['raft', `--time=${url}`]], [[url]]])('the error for check %j has no password', async (args) => {
  const { stderr } = await runCli(['check', ...args])
  expect(stderr).toContain('redis://ada@queue.example')
  expect(stderr).not.toContain('s3cret')
})

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-redaction-'))
afterAll(() => rmSync(folder, { recursive: true }))
afterEach(() => void vi.unstubAllEnvs())
const cli = (...argv: readonly string[]) => runCli(argv, { cwd: folder })
const read = (file: string): string => readFileSync(join(folder, file), 'utf8')

/** It is wider than a line, so that wrapping or clipping it first would leave pieces. */
const key = 'Zx9Qw7Lm'.repeat(30)

it('keeps a secret out of text, JSON and pages, but in the trace, which still replays', { tags: 'slow' }, async () => {
  vi.stubEnv('BILLING_API_KEY', key)
  writeFileSync(
    join(folder, 'billing.mjs'),
    `import { defineModel } from 'counterpoint'
export default defineModel({
  name: 'billing',
  about: 'Sends a key',
  state: () => ({ sent: '' }),
  actions: (on) => ({ send: on.action({ each: [process.env.BILLING_API_KEY], then: (s, key) => void (s.sent = key) }) }),
  properties: (on) => ({ silent: on.always('nothing is sent', (s) => s.sent === '' || 'sent ' + s.sent) }),
})`,
  )
  const checked = await cli('check', './billing.mjs', '--out', 'trace.json', '--html', 'report.html', '--graph', 'states.dot')
  const json = JSON.parse((await cli('check', './billing.mjs', '--json')).stdout)
  const diagram = await cli('show', 'trace.json', '--mermaid', '-')
  for (const text of [checked.stdout, read('report.html'), read('states.dot'), json.violations[0].message, diagram.stdout]) {
    expect(text).toContain('BILLING_API_KEY')
    expect(text).not.toContain('Zx9Q')
  }
  expect(json.violations[0].trace.steps[0].args).toEqual([key])
  expect((await cli('replay', 'trace.json')).stdout).toContain('silent is still violated')
})

it('keeps a secret out of the message of an assertion', () => {
  vi.stubEnv('BILLING_API_KEY', key)
  const model = defineModel({
    name: 'billing',
    about: 'Has a key',
    state: () => ({ key }),
    actions: (on) => ({ forget: on.action({ then: (s) => void Object.assign(s, { key: '' }) }) }),
    properties: (on) => ({ none: on.always('there is no key', (s) => s.key === '' || `has ${s.key}`) }),
  })
  expect(() => assertHolds(model)).toThrow(/^(?!.*Zx9Q).*has <BILLING_API_KEY>/s)
})

it("keeps the secrets of a driver's command out of its error", { tags: 'slow' }, async () => {
  const driver = `PGPASSWORD=s3cret sh -c 'echo "$@" >&2; exit 1' sh --api-key ${key} ${url}`
  const { status, stderr } = await cli('fuzz', 'peterson', '--driver', driver)
  expect(status).toBe(2)
  expect(stderr).toContain('  --api-key <API_KEY> redis://ada@queue.example')
  expect(stderr).not.toMatch(/s3cret|Zx9Q/)
})

it.each([
  [{ DB_PASSWORD: "s3cret'#1" }, "./driver postgres://ada:s3cret'#1@db/shop", null],
  [{ DATABASE_URL: url }, `./driver ${url} --fast`, null],
  [{ PGPASSWORD: 's3cret' }, './driver --password s3cret', './driver --password "$PGPASSWORD"'],
  [{}, `FENCING_TOKEN=1 MYSQL_PWD=s3cret ./driver ${url}`, 'FENCING_TOKEN=1 MYSQL_PWD="$MYSQL_PWD" ./driver redis://ada@queue.example'],
  [{}, './driver postgres://ada:$PGPASSWORD@db/shop?token=$TOKEN', null],
])('with the variables %j, a printed command refers to the secrets of the driver %s', (variables, driver, expected) => {
  for (const [name, value] of Object.entries<string | undefined>(variables)) vi.stubEnv(name, value)
  vi.stubEnv('COUNTERPOINT_COMMAND', "printf '%s\\n'")
  const command = commandText('fuzz', [], [['--driver', driver]])
  expect(command).not.toContain('s3cret')
  expect(redact(command, [driver])).toBe(command)
  expect(execFileSync('sh', ['-c', command], { encoding: 'utf8' })).toBe(`fuzz\n--driver\n${expected ?? driver}\n`)
})
