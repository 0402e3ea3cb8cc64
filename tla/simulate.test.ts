/** Tests that releasing values between walks frees them and changes no result. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { check } from '../checker/index.ts'
import { program } from '../checker/language/program.ts'
import { tierTuning } from '../checker/memo/tiers.ts'
import { scratchLifetime } from '../checker/strategies/scratch.ts'
import { replay } from '../checker/testing/replay.ts'
import { setForTest } from '../checker/testing/settings.ts'
import { specification } from './testing/specification.ts'
import { releaseStoredValues, storedText, storedValue } from './values/stored.ts'
import { sequence, setOf } from './values/value.ts'

async function collectGarbage(): Promise<void> {
  await new Promise((done) => setImmediate(done))
  setFlagsFromString('--expose-gc')
  ;(runInNewContext('gc') as () => void)()
}

it('frees unreferenced values, and keeps the identity of the others', async () => {
  const kept = setOf([sequence([7001, 'kept'])])
  const text = storedText(sequence([7002, kept]))
  const dropped = new WeakRef(storedValue(text) as object)
  for (let round = 0; round < 2; round++) {
    releaseStoredValues()
    await collectGarbage()
    expect(dropped.deref()).toBeUndefined()
    expect(setOf([sequence([7001, 'kept'])])).toBe(kept)
    expect(storedValue(text)).toBe(sequence([7002, kept]))
  }
})

it.each(['random', 'simulate'] as const)('%s takes the same walks with caches, without them, and if values are released', (strategy) => {
  const journal = String.raw`VARIABLES log, seen
Entries == [key : 1..3, value : {"a", "b"}]
Init == log = <<>> /\ seen = {}
Write == \E entry \in Entries : log' = Append(log, entry) /\ seen' = seen \cup {entry}
Drop == log # <<>> /\ log' = Tail(log) /\ seen' = seen \ {Head(log)}
Next == Write \/ Drop
Partial == seen # Entries`
  const run = (): unknown => {
    const model = specification(journal, 'INIT Init NEXT Next INVARIANT Partial')
    const { generated, actions, violations } = check(model, { strategy, walks: 6, maxDepth: 30, maxViolations: 100 })
    expect(violations.length).toBeGreaterThan(0)
    for (const { trace } of violations) expect(replay(program(model), trace).findings).toHaveLength(1)
    return { generated, actions, violations }
  }
  setForTest(tierTuning, { force: 'cached' })
  const usual = run()
  tierTuning.force = 'direct'
  expect(run()).toEqual(usual)
  setForTest(scratchLifetime, { heapGrowth: 0, statesPerMeasurement: 0, valuesPerState: 0 })
  expect(run()).toEqual(usual)
})
