import { expect, it } from 'vitest'
import { type Model, program } from '../../checker/index.ts'
import type { Checkpoint } from '../../checker/internal.ts'
import { tokenRing } from '../../models/mutual-exclusion/token-ring.ts'
import { raft } from '../../models/raft/raft.ts'
import { singleCopyRegister } from '../../models/registers/single-copy.ts'
import { hasCurrentSemantics } from './semantics.ts'

const ofMessage = ['m.ts:5:1: the callback of `every` returned a string']

it.each<[string, boolean, Model, string | null, Partial<Checkpoint>]>([
  ['no step has left the boundary', true, raft, null, {}],
  ['a step has left the boundary', false, raft, null, { outside: 1 }],
  ['a bundled model has a monitor', true, singleCopyRegister, null, {}],
  ["a user's model has a monitor", false, singleCopyRegister, 'm.ts', {}],
  ["a user's model has none", true, tokenRing, 'm.ts', {}],
  ['a callback of `every` has returned a message', false, tokenRing, 'm.ts', { warnings: ofMessage }],
])('a checkpoint of semantics version 3 in which %s is trusted: %s', (_, isTrusted, model, file, saved) => {
  const isCurrent = (semantics: number): boolean =>
    hasCurrentSemantics({ semantics, checkpoint: { outside: 0, ...saved } } as never, program(model), { file, parts: [] } as never)
  expect([isCurrent(2), isCurrent(3), isCurrent(4)]).toEqual([false, isTrusted, true])
})
