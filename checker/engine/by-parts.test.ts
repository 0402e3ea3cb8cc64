/** Forces small models to memoize by parts of slots, as large ones do, and compares the findings with an unmemoized search. */

import { describe, expect, it } from 'vitest'
import { defineModel } from '../define-model.ts'
import type { Model } from '../language/model.ts'
import { cells, ids } from '../language/slots.ts'
import { createCheck, eagerCaches } from '../testing/settings.ts'

const check = createCheck(eagerCaches)

function findings(model: Model, memoize: boolean): string[] {
  const { violations } = check(model, { maxViolations: Number.POSITIVE_INFINITY, memoize })
  return violations.map(({ message, depth }) => `${depth} ${message}`)
}

describe('values that no property has distinguished yet', () => {
  it('are distinguished once a property reads another part of them', { tags: 'slow' }, () => {
    const model = defineModel({
      name: 'late',
      about: '',
      state: () => ({ node: cells(2, { round: 0, mark: 0 }) }),
      actions: (on) => ({
        mark: on.action({ each: ids(2), when: (s, i) => s.node[i].mark < 2, then: (s, i) => void s.node[i].mark++ }),
        next: on.action({ each: ids(2), when: (s, i) => s.node[i].round < 4, then: (s, i) => void s.node[i].round++ }),
      }),
      properties: (on) => ({
        unmarked: on.always('the other has no second mark in the last round', ({ node }) => {
          return node[1].round < 0 || node[0].round < 4 || node[1].mark < 2 || `in round ${node[1].round}`
        }),
      }),
      done: () => true,
    })
    // Node 0 has any of three marks, and node 1 is in any of five rounds.
    expect(findings(model, true)).toHaveLength(15)
    expect(findings(model, true)).toEqual(findings(model, false))
  })
})

describe('a step that may leave a cell unchanged', () => {
  type Node = { seen: number; flag: boolean; list: number[] }
  const effects: Record<string, (node: Node) => unknown> = {
    'sets a field that it has not read': (node) => Object.assign(node, { flag: true }),
    'sets a field to what it has read, and another one': (node) => Object.assign(node, { seen: node.seen, flag: true }),
    'sets an element of a list': (node) => Object.assign(node.list, [1]),
    'replaces a list that it has looked at': (node) => Object.assign(node, { list: node.list.length > 0 ? [1] : [] }),
  }

  it.each(Object.entries(effects))('is checked against step properties only when it changes the cell: a step that %s', (_, effect) => {
    const model = defineModel({
      name: 'blind',
      about: '',
      state: () => ({ node: cells<Node>(1, { seen: 0, flag: false, list: [0] }) }),
      actions: (on) => ({
        see: on.action({ each: ids(1), when: (s) => s.node[0].seen < 5, then: (s) => void s.node[0].seen++ }),
        set: on.action({ each: ids(1), then: (s) => void effect(s.node[0]) }),
      }),
      properties: (on) => ({ sees: on.step('every change sees more', 'node', (before, after) => after.seen > before.seen) }),
    })
    // Once for each value of `seen`.
    expect(findings(model, true)).toHaveLength(6)
    expect(findings(model, true)).toEqual(findings(model, false))
  })
})
