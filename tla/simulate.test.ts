/** Tests that releasing values between walks frees them and changes no result. */

import { expect, it, onTestFinished } from 'vitest'
import { check } from '../checker/index.ts'
import { program } from '../checker/language/program.ts'
import { type EngineSettings, withSettings } from '../checker/settings.ts'
import { replay } from '../checker/testing/replay.ts'
import { machinePerWalk } from '../checker/testing/settings.ts'
import { specification } from './testing/specification.ts'
import { releaseStoredValues, storedText, storedValue } from './values/stored.ts'
import { sequence, setOf } from './values/value.ts'

it('holds released values only weakly, and keeps the identity of those that survive', () => {
  const kept = setOf([sequence([7001, 'kept'])])
  const text = storedText(sequence([7002, kept]))
  // The runtime never promises to collect an object, so the test clears the weak references itself.
  const collected = new Set<unknown>()
  const { deref } = WeakRef.prototype
  WeakRef.prototype.deref = function (this: WeakRef<object>) {
    const target = deref.call(this)
    return collected.has(target) ? undefined : target
  }
  onTestFinished(() => {
    WeakRef.prototype.deref = deref
  })
  for (let round = 0; round < 2; round++) {
    const dropped = storedValue(text)
    releaseStoredValues()
    collected.add(dropped)
    expect(storedValue(text)).not.toBe(dropped)
    expect(setOf([sequence([7001, 'kept'])])).toBe(kept)
    expect(storedValue(text)).toBe(sequence([7002, kept]))
  }
})

it.each(['random', 'simulate'] as const)(
  '%s takes the same walks with caches, without them, and if values are released',
  { tags: 'slow' },
  (strategy) => {
    const journal = String.raw`VARIABLES log, seen
Entries == [key : 1..3, value : {"a", "b"}]
Init == log = <<>> /\ seen = {}
Write == \E entry \in Entries : log' = Append(log, entry) /\ seen' = seen \cup {entry}
Drop == log # <<>> /\ log' = Tail(log) /\ seen' = seen \ {Head(log)}
Next == Write \/ Drop
Partial == seen # Entries`
    const run = (settings: Partial<EngineSettings>): unknown => {
      const model = specification(journal, 'INIT Init NEXT Next INVARIANT Partial')
      const { generated, actions, violations } = check(
        model,
        withSettings(settings, { strategy, walks: 6, maxDepth: 30, maxViolations: 100 }),
      )
      expect(violations.length).toBeGreaterThan(0)
      for (const { trace } of violations) expect(replay(program(model), trace).findings).toHaveLength(1)
      return { generated, actions, violations }
    }
    const usual = run({ tier: 'cached' })
    expect(run({ tier: 'direct' })).toEqual(usual)
    expect(run({ tier: 'direct', ...machinePerWalk })).toEqual(usual)
  },
)
