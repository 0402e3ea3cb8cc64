import { expect, it } from 'vitest'
import { withSettings } from '../checker/settings.ts'
import { expectRepeatable } from '../checker/testing/repeatable.ts'
import { specification } from './testing/specification.ts'

const queue = String.raw`VARIABLES queue, seen
Init == queue = <<>> /\ seen = {}
Put == Len(queue) < 4 /\ \E item \in 1..3 : queue' = Append(queue, item) /\ UNCHANGED seen
Take == queue # <<>> /\ queue' = Tail(queue) /\ seen' = seen \cup {Head(queue)}
Next == Put \/ Take
Small == Cardinality(seen) + Len(queue) < 8`

it.each(['bfs', 'simulate'] as const)('%s returns the same result again, with warm evaluator caches and a faster clock', (strategy) => {
  const model = specification(queue, 'INIT Init NEXT Next INVARIANT Small')
  const options = withSettings({ scratchBytes: 4000 }, { strategy, maxStates: 900 })
  expect(expectRepeatable(model, () => options).distinct).toBeGreaterThan(900)
})
