/** A workload for each specification: the calls of the background clients, and the scripts that plant violations. */
import type { Value } from '../../core/value.ts'
import { defineSpec, type Spec } from '../spec.ts'
import { etcdRequests } from '../specs/etcd.ts'
import {
  bank,
  cache,
  casRegister,
  counter,
  deque,
  etcd,
  fencedLock,
  growing,
  growOnlySet,
  keyValue,
  lease,
  log,
  minPriorityQueue,
  multiRegister,
  mutex,
  ownedMutex,
  priorityQueue,
  queue,
  reentrantMutex,
  register,
  semaphore,
  set,
  stack,
  swapKeyValue,
  taggedKeyValue,
  uniqueIds,
  versionedKeyValue,
  zookeeper,
} from '../specs/index.ts'
import { resolveLockExpiry } from '../specs/lock.ts'
import { firstScriptValue, type PlantedStep, type Workload, withoutValue } from './planted.ts'

const [u1, u2, u3] = [firstScriptValue + 1, firstScriptValue + 2, firstScriptValue + 3]

function real(f: string, input: Value = null, client: 0 | 1 = 0): PlantedStep {
  return { call: [f, input], client }
}

/** A step with a forged result: a constant, or a function of the object's true state. */
function forged(f: string, input: Value, output: Value | ((state: Value) => Value), client: 0 | 1 = 0): PlantedStep {
  return { call: [f, input], client, says: ({ state }) => ({ output: typeof output === 'function' ? output(state) : output }) }
}

type Settings = Omit<Workload, 'name' | 'spec'> & { readonly name?: string }

function workloadFor<S extends Value>(spec: Spec<S>, settings: Settings): Workload {
  return { name: spec.name, ...settings, spec: spec as unknown as Spec }
}

/** A nondeterministic specification: `take` may return any element. */
const bag = defineSpec<readonly number[]>({
  name: 'bag',
  initial: [],
  operations: {
    put: (items, value: number) => ({ state: [...items, value].sort((a, b) => a - b) }),
    take: (items) =>
      items.length === 0 ? { returns: null } : items.map((item, i) => ({ state: items.filter((_, j) => j !== i), returns: item })),
  },
})

const overwritten = [real('write', u1), real('write', u2), forged('read', null, u1)]
const registerScripts = {
  'a stale read': overwritten,
  'a stale read by another process': [real('write', u1), real('write', u2), forged('read', null, u1, 1)],
  'a thin-air read': [forged('read', null, u3)],
  'a non-monotonic read': [real('write', u1), real('write', u2), forged('read', null, u2, 1), forged('read', null, u1, 1)],
}

/** Scripts that violate a container. `order` is an illegal order in which to remove the two inserted elements. */
function containerScripts(put: string, take: string, order: readonly [number, number]): Workload['scripts'] {
  const [first, second] = order
  return {
    'an element that comes out twice': [real(put, u1), forged(take, null, u1), forged(take, null, u1, 1)],
    'an element that nobody put in': [forged(take, null, u3)],
    'elements in the wrong order': [real(put, u1), real(put, u2), forged(take, null, first), forged(take, null, second, 1)],
    'empty while something is in it': [real(put, u1), forged(take, null, null, 1), forged(take, null, u1)],
  }
}

export const workloads: readonly Workload[] = [
  workloadFor(register, {
    calls: [['read', null], (n) => ['write', n % 4]],
    scripts: registerScripts,
  }),
  workloadFor(register, {
    name: 'register of unique values',
    calls: [['read', null], (n) => ['write', n]],
    scripts: registerScripts,
  }),
  workloadFor(casRegister, {
    initial: 0,
    calls: [['read', null], (n) => ['write', n % 4], (n) => ['cas', [n % 4, (n >> 2) % 4]]],
    scripts: {
      ...registerScripts,
      'a compare-and-set of an overwritten value': [real('write', u1), real('write', u2), forged('cas', [u1, u3], null, 1)],
      'two that both found the same': [real('write', u1), forged('cas', [u1, u2], true), forged('cas', [u1, u3], true, 1)],
    },
  }),
  workloadFor(multiRegister, {
    calls: [
      (n) => ['txn', [['write', 'x', n % 3]]],
      (n) => ['txn', [['write', 'y', n % 3]]],
      ['txn', [['read', 'x', null]]],
      (n) => [
        'txn',
        [
          ['write', 'x', n % 5],
          ['read', 'y', null],
        ],
      ],
    ],
    answer: (state, [, input]) =>
      (input as readonly (readonly [string, string, Value])[]).map(([f, name, value]) => [
        f,
        name,
        f === 'read' ? ((state as Record<string, Value>)[name] ?? null) : value,
      ]),
    scripts: {
      'a stale read': [
        real('txn', [['write', 'x', u1]]),
        real('txn', [['write', 'x', u2]]),
        forged('txn', [['read', 'x', null]], [['read', 'x', u1]], 1),
      ],
      'a torn read': [
        real('txn', [
          ['write', 'x', u1],
          ['write', 'y', u1],
        ]),
        real('txn', [
          ['write', 'x', u2],
          ['write', 'y', u2],
        ]),
        forged(
          'txn',
          [
            ['read', 'x', null],
            ['read', 'y', null],
          ],
          [
            ['read', 'x', u2],
            ['read', 'y', u1],
          ],
        ),
      ],
    },
  }),
  workloadFor(keyValue, {
    initial: '',
    calls: [['get', null], (n) => ['append', `a${n}.`], (n) => ['append', `b${n}.`]],
    scripts: {
      'a lost append': [real('append', 'U.'), forged('get', null, (state) => String(state).replace('U.', ''))],
      'an append that happened twice': [real('append', 'U.'), forged('get', null, (state) => `${String(state)}U.`)],
    },
    isHardToSearch: true,
    operationsMax: 60,
    processesMax: 5,
    crashesMax: 2,
  }),
  workloadFor(keyValue, {
    name: 'key-value with puts',
    initial: '',
    calls: [['get', null], (n) => ['put', `p${n}.`], (n) => ['append', `a${n}.`], ['delete', null]],
    scripts: {
      'a stale read': [real('put', 'U1.'), real('put', 'U2.'), forged('get', null, 'U1.', 1)],
      'a lost append': [real('put', 'U1.'), real('append', 'V.'), forged('get', null, 'U1.', 1)],
    },
    operationsMax: 60,
    processesMax: 5,
    crashesMax: 2,
  }),
  workloadFor(keyValue, {
    name: 'key-value with conditional updates',
    calls: [['get', null], (n) => ['put-if-absent', n % 4], ['get-and-delete', null], (n) => ['put', n % 4]],
    answer: (state, [f]) => (f === 'put-if-absent' ? state === null : f === 'put' ? null : state),
    scripts: { 'a value that is taken twice': [real('put', u1), real('get-and-delete'), forged('get-and-delete', null, u1, 1)] },
  }),
  workloadFor(swapKeyValue, {
    calls: [['get', null], (n) => ['put', n % 4], ['delete', null]],
    scripts: { 'an overwritten previous value': [real('put', u1), real('put', u2), forged('put', u3, u1, 1)] },
  }),
  workloadFor(cache, {
    calls: [['get', null], (n) => ['put', n % 4], ['delete', null]],
    scripts: { 'a stale read': [real('put', u1), real('put', u2), forged('get', null, u1, 1)] },
  }),
  workloadFor(versionedKeyValue, {
    calls: [['get', null], (n) => ['put', [n % 3, n >> 3]], (n) => ['put', [n % 3, n % 3]]],
    scripts: { 'a thin-air read': [forged('get', null, [u1, 1])] },
  }),
  workloadFor(zookeeper, {
    calls: [['get', null], (n) => ['create', n % 3], (n) => ['put', [n % 3, (n % 4) - 1]], (n) => ['delete', n % 3]],
    scripts: { 'a thin-air read': [forged('get', null, [u1, 1])] },
  }),
  workloadFor(taggedKeyValue, {
    calls: [['get', null], (n) => ['put', [n % 3, null]]],
    answer: (state, [f]) => {
      const { exists, value } = state as { exists: boolean; value: number }
      return f === 'put' ? true : exists ? [value, `tag ${value}`] : null
    },
    scripts: { 'a thin-air read': [forged('get', null, [u1, 'tag 1'])] },
    operationsMax: 60,
    processesMax: 5,
  }),
  workloadFor(etcd, {
    calls: [
      (n) => ['range', `k${n % 3}`],
      ['range', ['k0', 'k9']],
      (n) => ['put', { key: `k${n % 3}`, value: n }],
      (n) => ['delete', `k${n % 3}`],
      (n) => [
        'txn',
        { compare: [[`k${n % 3}`, 'version', '>', 1]], success: [['put', { key: 'k0', value: n }]], failure: [['range', 'k1']] },
      ],
      (n) => ['grant', n % 4],
      (n) => ['revoke', n % 4],
    ],
    answer: (state, [f, input]) => {
      const done = etcdRequests[f]?.(state as Parameters<(typeof etcdRequests)[string]>[0], input as never)
      return done === undefined || typeof done === 'string' ? null : done.response
    },
    scripts: {
      'a stale read': [
        real('put', { key: 'u', value: u1 }),
        real('put', { key: 'u', value: u2 }),
        forged('range', 'u', { kvs: [{ key: 'u', value: u1 }] }, 1),
      ],
      'a revision that was given out twice': [
        real('put', { key: 'u', value: u1 }),
        { call: ['put', { key: 'u', value: u2 }], client: 1, says: ({ script }) => ({ output: script.at(-1)?.output }) },
      ],
      'a comparison with what was never there': [
        forged('txn', { compare: [['u', 'value', '=', u3]], success: [], failure: [] }, { succeeded: true }),
      ],
    },
    operationsMax: 100,
  }),
  workloadFor(growing, {
    calls: [
      ['next', null],
      ['read', null],
    ],
    answer: (state, [f], choice) => Number(state) + (f === 'next' ? 1 + (choice % 3) : 0),
    scripts: {
      'a number that was given out twice': [
        real('next'),
        { call: ['next', null], client: 1, says: ({ script }) => ({ output: script.at(-1)?.output }) },
      ],
      'a decreasing number': [real('next'), forged('read', null, -1, 1)],
    },
    isHardToSearch: true,
  }),
  workloadFor(uniqueIds, {
    calls: [['generate', null]],
    answer: (state) => `id${(state as readonly Value[]).length}`,
    scripts: {
      'an id that was given out twice': [
        real('generate'),
        { call: ['generate', null], client: 1, says: ({ script }) => ({ output: script.at(-1)?.output }) },
      ],
    },
    isHardToSearch: true,
  }),
  workloadFor(counter, {
    calls: [['read', null], (n) => ['add', 1 + (n % 2)], ['decrement', null], ['increment', null]],
    scripts: {
      'a lost update': [real('add', firstScriptValue), forged('read', null, (state) => Number(state) - firstScriptValue, 1)],
      'an update that happened twice': [real('add', firstScriptValue), forged('read', null, (state) => Number(state) + firstScriptValue)],
    },
    operationsMax: 100,
  }),
  workloadFor(growOnlySet, {
    calls: [['read', null], (n) => ['add', n % 30]],
    scripts: {
      'a lost element': [real('add', u1), forged('read', null, (state) => withoutValue(state, u1), 1)],
      'an element that was never added': [forged('read', null, (state) => [...(state as readonly Value[]), u3])],
    },
    operationsMax: 80,
    processesMax: 6,
    crashesMax: 2,
  }),
  workloadFor(set, {
    calls: [(n) => ['insert', n % 5], (n) => ['remove', n % 5], (n) => ['contains', n % 5]],
    scripts: {
      'an element that is inserted twice': [real('insert', u1), forged('insert', u1, true, 1)],
      'an element that is gone': [real('insert', u1), forged('contains', u1, false, 1)],
      'a removed element that reappears': [real('insert', u1), real('remove', u1), forged('contains', u1, true, 1)],
      'an element that is removed twice': [real('insert', u1), forged('remove', u1, true), forged('remove', u1, true, 1)],
    },
    operationsMax: 60,
  }),
  workloadFor(queue, {
    calls: [(n) => ['enqueue', n], ['dequeue', null], ['dequeue', null]],
    scripts: containerScripts('enqueue', 'dequeue', [u2, u1]),
    isHardToSearch: true,
    crashing: ['enqueue'],
    crashesMax: 2,
  }),
  workloadFor(queue, {
    name: 'queue of few values',
    calls: [(n) => ['enqueue', n % 3], ['dequeue', null], ['peek', null]],
    scripts: containerScripts('enqueue', 'dequeue', [u2, u1]),
    crashesMax: 2,
    processesMax: 4,
    operationsMax: 40,
  }),
  workloadFor(stack, {
    calls: [(n) => ['push', n], ['pop', null], ['pop', null]],
    scripts: containerScripts('push', 'pop', [u1, u2]),
    isHardToSearch: true,
    crashing: ['push'],
    crashesMax: 2,
  }),
  workloadFor(deque, {
    calls: [(n) => ['push-front', n], (n) => ['push-back', n], ['pop-front', null], ['pop-back', null], ['peek-back', null]],
    scripts: containerScripts('push-back', 'pop-back', [u1, u2]),
    crashesMax: 1,
    processesMax: 4,
    operationsMax: 40,
  }),
  workloadFor(priorityQueue, {
    calls: [(n) => ['insert', n], ['poll', null], ['poll', null]],
    scripts: containerScripts('insert', 'poll', [u1, u2]),
    isHardToSearch: true,
    crashing: ['insert'],
    crashesMax: 2,
  }),
  workloadFor(minPriorityQueue, {
    calls: [(n) => ['insert', n], ['poll', null], ['poll', null]],
    scripts: containerScripts('insert', 'poll', [u2, u1]),
    isHardToSearch: true,
    crashing: ['insert'],
    crashesMax: 2,
  }),
  workloadFor(log, {
    calls: [['read', null], (n) => ['append', n], (n) => ['get', n % 10]],
    answer: (state, [f, input]) =>
      f === 'append' ? (state as readonly Value[]).length : f === 'read' ? state : ((state as readonly Value[])[Number(input)] ?? null),
    scripts: {
      'a lost entry': [real('append', u1), forged('read', null, (state) => withoutValue(state, u1), 1)],
      'an offset that was given out twice': [
        real('append', u1),
        { call: ['append', u2], client: 1, says: ({ script }) => ({ output: script.at(-1)?.output }) },
      ],
      'another entry at its offset': [
        real('append', u1),
        { call: ['get', 0], says: ({ script }) => ({ input: script.at(-1)?.output ?? null, output: u2 }) },
      ],
    },
    operationsMax: 80,
    processesMax: 5,
    crashesMax: 2,
  }),
  workloadFor(mutex, {
    calls: [
      ['acquire', null],
      ['release', null],
    ],
    scripts: {
      'two that hold it': [real('acquire'), forged('acquire', null, null, 1)],
      'a release by one who never held it': [forged('release', null, null)],
    },
  }),
  workloadFor(ownedMutex, {
    calls: [(n) => ['acquire', n % 3], (n) => ['release', n % 3]],
    scripts: {
      'two that hold it': [real('acquire', 'u1'), forged('acquire', 'u2', null, 1)],
      'a release by one who never held it': [forged('release', 'u1', null)],
    },
  }),
  workloadFor(reentrantMutex, {
    calls: [
      ['acquire', null],
      ['release', null],
      ['acquire', 'b'],
      ['release', 'b'],
    ],
    scripts: {
      'two that hold it': [real('acquire', 'u1'), real('acquire', 'u1'), real('release', 'u1'), forged('acquire', 'u2', null, 1)],
      'a release by one who never held it': [forged('release', 'u1', null)],
    },
  }),
  // The references and procedures cannot look ahead for a `use`, so all checkers get the lock that may expire.
  workloadFor(
    resolveLockExpiry(fencedLock as unknown as Spec, () => true),
    {
      calls: [['acquire', null], ['release', null], (n) => ['use', n % 9]],
      answer: (state, [f], n) => (f === 'acquire' ? (state as { granted: number }).granted + 1 + (n % 3) : null),
      scripts: {
        'a token that is not greater': [
          real('acquire'),
          real('release'),
          { call: ['acquire', null], client: 1, says: ({ script }) => ({ output: script[0]?.output }) },
        ],
        'the use of an old token': [real('use', u2), forged('use', u1, null, 1)],
      },
    },
  ),
  workloadFor(lease, {
    calls: [(n) => ['acquire', 10 + (n % 40)], (n) => ['renew', 10 + (n % 40)], ['release', null], (n) => ['acquire', 5 + (n % 9)]],
    scripts: {
      'two that hold it': [real('acquire', firstScriptValue), forged('acquire', 10, null, 1)],
      'a release by one who never held it': [forged('release', null, null)],
    },
  }),
  workloadFor(semaphore, {
    initial: 2,
    calls: [
      ['acquire', null],
      ['release', null],
      ['acquire', 2],
      ['release', 2],
    ],
    scripts: {
      'one permit more than there can be': [
        {
          call: ['acquire', 1],
          says: ({ operations }) => ({
            input: operations.reduce((free, { f, input }) => (f === 'release' ? free + Number(input ?? 1) : free), 2) + 1,
          }),
        },
      ],
    },
  }),
  workloadFor(bank, {
    initial: { a: 20, b: 20, c: 20 },
    calls: [['read', null], (n) => ['transfer', { from: 'abc'[n % 3] as string, to: 'abc'[(n >> 2) % 3] as string, amount: n % 7 }]],
    answer: (state, [f]) => (f === 'read' ? state : null),
    scripts: {
      'a total that is wrong': [
        forged('read', null, (state) => ({ ...(state as Record<string, number>), a: Number((state as { a: number }).a) + 1 })),
      ],
      'an account below zero': [forged('read', null, { a: -1, b: 30, c: 31 })],
    },
    operationsMax: 60,
  }),
  workloadFor(bag, {
    calls: [(n) => ['put', n % 5], ['take', null]],
    scripts: {
      'an element that comes out twice': [real('put', u1), forged('take', null, u1), forged('take', null, u1, 1)],
      'an element that nobody put in': [forged('take', null, u3)],
    },
    processesMax: 4,
    crashesMax: 2,
    operationsMax: 40,
  }),
]

/** The workloads whose specifications do not use timestamps. */
export const untimed: readonly Workload[] = workloads.filter(({ spec }) => spec.name !== lease.name)
