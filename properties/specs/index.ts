/** The built-in specifications. */
import type { Spec } from '../spec.ts'
import { bank } from './bank.ts'
import { counter } from './counter.ts'
import { etcd } from './etcd.ts'
import { keyValue } from './key-value.ts'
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
