/** Tests the thread that takes the walks of the default search. It needs the built CLI. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pick from 'lodash/pick.js'
import { expect, it, onTestFinished } from 'vitest'
import { root, start } from '../testing/process.ts'
import { usableCores } from './cores.ts'

/** Appends twenty digits. It leaves the file `walked` once another thread has seen a whole walk. */
const source = `
import { writeFileSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'
import { defineModel, ids } from 'counterpoint'

let hasReported = isMainThread
export default defineModel({
  name: 'digits',
  about: '',
  state: () => ({ digits: '' }),
  actions: (on) => ({ add: on.action({ each: ids(3), when: (s) => s.digits.length < 20, then: (s, i) => { s.digits += i } }) }),
  properties: (on) => ({
    p: on.always((s) => {
      if (!hasReported && s.digits.length === 20) {
        writeFileSync('walked', '')
        hasReported = true
      }
      return s.digits.length < 20 || !s.digits.endsWith('2102011202')
    }),
  }),
})`

function createFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-walk-thread-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

it('the default search finds the same counterexample with and without a thread for its walks', async () => {
  const folder = createFolder()
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(root, join(folder, 'node_modules/counterpoint'))
  writeFileSync(join(folder, 'digits.mjs'), source)
  const checkWith = async (workers: number) => {
    const { stdout } = await start(['check', './digits.mjs', '--workers', `${workers}`, '--max-states', '2000000', '--json'], folder)
    return pick(JSON.parse(stdout), 'verdict', 'distinct', 'generated', 'swarm', 'violations')
  }

  const alone = await checkWith(1)
  expect(alone).toMatchObject({ verdict: 'violated', violations: [{ trace: { strategy: 'swarm' } }] })
  expect(existsSync(join(folder, 'walked'))).toBe(false)
  expect(await checkWith(2)).toEqual(alone)
  expect(existsSync(join(folder, 'walked'))).toBe(usableCores() > 1)
})

it('the thread does not repeat the lines that a specification prints', async () => {
  const folder = createFolder()
  const definitions = String.raw`EXTENDS Naturals, Sequences, TLC
VARIABLE log
ASSUME PrintT("loaded")
Init == log = <<>>
Short == Len(log) <= 20
Next == Len(log) < 20 /\ PrintT("step") /\ \E i \in 1..3 : log' = Append(log, i)`
  writeFileSync(join(folder, 'Log.tla'), `---- MODULE Log ----\n${definitions}\n====\n`)
  writeFileSync(join(folder, 'Log.cfg'), 'INIT Init NEXT Next INVARIANT Short CHECK_DEADLOCK FALSE\n')
  const { stderr } = await start(['check', 'Log.tla', '--workers', '2', '--max-states', '200000', '--json'], folder)
  expect(stderr.match(/^"\w+"$/gm)).toEqual(['"loaded"', '"step"'])
})
