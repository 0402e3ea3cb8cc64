import { isDeepStrictEqual } from 'node:util'
import omit from 'lodash/omit.js'
import { describe, expect, it } from 'vitest'
import { check, defineModel, ids, type Model, network } from '../index.ts'
import type { Journal } from '../search/checkpoint.ts'
import { withSettings } from '../settings.ts'
import { comparableResult, MemoryJournal } from '../testing/memory-journal.ts'
import { inWebAssembly } from '../testing/settings.ts'

type Peer = { term: number; log: number[] }
type Peers = { peers: Record<string, Peer> }

interface Hooks {
  readonly always?: (s: Peers) => boolean
  readonly step?: (before: Peers, after: Peers) => boolean
  readonly onAppend?: () => void
}

function createPeers({ always = () => true, step, onAppend }: Hooks): Model {
  const findPeer = (s: Peers, i: number): Peer => s.peers[`p${i}`] as Peer
  return defineModel({
    name: 'peers',
    about: '',
    state: () => ({
      peers: Object.fromEntries(ids(3).map((i): [string, Peer] => [`p${i}`, { term: 0, log: [] }])),
      net: network<number>({ nodes: 3 }),
    }),
    actions: (on) => ({
      elect: on.action({
        each: ids(3),
        when: (s, i) => findPeer(s, i).term < 2,
        then: (s, i) => s.net.send(i, (i + 1) % 3, ++findPeer(s, i).term),
      }),
      append: on.receive('net', {
        then: (s, to, term) => {
          onAppend?.()
          findPeer(s, to).log.push(term + findPeer(s, to).term)
        },
      }),
    }),
    properties: (on) => ({ always: on.always(always), ...(step && { step: on.step('the step is allowed', step) }) }),
  })
}

const options = { strategy: 'bfs', workers: 1, probeBounds: false } as const
const sumTerms = ({ peers }: Peers): number => Object.values(peers).reduce((sum, { term }) => sum + term, 0)
const countEntries = ({ peers }: Peers): number => Object.values(peers).reduce((sum, { log }) => sum + log.length, 0)

describe('a record of peers', () => {
  it('rarely runs an effect, invariant or step property that reads a part of it', () => {
    const calls = { always: 0, step: 0, append: 0 }
    const model = createPeers({
      always: (s) => ++calls.always > 0 && sumTerms(s) < 7,
      step: (before, after) => ++calls.step > 0 && sumTerms(after) >= sumTerms(before),
      onAppend: () => calls.append++,
    })
    const { verdict, distinct } = check(model, { ...options, checkPurity: false })
    expect(verdict).toBe('holds')
    for (const count of Object.values(calls)) expect(count).toBeLessThan(distinct / 3)
  })

  it.each([
    ['a delivery', (before: Peers, after: Peers) => countEntries(before) < 5 || countEntries(after) < 6],
    ['an action', (before: Peers, after: Peers) => countEntries(before) < 5 || sumTerms(before) === sumTerms(after)],
  ])('reports a late violation of a step property by %s, whose successors are cached', (_, step) => {
    const search = (more: object) => comparableResult(check(createPeers({ step }), { ...options, ...more }))
    const expected = search({ memoize: false })
    expect(expected).toMatchObject({ verdict: 'violated' })
    for (const settings of [{}, inWebAssembly, { ...inWebAssembly, tier: 'alternate' } as const])
      expect(search(withSettings(settings, {}))).toEqual(expected)
  })

  it('accepts a property whose helper compares its argument with the previous one', () => {
    let last = { peers: {}, sum: 0 }
    const always = (s: Peers): boolean => {
      if (!isDeepStrictEqual(s.peers, last.peers)) last = { peers: s.peers, sum: sumTerms(s) }
      return last.sum < 6
    }
    expect(check(createPeers({ always }), options).verdict).toBe('violated')
  })

  it('stays whole if a search resumes from the checkpoint of a version that did not split records', () => {
    const model = createPeers({})
    // A symmetry of one process merges no states and splits no field, so its search saves the same states as those versions.
    const symmetric = defineModel({ ...model.spec, symmetry: () => ({ ids: ids(1), in: {} }) } as never)
    const [reduced, old] = [new MemoryJournal(), new MemoryJournal()]
    check(symmetric, { ...options, symmetry: true, journal: reduced, maxStates: 50 })
    const { states, checkpoint } = reduced.saved as NonNullable<Journal['saved']>
    old.save(states, { ...omit(checkpoint, 'symmetry', 'splitsRecords'), ignoresSymmetry: true })
    check(model, { ...options, journal: old, maxStates: 200 })
    const { distinct, generated, levels } = check(model, options)
    expect(check(model, { ...options, journal: old })).toMatchObject({ verdict: 'holds', distinct, generated, levels })
  })

  it('rejects a property that changes a peer', () => {
    const always = ({ peers }: Peers): boolean => peers['p1']?.log.push(0) !== 0
    expect(() => check(createPeers({ always }), options)).toThrow('changes peers in place')
  })
})
