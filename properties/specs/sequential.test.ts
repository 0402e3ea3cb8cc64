/** Sequential histories that each specification must accept or reject, written as `f input = output`. */
import { describe, expect, it } from 'vitest'
import type { Value } from '../../core/value.ts'
import type { Spec } from '../spec.ts'
import { sequenceOf, verdictOf } from '../testing/verdict-of.ts'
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
  specs,
  stack,
  swapKeyValue,
  taggedKeyValue,
  uniqueIds,
  versionedKeyValue,
  zookeeper,
} from './index.ts'

interface Sequences {
  readonly initial?: Value
  readonly allows: readonly string[]
  readonly refuses: readonly string[]
}

const table: readonly (readonly [Spec, Sequences])[] = [
  rows(register, {
    allows: [
      'read = null',
      'write 1; read = 1; read = 1; write 2; read = 2',
      'write 1; write 2 crashes; read = 1',
      'write 1; write 2 crashes; read = 1; read = 2; read = 2',
      'write 1 = 1; read = 1',
      'write null; read = null',
      'write {"b":1,"a":2}; read = {"a":2,"b":1}',
    ],
    refuses: [
      'read = 1',
      'write 1; read = null',
      'write 1; write 2; read = 1',
      'write 1; write 2 crashes; read = 2; read = 1',
      'write 1; read = "1"',
    ],
  }),
  rows(cache, {
    allows: ['put 1; get = 1; get = null; put 2; get = 2'],
    refuses: ['get = 1', 'put 1; put 2; get = null; get = 1', 'put 1; delete; get = 1'],
  }),
  rows(swapKeyValue, {
    allows: ['put 1 = null; put 2 = 1; delete = 2; get = null', 'put 1 crashes; put 2 = 1'],
    refuses: ['put 1 = 1', 'put 1 = null; put 2 = null', 'put 1 = null; delete = 2'],
  }),
  rows(versionedKeyValue, {
    allows: ['put [7,0] = true; put [8,0] = false; get = [7,1]', 'put [7,0] = 1; delete 1 = true; put [8,0] = 1; put [9,null] = 2'],
    refuses: [
      'put [7,1] = true',
      'put [7,0] = false',
      'put [7,0] = 2',
      'put [7,0] = true; get = null',
      'put [7,0] = true; delete 2 = true',
    ],
  }),
  rows(zookeeper, {
    allows: ['create 7 = true; get = [7,0]; put [8,0] = 1; create 9 = false'],
    refuses: ['put [7,0] = true', 'get = [0,0]', 'create 7 = true; create 8 = true'],
  }),
  rows(taggedKeyValue, {
    allows: [
      'put [7,0] = true; get = [7,40]; put [8,40] = true; put [9,40] = false',
      'put [7,null] = 40; put [8,40] = 41; put [7,41] = 40',
    ],
    refuses: ['put [7,40] = true', 'put [7,0] = 40; put [8,40] = 40', 'put [7,0] = 40; get = [7,41]', 'put [7,0] = true; put [8,0] = true'],
  }),
  rows(casRegister, {
    initial: 0,
    allows: [
      'cas [0,1]; read = 1',
      'cas [0,1] = [0,1]; read = 1',
      'cas [0,1] = true; cas [0,2] = false; read = 1',
      'cas [1,2] fails; read = 0',
      'cas [1,2] = false; read = 0',
      'cas [0,1] crashes; read = 0; cas [1,2]; read = 2',
      'write 5; cas [5,5]; read = 5',
    ],
    refuses: [
      'cas [1,2]; read = 2',
      'cas [0,1] fails',
      'cas [0,1] = false',
      'cas [1,2] = true',
      'cas [0,1] = [0,1]; read = 0',
      'cas [1,2] crashes; read = 2',
      'cas [0,1]; cas [0,2]',
    ],
  }),
  rows(keyValue, {
    allows: [
      'get = null; put 1; get = 1; delete; get = null',
      'append "a"; append "b"; get = "ab"',
      'put "x"; append "y"; read = "xy"',
      'put 1; cas [1,2]; get = 2; cas [1,3] fails',
      'write 4; read = 4',
      'append "a" crashes; append "b"; get = "b"; get = "ba"',
    ],
    refuses: [
      'get = 1',
      'append "a"; append "b"; get = "ba"',
      'append "a"; get = null',
      'put 1; delete; get = 1',
      'append "a" crashes; append "b"; get = "aba"',
      'put 1; cas [2,3]',
    ],
  }),
  rows(etcd, {
    allows: [
      'range "a" = {"revision":1,"kvs":[],"count":0}; put {"key":"a","value":1} = {"revision":2}; range "a" = {"kvs":[{"key":"a","value":1,"version":1}]}',
      'put {"key":"a","value":1}; put {"key":"a","value":2}; range ["a","b"] = {"kvs":[{"value":2,"create_revision":2,"mod_revision":3}]}',
      'put {"key":"a","value":1}; delete "b" = {"revision":2,"deleted":0}; delete ["a","c"] = {"revision":3,"deleted":1}; range "a" = {"kvs":[]}',
      'txn {"compare":[["a","version","=",0]],"success":[["put",{"key":"a","value":1}],["put",{"key":"b","value":2}]]} = {"succeeded":true,"revision":2}; range "b" = {"revision":2}',
      'txn {"compare":[["a","value","=",1]],"failure":[["range","a"]]} = {"succeeded":false,"responses":[{"kvs":[]}]}',
      'grant 7; put {"key":"a","value":1,"lease":7}; revoke 7 = {"revision":3}; range "a" = {"kvs":[]}; put {"key":"a","value":1,"lease":7} fails',
      'put {"key":"a","value":1} crashes; range "a" = {"kvs":[]}; put {"key":"b","value":1} = {"revision":3}; range "a" = {"revision":3,"count":1}',
    ],
    refuses: [
      'put {"key":"a","value":1} = {"revision":3}',
      'put {"key":"a","value":1}; range "a" = {"kvs":[]}',
      'put {"key":"a","value":1}; range "a" = {"kvs":[{"key":"a","value":1,"version":2}]}',
      'txn {"compare":[["a","value","!=",1]],"success":[]} = {"succeeded":true}',
      'put {"key":"a","value":1,"lease":7}',
      'grant 7; put {"key":"a","value":1,"lease":7}; revoke 7; range "a" = {"count":1}',
      'put {"key":"a","value":1} crashes; put {"key":"b","value":1} = {"revision":4}',
    ],
  }),
  rows(growing, {
    allows: ['next = 3; read = 3; read = 3; next = 4', 'next = 1; next ?; next crashes; next = 2', 'read = 5; next = 6'],
    refuses: ['next = 3; next = 3', 'next = 3; read = 2', 'read = 3; next = 3', 'next = 3; next ?; next = 1'],
  }),
  rows(uniqueIds, {
    allows: ['generate = "b"; generate = "a"; generate = 1; generate = "1"', 'generate crashes; generate ?; generate = 1'],
    refuses: ['generate = "a"; generate = "b"; generate = "a"'],
  }),
  rows(multiRegister, {
    initial: { x: 0, y: 0 },
    allows: [
      'txn [["read","x",0]] = [["read","x",0]]',
      'txn [["write","x",1],["write","y",2]]; txn [["read","x",null],["read","y",null]] = [["read","x",1],["read","y",2]]',
      'txn [["write","x",1],["read","x",1]]',
      'txn [["read","x",null]] = [["read","x",null]]',
      'txn [[":write",":x",1]]; txn [["r","x",1]]',
      'txn [["write","x",1]] crashes; txn [["read","x",0]]; txn [["read","x",1]]',
    ],
    refuses: [
      'txn [["read","x",null]] = [["read","x",1]]',
      'txn [["write","x",1],["write","y",2]]; txn [["read","x",null],["read","y",null]] = [["read","x",1],["read","y",0]]',
      'txn [["write","x",1],["read","x",0]]',
      'txn [["write","x",1]] crashes; txn [["read","x",1]]; txn [["read","x",0]]',
    ],
  }),
  rows(counter, {
    allows: [
      'add 2; read = 2',
      'increment; increment; decrement; read = 1',
      'increment 5; decrement 2; read = 3',
      // Jepsen echoes the argument.
      'add 2; add 2 = 2; read = 4',
      // Other programs record the new value.
      'add 3 = 3; add 2 = 5; increment = 6',
      'add 1 crashes; read = 0; read = 1',
      'add -1; read = -1',
    ],
    refuses: ['add 2; read = 3', 'add 3; add 2 = 6', 'increment = 2', 'add 1 crashes; read = 2', 'increment; decrement; read = 1'],
  }),
  rows(growOnlySet, {
    allows: [
      'read = []',
      'add 2; add 1; read = [1,2]',
      'add 2; add 1; read = [2,1]',
      'add 1; add 1; read = [1]',
      'add 1 crashes; read = []',
    ],
    refuses: [
      'add 1; read = []',
      'read = [1]',
      'add 1; read = [1,1]',
      'add 1 crashes; read = [1]; read = []',
      'add 1; read = 1',
      'read = null',
    ],
  }),
  rows(set, {
    allows: [
      'insert 1 = true; insert 1 = false; contains 1 = true; remove 1 = true; remove 1 = false; contains 1 = false',
      'insert 1; insert 1 = null; contains 1 = true',
      'insert 1 = 1; contains 1 = true',
      'add 1; contains 1 = true; read = [1]',
      'insert 1 crashes; insert 1 = false',
      'insert {"a":1} = true; contains {"a":1} = true',
    ],
    refuses: [
      'insert 1 = false',
      'insert 1 = true; insert 1 = true',
      'remove 1 = true',
      'insert 1; contains 1 = false',
      'insert 1; remove 1 = false',
      'contains 1 = true',
    ],
  }),
  rows(queue, {
    allows: [
      'dequeue = null',
      'enqueue 1; enqueue 2; dequeue = 1; dequeue = 2; dequeue = null',
      'enqueue 1; peek = 1; dequeue = 1; peek = null',
      'enqueue 1; enqueue 2; drain = [1,2]; dequeue = null',
      'drain = []',
      'enqueue 1; enqueue 1; dequeue = 1; dequeue = 1',
      'enqueue 1 crashes; dequeue = null; dequeue = 1',
      'enqueue 1; dequeue crashes; dequeue = null',
      'enqueue 1; dequeue ?; dequeue = null',
      'enqueue 1; dequeue crashes; dequeue = 1',
    ],
    refuses: [
      'dequeue = 1',
      'enqueue 1; dequeue = null',
      'enqueue 1; enqueue 2; dequeue = 2',
      'enqueue 1; dequeue = 1; dequeue = 1',
      'enqueue 1; enqueue 2; drain = [2,1]',
      'enqueue 1; peek = null',
      'enqueue 1; dequeue crashes; dequeue = 1; dequeue = 1',
    ],
  }),
  rows(stack, {
    allows: [
      'push 1; push 2; pop = 2; pop = 1; pop = null',
      'push 1; push 2; peek = 2; pop = 2',
      'push 2 crashes; push 1; pop = 2; pop = 1',
    ],
    refuses: ['push 1; push 2; pop = 1', 'push 1; pop = 1; pop = 1', 'push 1; peek = null', 'push 1; push 2; peek = 1', 'pop = 1'],
  }),
  rows(deque, {
    allows: [
      'push-front 1; push-front 2; pop-back = 1; pop-back = 2; pop-back = null',
      'push-back 1; push-back 2; pop-front = 1; peek-front = 2; peek-back = 2',
      'push-front 1; push-back 2; peek-front = 1; peek-back = 2; pop-front = 1',
      'pop-front = null; peek-back = null',
    ],
    refuses: [
      'push-front 1; push-back 2; pop-front = 2',
      'push-front 1; push-front 2; pop-back = 2',
      'push-back 1; pop-front = null',
      'push-back 1; peek-back = null',
    ],
  }),
  rows(priorityQueue, {
    allows: ['insert 1; insert 3; insert 2; peek = 3; poll = 3; poll = 2; poll = 1; poll = null', 'insert 1; insert 1; poll = 1; poll = 1'],
    refuses: [
      'insert 1; insert 2; poll = 1',
      'insert 1; poll = null',
      'insert 1; poll = 1; poll = 1',
      'poll = 1',
      'insert 1; insert 2; peek = 1',
    ],
  }),
  rows(minPriorityQueue, {
    allows: ['insert 2; insert 1; peek = 1; poll = 1; poll = 2; poll = null'],
    refuses: ['insert 2; insert 1; poll = 2', 'insert 2; insert 1; peek = 2'],
  }),
  rows(log, {
    allows: [
      'append 7 = 0; append 8 = 1; read = [7,8]; get 0 = 7; get 1 = 8; get 2 = null',
      // An echo does not constrain the offset.
      'append 7 = 7; append 8; read = [7,8]',
      'append 7 crashes; append 8 = 0; append 9 = 2; read = [8,7,9]',
      'read = []',
    ],
    refuses: [
      'append 7 = 1',
      'append 7 = 0; append 8 = 0',
      'append 7; append 8; read = [8,7]',
      'append 7; read = []',
      'append 7; get 0 = null',
      'append 7 crashes; append 8 = 2',
      'read = null',
    ],
  }),
  rows(mutex, {
    allows: ['acquire; release; acquire', 'acquire; acquire fails; release', 'release fails', 'acquire crashes; acquire; release'],
    refuses: ['acquire; acquire', 'release', 'acquire; release; release', 'acquire fails', 'acquire; release fails'],
  }),
  rows(ownedMutex, {
    allows: ['acquire "a"; acquire "b" fails; release "a"; acquire "b"', 'acquire 1 crashes; acquire 2', 'acquire "a"; release "b" fails'],
    refuses: ['acquire "a"; acquire "a"', 'acquire "a"; release "b"', 'release "a"', 'acquire 1 fails'],
  }),
  rows(reentrantMutex, {
    allows: [
      'acquire; acquire; release; release; acquire "a"',
      'acquire "a"; acquire "a"; acquire "b" fails; release "a"; acquire "b" fails; release "a"; acquire "b"',
    ],
    refuses: [
      'acquire; release; release',
      'acquire "a"; acquire "a"; release "a"; acquire "b"',
      'acquire "a"; acquire "a" fails',
      'release',
    ],
  }),
  rows(fencedLock, {
    allows: [
      'acquire = 1; use 1; release; acquire = 5; use 5; release',
      'acquire = 3; release; acquire ?; release; acquire = 4',
      'use 2; use 1 fails; use 2; use 3',
      'acquire = 1; acquire fails',
    ],
    refuses: [
      'acquire = 2; release; acquire = 2',
      'acquire = 2; release; acquire = 1',
      'use 2; use 1',
      'use 1; use 2 fails',
      'acquire = 1; acquire = 2',
      'release',
    ],
  }),
  rows(semaphore, {
    initial: 2,
    allows: [
      'acquire; acquire; acquire fails; release; acquire',
      'acquire 2; release 2; acquire 2',
      'acquire 3 fails; release; acquire 3',
      'acquire 2; release crashes; acquire',
    ],
    refuses: ['acquire; acquire; acquire', 'acquire 3', 'acquire fails', 'acquire 2; release crashes; acquire; acquire'],
  }),
  rows(bank, {
    initial: { a: 10, b: 0 },
    allows: [
      'read = {"a":10,"b":0}; transfer {"from":"a","to":"b","amount":4}; read = {"a":6,"b":4}',
      'transfer {"from":"b","to":"a","amount":1} fails; read = {"b":0,"a":10}',
      'transfer {"from":"a","to":"b","amount":4} crashes; read = {"a":10,"b":0}; read = {"a":6,"b":4}',
      'transfer {"from":"a","to":"a","amount":4}; read = {"a":10,"b":0}',
      'transfer {"from":"a","to":"c","amount":4}; read = {"a":6,"b":0,"c":4}',
    ],
    refuses: [
      'read = {"a":10,"b":1}',
      'transfer {"from":"a","to":"b","amount":4}; read = {"a":10,"b":0}',
      'transfer {"from":"a","to":"b","amount":4}; read = {"a":6,"b":0}',
      'transfer {"from":"b","to":"a","amount":1}',
      'transfer {"from":"a","to":"b","amount":4} fails',
    ],
  }),
]

describe.each(table.map(([spec, sequences]) => [spec.name, spec, sequences] as const))('a %s', (_, spec, { initial, allows, refuses }) => {
  it.each(allows)('allows %s', (sequence) => {
    expect(verdictOf(spec, sequenceOf(sequence), initial)).toBe('holds')
  })

  it.each(refuses)('rejects %s', (sequence) => {
    expect(verdictOf(spec, sequenceOf(sequence), initial)).toBe('violated')
  })
})

describe('a bank with unknown initial balances', () => {
  it.each([
    ['holds', 'read = {"a":1,"b":2}; transfer {"from":"b","to":"a","amount":2}; read = {"a":3,"b":0}'],
    ['violated', 'read = {"a":1,"b":2}; read = {"a":2,"b":2}'],
    ['violated', 'read = {"a":-1,"b":2}'],
    ['violated', 'transfer {"from":"a","to":"b","amount":1}; read = {"a":1}'],
  ])('%s: %s', (verdict, sequence) => {
    expect(verdictOf(bank, sequenceOf(sequence))).toBe(verdict)
  })
})

describe('a multi-register', () => {
  it('rejects an invalid step', () => {
    expect(() => verdictOf(multiRegister, sequenceOf('txn ["write"]'))).toThrow('event 0: write is not a step of a multi-register')
  })
})

describe('the locks', () => {
  it.each([
    ['mutex', 'holds', '0 acquire, 0 ok, 1 acquire, 0 release, 0 ok, 1 ok'],
    ['mutex', 'violated', '0 acquire, 0 ok, 1 acquire, 1 ok, 0 release, 0 ok'],
    ['mutex', 'violated', '0 acquire, 0 ok, 1 release, 1 ok'],
    ['mutex', 'holds', '0 acquire, 0 ok, 1 release, 1 fail'],
    // The pending release may have taken effect, but only if it is the owner's.
    ['mutex', 'holds', '0 acquire, 0 ok, 0 release, 1 acquire, 1 ok'],
    ['mutex', 'violated', '0 acquire, 0 ok, 1 acquire, 2 release, 1 ok'],
    ['fenced-lock', 'violated', '0 acquire, 0 ok 1, 0 release, 0 ok, 1 acquire, 1 ok 1'],
    ['fenced-lock', 'violated', '0 acquire, 0 ok 33, 1 acquire, 1 ok 34'],
    ['fenced-lock', 'holds', '0 acquire, 0 ok 33, 1 acquire, 1 ok 34, 1 use 34, 1 ok, 0 use 33, 0 fail'],
    ['fenced-lock', 'holds', '0 acquire, 0 ok 33, 1 acquire, 1 ok 34, 0 use 33, 0 fail'],
    ['fenced-lock', 'violated', '0 acquire, 0 ok 33, 1 acquire, 1 ok 34, 1 use 34, 1 ok, 0 use 33, 0 ok'],
    ['fenced-lock', 'holds', '0 acquire, 1 acquire, 0 ok 1, 0 release, 1 ok 2, 0 ok'],
    // A semaphore does not track owners.
    ['semaphore', 'holds', '0 acquire, 0 ok, 1 release, 1 ok, 1 acquire, 1 ok'],
  ])('%s: %s: %s', (name, verdict, history) => {
    expect(verdictOf(specs.get(name) as Spec, history)).toBe(verdict)
  })
})

describe('the list of specifications', () => {
  it('has each under its own name, with a description, and with test sequences unless it is timed', () => {
    for (const [name, spec] of specs) {
      expect(spec.name).toBe(name)
      expect(spec.about).not.toBe('')
      expect(table.some(([shown]) => shown.name === name) || spec.timed, name).toBe(true)
    }
  })
})

function rows<S extends Value>(spec: Spec<S>, sequences: Sequences): readonly [Spec, Sequences] {
  return [spec as unknown as Spec, sequences]
}
