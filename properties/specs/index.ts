/** The built-in specifications. */
import type { Spec } from '../spec.ts'
import { bank } from './bank.ts'
import { counter } from './counter.ts'
import { etcd } from './etcd.ts'
import { cache, keyValue } from './key-value.ts'
import { fencedLock, lease, mutex, ownedMutex, reentrantMutex, semaphore } from './lock.ts'
import { log } from './log.ts'
import { multiRegister } from './multi-register.ts'
import { growing, uniqueIds } from './number.ts'
import { swapKeyValue } from './previous-value.ts'
import { deque, minPriorityQueue, priorityQueue, queue, stack } from './queue.ts'
import { casRegister, register } from './register.ts'
import { growOnlySet, set } from './set.ts'
import { taggedKeyValue } from './tagged.ts'
import { versionedKeyValue, zookeeper } from './versioned.ts'

export {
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
}

/** All specifications by name, in the order in which messages list them. */
export const specs: ReadonlyMap<string, Spec> = new Map(
  [
    register,
    casRegister,
    multiRegister,
    keyValue,
    swapKeyValue,
    versionedKeyValue,
    taggedKeyValue,
    cache,
    zookeeper,
    etcd,
    counter,
    growing,
    uniqueIds,
    growOnlySet,
    set,
    queue,
    stack,
    deque,
    priorityQueue,
    minPriorityQueue,
    log,
    mutex,
    ownedMutex,
    reentrantMutex,
    fencedLock,
    lease,
    semaphore,
    bank,
  ].map((spec) => [spec.name, spec as unknown as Spec]),
)

/** Whether the specification has other operations than the built-in one of its name, if there is one. */
export function isCustomSpec({ name, operations }: Spec): boolean {
  return specs.get(name)?.operations !== operations
}

// Symbol.for: a user's module may import a second copy of this package, as it does if the command line is installed globally.
const key: unique symbol = Symbol.for('counterpoint.builtInSpecs') as never
const shared = globalThis as { [key]?: WeakMap<object, typeof specs> }
shared[key] ??= new WeakMap()
/** Maps the operations of each built-in specification, of any copy, to all the specifications of that copy. */
const specsOfCopy = shared[key]
for (const { operations } of specs.values()) specsOfCopy.set(operations, specs)

/** Replaces the members of another copy's built-in specification by those of this copy, since the checkers recognize them by identity. */
export function adoptSpec(spec: Spec): Spec {
  const origin = specsOfCopy.get(spec.operations)?.get(spec.name)
  const own = specs.get(spec.name)
  if (origin === undefined || own === undefined || origin === own) return spec
  const unchanged = (Object.keys(own) as (keyof Spec)[]).filter((member) => spec[member] === origin[member])
  return { ...spec, ...Object.fromEntries(unchanged.map((member) => [member, own[member]])) }
}
