/** Tests that signals end the built CLI while user code is in an endless loop, and that no process is left. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { type ProcessResult, start } from './testing/process.ts'
import { hasProcessList, processesOf } from './testing/processes.ts'

const files = {
  // Like many applications, this one listens to the signals itself.
  'loop.mjs': `import { writeFileSync } from 'node:fs'
export function loop() {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {})
  writeFileSync('FOLDER/looping', '')
  for (;;);
}`,
  'model.mjs': `import { defineModel } from 'counterpoint'
import { loop } from './loop.mjs'
if (process.env.LOOP === 'load') loop()
export default defineModel({
  name: 'counter',
  about: 'A counter',
  constants: { top: 9 },
  state: () => ({ n: 0 }),
  actions: (on) => ({ up: on.action({ then: (s) => void (++s.n === 3 && process.env.LOOP === 'step' && loop()) }) }),
  properties: (on, c) => ({ small: on.always('n is small', (s) => s.n < c.top) }),
})`,
  'adapter.mjs': `import { implementation } from 'counterpoint/drivers'
import { loop } from './loop.mjs'
import model from './model.mjs'
let runs = 0
const up = (counter) => void (process.env.LOOP === 'call' || (process.env.LOOP === 'shrink' && runs > 1) ? loop() : (counter.n += 2))
const see = { real: (counter) => counter.n, model: (s) => s.n }
export default implementation({ name: 'Counter', model, start: () => ({ n: 0, run: runs++ }), actions: { up }, see })`,
  'driver.mjs': `import { loop } from './loop.mjs'
console.log(JSON.stringify({ implementation: 1, name: 'Counter' }))
process.stdin.on('data', loop)`,
  'nodes.mjs': `import { loop } from './loop.mjs'
if (process.connected) loop()
export default { start: () => ({}), always: { any: () => true } }`,
  'node.mjs': `import { loop } from './loop.mjs'\nloop()`,
  'log.jsonl': '{"action": "up"}\n'.repeat(4),
  'history.jsonl': '{"process": 0, "type": "invoke", "f": "read"}\n{"process": 0, "type": "ok", "f": "read", "value": null}\n',
}

const driver = ['--driver', `${process.execPath} driver.mjs`, '--driver-timeout', '1h']

function createFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-interrupt-'))
  onTestFinished(() => {
    for (const { pid } of processesOf(folder)) process.kill(pid, 'SIGKILL')
    rmSync(folder, { recursive: true })
  })
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text.replace('FOLDER', folder))
  return folder
}

/** Runs a command until its user code loops. Then it sends SIGINT until the command ends, or another signal once. */
async function interrupt(argv: readonly string[], folder: string, place: string, signal: NodeJS.Signals): Promise<ProcessResult> {
  const ended = start(argv, folder, undefined, { LOOP: place })
  await expect.poll(() => existsSync(join(folder, 'looping'))).toBe(true)
  const { pid } = processesOf(folder).find(({ parent }) => parent === process.pid) ?? expect.unreachable()
  process.kill(pid, signal)
  const presses = setInterval(() => signal === 'SIGINT' && process.kill(pid, signal), 600)
  const result = await ended.finally(() => clearInterval(presses))
  await expect.poll(() => processesOf(folder)).toEqual([])
  return result
}

describe.skipIf(!hasProcessList)('an endless loop in user code', () => {
  it.each([
    ['SIGTERM', 'step', ['check', './model.mjs']],
    ['SIGHUP', 'call', ['fuzz', './model.mjs', '--on', './adapter.mjs']],
    ['SIGTERM', 'driver', ['fuzz', './model.mjs', ...driver]],
    ['SIGINT', 'load', ['check', './model.mjs']],
    ['SIGINT', 'step', ['check', './model.mjs', '--strategy', 'random', '--workers', '2']],
    ['SIGINT', 'step', ['check', './model.mjs', '--sweep', 'top=8..9']],
    ['SIGINT', 'step', ['check', './model.mjs', '--watch']],
    ['SIGINT', 'node', ['check', './nodes.mjs', '--workers', '1']],
    ['SIGINT', 'step', ['explore', 'trace.json']],
    ['SIGINT', 'load', ['list', './model.mjs']],
    ['SIGINT', 'node', ['maelstrom', '--bin', 'node.mjs', '--workload', 'echo', '--nodes', '1']],
    ['SIGINT', 'call', ['replay', 'trace.json', '--on', './adapter.mjs']],
    ['SIGINT', 'driver', ['replay', 'trace.json', ...driver]],
    ['SIGINT', 'step', ['show', 'trace.json']],
    ['SIGINT', 'step', ['validate', 'log.jsonl', '--model', './model.mjs']],
    ['SIGINT', 'load', ['verify', 'history.jsonl', '--model', './model.mjs']],
    ['SIGTERM', 'load', ['worker', './model.mjs', '--queue', 'redis://127.0.0.1:1']],
  ] as const)('is ended by %s in a %s of %j', async (signal, place, argv) => {
    const folder = createFolder()
    if (argv[1] === 'trace.json') await start(['check', './model.mjs', '--out', 'trace.json'], folder)
    const ended = await interrupt(argv, folder, place, signal)
    expect([130, 'SIGINT', signal]).toContain(ended.status ?? ended.signal)
  })

  it('leaves the diverging walk of fuzz, if it begins during the shrinking', async () => {
    const folder = createFolder()
    await interrupt(['fuzz', './model.mjs', '--on', './adapter.mjs', '--out', 'walk.json'], folder, 'shrink', 'SIGINT')
    expect(JSON.parse(readFileSync(join(folder, 'walk.json'), 'utf8'))).toMatchObject({ steps: [{ action: 'up' }] })
  })
})
