import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { check, type Id, program } from '../../checker/index.ts'
import { referenceExplore } from '../../checker/testing/reference.ts'
import { effort } from '../../core/testing/effort.ts'
import { register, verify } from '../../properties/index.ts'
import { historyAlong } from '../testing/history-along.ts'
import type { DynamoBugs } from './bugs.ts'
import type { DynamoClient } from './clients.ts'
import { dynamo } from './dynamo.ts'
import { differingLeaves } from './merkle-tree.ts'
import { countOf, eraseDisk, type Node, newNode, read, storePut } from './node.ts'
import { describeStaleRead } from './past.ts'
import { nothingCollected, withAnswer } from './request.ts'
import { type NodeReachability, preferenceList, type Ring, replicaSlotsOf, votesOf } from './ring.ts'
import { clockOf, covers, type KeyVersion, type KeyVersions, merge, seenIn, timeOf, valueOf, writesOf } from './versions.ts'

const noBugs: DynamoBugs = () => false

describe('dotted version vectors', () => {
  it.each([1, 2, 3])('track causality exactly with %i nodes', (nodes) => {
    fc.assert(
      fc.property(runs(nodes), (steps) => {
        const { versions, past } = replay(nodes, steps, noBugs)
        for (const version of versions) {
          for (const other of versions) expect(covers(version, other)).toBe(past.get(version.write)?.has(other.write))
        }
      }),
    )
  })

  it.each(['clock-without-dot', 'clock-truncated', 'name-kept-without-data'])('misrepresent causality with the bug %s', (planted) => {
    const isWrong = fc.check(
      fc.property(runs(2), (steps) => {
        const { versions, past } = replay(2, steps, (name) => name === planted)
        return versions.every((version) => versions.every((other) => covers(version, other) === past.get(version.write)?.has(other.write)))
      }),
      { numRuns: effort(3000), seed: 1 },
    )
    expect(isWrong.failed).toBe(true)
  })

  it('grow as in Figure 3 of the paper', () => {
    const [x, y, z] = [newNode(0, 1), newNode(1, 1), newNode(2, 1)]
    const [d1, d2] = [put(x, 1, []), put(x, 2, read(x, 0))]
    const [d3, d4] = [put(y, 3, [d2]), put(z, 4, [d2])]
    expect(writesOf(merge([d1], [d2]))).toEqual([2])
    expect(writesOf(merge([d2], [d3]))).toEqual([3])
    const siblings = merge([d3], [d4])
    expect(writesOf(siblings)).toEqual([3, 4])
    expect(seenIn(siblings)).toEqual({ 0: 2, 1: 1, 2: 1 })
    for (const node of [y, z]) storePut(x, { key: 0, versions: read(node, 0), for: null }, noBugs)
    const d5 = put(x, 5, siblings)
    expect(seenIn([d5])).toEqual({ 0: 3, 1: 1, 2: 1 })
    expect(writesOf(merge(siblings, [d5]))).toEqual([5])
  })
})

describe('merging', () => {
  it('is commutative, associative and idempotent', () => {
    fc.assert(
      fc.property(runs(3), (steps) => {
        const [a = [], b = [], c = []] = replay(3, steps, noBugs).nodes.map((node) => read(node, 0))
        expect(merge(a, b)).toEqual(merge(b, a))
        expect(merge(merge(a, b), c)).toEqual(merge(a, merge(b, c)))
        expect(merge(merge(a, b), b)).toEqual(merge(a, b))
      }),
    )
  })

  it('retains the greatest timestamp, and the greater write on a tie', () => {
    const [old, version, other] = [stamped(1, 3), stamped(2, 1), stamped(2, 2)]
    expect(merge([version], [old])).toEqual([version])
    expect(merge([version], [other])).toEqual([other])
    expect(merge([version], [other], 'mine', false)).toEqual([version])
    expect(timeOf([version])).toBe(2)
    expect(valueOf([version])).toBe(1)
    expect(valueOf([{ ...version, isTombstone: true }])).toBe(null)
  })
})

describe('a coordinator', () => {
  it('collects siblings and tracks the nodes that have all of them', () => {
    const [x, y] = [newNode(0, 1), newNode(1, 1)]
    const [version, other] = [put(x, 1, []), put(y, 2, [])]
    const first = withAnswer(nothingCollected, 2, [version])
    const second = withAnswer(first, 0, [version, other])
    expect(first).toMatchObject({ answered: [2], holders: [2] })
    expect(second).toMatchObject({ answered: [0, 2], result: [version, other], holders: [0] })
    expect(withAnswer(second, 1, [])).toMatchObject({ answered: [0, 1, 2], holders: [0] })
  })
})

describe('a read', () => {
  const [first, second] = [stamped(1, 1), stamped(2, 2)]

  it('is stale unless it returns the last acknowledged write or a newer one', () => {
    expect(describeStaleRead({ newest: [], superseded: [] }, [])).toBe(null)
    expect(describeStaleRead({ newest: [first], superseded: [] }, [second])).toBe(null)
    expect(describeStaleRead({ newest: [first], superseded: [] }, [])).toMatch('missed write 1')
    expect(describeStaleRead({ newest: [second], superseded: [1] }, [first])).toMatch('missed write 2')
  })

  it('is stale if clock skew lets a superseded write win', () => {
    expect(describeStaleRead({ newest: [second], superseded: [2] }, [second])).toMatch(
      'returned write 2, which an acknowledged write had replaced',
    )
  })
})

describe('a preference list', () => {
  const ring: Ring = { nodes: 4, N: 2, tokens: 3, quorum: 'sloppy' }
  const list = preferenceList(ring)

  it('lists each node once, regardless of its virtual nodes', () => {
    expect(list).toEqual([0, 1, 2, 3])
    expect(votesOf([0, 3], ring, list)).toBe(2)
  })

  it('substitutes later nodes for unreachable replicas', () => {
    expect(replicaSlotsOf(up([0, 1, 2, 3]), ring, 1, list)).toEqual([replicaSlot(0), replicaSlot(1)])
    expect(replicaSlotsOf(up([1, 2, 3]), ring, 1, list)).toEqual([replicaSlot(1), replicaSlot(2, 0)])
    expect(replicaSlotsOf(up([2, 3]), ring, 3, list)).toEqual([replicaSlot(2, 0), replicaSlot(3, 1)])
    expect(replicaSlotsOf(up([3]), ring, 3, list)).toEqual([replicaSlot(3, 0)])
  })

  it('has no stand-ins with strict quorums', () => {
    expect(replicaSlotsOf(up([1, 2, 3]), { ...ring, quorum: 'strict' }, 1, list)).toEqual([replicaSlot(1)])
  })

  it('differs between coordinators when one of them suspects a live node', () => {
    const suspecting = { ...up([0, 1, 2, 3]), suspects: [[], [0], [], []] } as unknown as NodeReachability
    expect(replicaSlotsOf(suspecting, ring, 1, list)).toEqual([replicaSlot(1), replicaSlot(2, 0)])
    expect(replicaSlotsOf(suspecting, ring, 2, list)).toEqual([replicaSlot(0), replicaSlot(1)])
  })
})

describe('Merkle trees', () => {
  it('report exactly the keys whose contents differ', () => {
    const contents = fc.array(fc.tuple(fc.array(fc.nat(2), { maxLength: 2 }), fc.array(fc.nat(2), { maxLength: 2 })), { maxLength: 9 })
    fc.assert(
      fc.property(contents, (pairs) => {
        const expected = pairs.flatMap(([mine, theirs], key) => (mine.join() === theirs.join() ? [] : [key]))
        expect(
          differingLeaves(
            pairs.map(([mine]) => mine),
            pairs.map(([, theirs]) => theirs),
          ),
        ).toEqual(expected)
      }),
    )
  })
})

describe('counterexamples', () => {
  it.each([
    ['a new-old inversion', { reads: 2 }],
    ['a sloppy quorum', { nodes: 4, quorum: 'sloppy', crashes: 1 }],
    ['queried timestamps', { nodes: 2, N: 2, R: 1, W: 2, writers: 2, reads: 2, stamps: 'query' }],
    ['a coordinator crash', { R: 1, W: 1, crashes: 1 }],
  ])('%s: the oracle rejects the client history, but accepts it without its last event', (_, constants) => {
    const [violation] = check(dynamo, { constants }).violations
    expect(violation?.property).toBe('linearizable')
    const events = historyAlong(program(dynamo, { constants }), violation?.trace.steps ?? [], 'ops')
    expect(verify(events, register).verdict).toBe('violated')
    const earlier = verify(events.slice(0, -1), register)
    expect(verify(events.slice(0, -1), register, { accept: earlier.gaps.map(({ name }) => name) }).verdict).toBe('holds')
  })

  it.each(Object.keys(dynamo.bugs))('%s: random walks and PCT also find the bug', (bug) => {
    for (const strategy of ['random', 'pct'] as const) {
      expect(check(dynamo, { bugs: [bug], strategy, walks: 10_000 }).verdict, strategy).toBe('violated')
    }
  })
})

describe('faults', () => {
  it.each([
    ['a crash', { crashes: 1 }],
    ['a partition', { partitions: 1 }],
  ])('with W = N, %s blocks a write temporarily, but not forever under fairness', (_, fault) => {
    const constants = { nodes: 2, N: 2, R: 1, W: 2, check: 'availability', ...fault }
    expect(check(dynamo, { constants, properties: ['availability'] }).verdict).toBe('violated')
    expect(check(dynamo, { constants, properties: ['answered'] }).verdict).toBe('holds')
    expect(check(dynamo, { constants, properties: ['answered'], fairness: false }).verdict).toBe('violated')
  })

  it('a lost message blocks a write forever with W = N', () => {
    const constants = { nodes: 2, N: 2, R: 1, W: 2, check: 'availability', drops: 1 }
    expect(check(dynamo, { constants, properties: ['answered'] }).verdict).toBe('violated')
  })
})

describe('the engine', () => {
  it.each([
    {},
    { nodes: 2, N: 2, R: 1, W: 2, reads: 2, readRepair: 'sync' },
    { nodes: 3, N: 2, R: 1, W: 1, quorum: 'sloppy', versions: 'vector', writers: 2, readers: 0, crashes: 1, check: 'durability' },
    { nodes: 2, N: 2, R: 1, W: 1, keys: 2, writers: 2, readers: 0, drops: 1, antiEntropy: true, check: 'convergence' },
  ])('counts the same states and levels as the reference explorer: %j', (constants) => {
    const { distinct, generated, depth, levels } = referenceExplore(program(dynamo, { constants }))
    expect(check(dynamo, { constants })).toMatchObject({ distinct, generated, depth, levels })
  })
})

type Step =
  | { readonly is: 'put'; readonly node: number; readonly from: number }
  | { readonly is: 'send'; readonly node: number; readonly to: number }
  | { readonly is: 'get'; readonly node: number }
  | { readonly is: 'lose'; readonly node: number }

/** Generates sequences of gets, puts, transfers and disk losses. A put uses an earlier get as its context. */
function runs(nodes: number): fc.Arbitrary<readonly Step[]> {
  const node = fc.nat(nodes - 1)
  return fc.array(
    fc.oneof(
      { weight: 4, arbitrary: fc.record({ is: fc.constant('put' as const), node, from: fc.nat(4) }) },
      { weight: 4, arbitrary: fc.record({ is: fc.constant('send' as const), node, to: node }) },
      { weight: 3, arbitrary: fc.record({ is: fc.constant('get' as const), node }) },
      { weight: 1, arbitrary: fc.record({ is: fc.constant('lose' as const), node }) },
    ),
    { maxLength: 14 },
  )
}

/** Runs the steps, and returns the nodes, all versions created and each write's causal past as an explicit set. */
function replay(count: number, steps: readonly Step[], bug: DynamoBugs) {
  const nodes = Array.from({ length: count }, (_, i) => newNode(i as Id, 1))
  const versions: KeyVersion[] = []
  const past = new Map<number, ReadonlySet<number>>()
  const gets: KeyVersions[] = [[]]
  for (const step of steps) {
    const node = nodes[step.node] as Node
    if (step.is === 'get') gets.push(read(node, 0))
    else if (step.is === 'lose') eraseDisk(node, { nodes: count, versions: 'vector' }, bug)
    else if (step.is === 'send') storePut(nodes[step.to] as Node, { key: 0, versions: read(node, 0), for: null }, bug)
    else {
      const context = gets[step.from % gets.length] ?? []
      const made = put(node, versions.length + 1, context, bug)
      versions.push(made)
      past.set(made.write, new Set(context.flatMap(({ write }) => [write, ...(past.get(write) ?? [])])))
    }
  }
  return { nodes, versions, past }
}

/** Creates and stores a version at a node, as a coordinator does. */
function put(node: Node, write: number, context: KeyVersions, bug: DynamoBugs = noBugs): KeyVersion {
  const dot = { name: node.name, count: countOf(node, 0) + 1 }
  const version = { write, isTombstone: false, clock: clockOf(seenIn(context), dot, bug) }
  storePut(node, { key: 0, versions: [version], for: null }, bug)
  return version
}

function stamped(time: number, write: number): KeyVersion {
  return { write, isTombstone: false, clock: { time } }
}

function up(nodes: readonly number[]): NodeReachability {
  const server = [0, 1, 2, 3].map((i) => ({ ...newNode(i as Id, 1), isUp: nodes.includes(i) }))
  return { server, net: { connected: () => true }, suspects: [[], [], [], []] } as unknown as NodeReachability
}

function replicaSlot(node: number, owner: number | null = null) {
  return { node, for: owner }
}

describe('tombstones', () => {
  it.each(['lww', 'vector'])('are dropped by every replica in turn (%s)', (versions) => {
    const dropping = { writes: 2, context: true, deletes: true, collection: true, readers: 0, check: 'durability' }
    const explored = program(dynamo, { constants: { nodes: 2, N: 2, R: 1, W: 2, versions, ...dropping } })
    const { slots } = explored.shape
    const cellsOf = <T>(state: readonly unknown[], family: string): T[] =>
      state.filter((_, at) => slots[at]?.name === family || slots[at]?.name.startsWith(`${family}[`)) as T[]
    const isDropped = (state: readonly unknown[]): boolean =>
      cellsOf<DynamoClient>(state, 'client').every(({ answers }) => answers === 4) &&
      cellsOf<Node>(state, 'server').every(({ held }) => held.flat().length === 0)
    expect([...referenceExplore(explored).states.values()].some(isDropped)).toBe(true)
  })
})
