/**
 * Requires that the default check of each model passes, also beyond its bounds. Then plants each known bug in the five protocols, without the
 * constants that it declares, and requires that the default check reports it.
 */
import { describe, expect, it } from 'vitest'
import { check, type Model } from '../checker/index.ts'
import { chubby, dynamo, models, raft, replication, transactions } from './index.ts'

/** Returns a copy of a model whose code always has a bug, as if someone had made that mistake in it. */
function plantBug(model: Model, planted: string): Model {
  const bug = (name: string): boolean => name === planted
  const { state, actions, properties, symmetry, roles, fair } = model.spec
  const spec: Model['spec'] = {
    ...model.spec,
    state: (c) => state(c, bug),
    actions: (on, c, isOn) => actions(on, c, (name) => isOn(name) || bug(name)),
    properties: (on, c) => properties(on, c, bug),
    ...(symmetry && { symmetry: (c) => symmetry(c, bug) }),
    ...(roles && { roles: (c) => roles(c, bug) }),
    ...(fair && { fair: (c) => fair(c, bug) }),
  }
  return { ...model, spec }
}

it.each(models)('passes the default check of $name, without a gap', (model) => {
  expect(check(model, { probeBounds: true })).toMatchObject({ verdict: 'holds', gaps: [] })
})

describe.each([raft, dynamo, transactions, replication, chubby])('the default check of $name', (model) => {
  it.each(Object.keys(model.bugs))('reports the bug %s', (bug) => {
    const { violations, scopeProbes = [] } = check(plantBug(model, bug), { probeBounds: true })
    const found = violations[0]?.property ?? scopeProbes.find(({ bugs }) => bugs.includes(bug))?.property
    expect(found).toEqual(expect.any(String))
  })
})
