/**
 * Threads that run small programs on shared memory. Stores may be buffered in one FIFO queue per thread (TSO, as on x86) or per thread and
 * variable (PSO). Compiler reordering is not modelled.
 */
import { cell, cells, defineModel, type Id, ids, type Model } from '../../checker/index.ts'
import { instancesOf } from '../parts/bugs.ts'
import { bugs } from './bugs.ts'
import type { ThreadEffect, ThreadProgram, ThreadVariables } from './program.ts'
import { programs } from './programs.ts'

interface Thread {
  readonly at: number
  /** The condition variable on which the thread waits. */
  readonly sleepsFor: string | null
  readonly own: ThreadVariables
}

type Stores = readonly (readonly [name: string, value: number])[]

/** Small programs whose threads synchronize with locks, semaphores, condition variables and barriers. */
export const threads: Model = defineModel({
  name: 'threads',
  about: 'Small programs whose threads synchronize with locks, semaphores, condition variables and barriers',
  source: 'Herlihy & Shavit, The Art of Multiprocessor Programming, 2008',
  covers: [
    'A bounded buffer, a read-write lock, a barrier, a latch, a semaphore, a spin lock, dining philosophers, leader/followers, check-then-act, double-checked locking',
    'Sequentially consistent memory, and store buffers as in TSO and PSO',
  ],
  omits: {
    'Spurious wake-ups': 'they are harmless if a thread rechecks its condition after it wakes up.',
    'Work-stealing queues': 'they have the same race as the flags program: a thread reads while its own store is still buffered.',
  },
  constants: {
    program: { default: 'bounded-buffer', oneOf: Object.keys(programs) },
    threads: { default: 3, min: 1, max: 5, isBound: true },
    memory: {
      default: 'sc',
      oneOf: ['sc', 'tso', 'pso'],
      about: 'when stores become visible: at once (sc), later in program order (tso), or later in any order (pso)',
    },
  },
  bugs,
  valueSemantics: true,
  state: (c) => ({
    memory: cell(programOf(c).memory(c.threads)),
    thread: cells<Thread>(c.threads, { at: 0, sleepsFor: null, own: programOf(c).own ?? {} }),
    /** Each thread's store buffer. */
    stores: cells<Stores>(c.threads, []),
    /** The pending signals, each as the threads that were waiting when it was sent. It wakes one of them. */
    signals: cell<readonly (readonly Id[])[]>([]),
  }),
  actions: (on, c, bug) => {
    const steps = ids(c.threads).map((i) => programOf(c).steps(i, c.threads, bug))
    /** Returns the effect of thread i's next step, or null if it is blocked. The thread sees its own buffered stores. */
    const effectOf = (i: Id, { at, sleepsFor, own }: Thread, memory: ThreadVariables, stores: Stores): ThreadEffect | null => {
      const effect = sleepsFor === null && steps[i]?.[at]?.({ ...memory, ...Object.fromEntries(stores) }, own)
      return effect && !(effect.isFenced && stores.length > 0) ? effect : null
    }
    return {
      step: on.action({
        each: ids(c.threads),
        fair: 'weak',
        when: (s, i) => effectOf(i, s.thread[i], s.memory, s.stores[i]) !== null,
        then: (s, i) => {
          const { at, own } = s.thread[i]
          const effect = effectOf(i, s.thread[i], s.memory, s.stores[i]) as ThreadEffect
          const { set, isBuffered, sleep = null, next = at + 1 } = effect
          if (isBuffered && c.memory !== 'sc') s.stores[i] = [...s.stores[i], ...Object.entries(set as ThreadVariables)]
          else s.memory = { ...s.memory, ...(set as ThreadVariables) }
          const sleepers = ids(c.threads).filter((j) => s.thread[j].sleepsFor === effect.signal)
          // Each signal wakes a different thread, so signals beyond the number of waiters are lost.
          const pending = s.signals.filter((others) => others.some((j) => sleepers.includes(j)))
          if (pending.length < sleepers.length) s.signals = [...s.signals, sleepers]
          s.thread[i] = { at: next, sleepsFor: sleep, own: { ...own, ...(effect.keep as ThreadVariables) } }
        },
      }),
      wakeUp: on.action({
        each: ids(c.threads),
        fair: 'weak',
        when: (s, i) => s.signals.some((sleepers) => sleepers.includes(i)),
        then: (s, i) => {
          const at = s.signals.findIndex((sleepers) => sleepers.includes(i))
          s.signals = s.signals.filter((_, j) => j !== at).map((sleepers) => sleepers.filter((j) => j !== i))
          s.thread[i] = { ...s.thread[i], sleepsFor: null }
        },
      }),
      /** Flushes one buffered store: the thread's oldest (TSO), or the oldest for some variable (PSO). */
      drain: on.action({
        each: ids(c.threads),
        fair: 'weak',
        over: (s, i) => {
          const names = s.stores[i].map(([name]) => name)
          return names.flatMap((name, at) => (at === (c.memory === 'tso' ? 0 : names.indexOf(name)) ? [at] : []))
        },
        then: (s, i, at) => {
          s.memory = { ...s.memory, ...Object.fromEntries(s.stores[i].slice(at, at + 1)) }
          s.stores[i] = s.stores[i].filter((_, j) => j !== at)
        },
      }),
    }
  },
  roles: (c) => ({ thread: c.threads }),
  properties: (on, c, bug) => {
    const { safe, served, steps } = programOf(c)
    return {
      ...(safe && { safe: on.always(safe[0], (s) => safe[1](s.memory, s.thread)) }),
      ...(served && {
        served: on.leadsTo(
          served[0],
          (s) => s.thread[0].at === served[1],
          (s) => s.thread[0].at === served[2],
        ),
      }),
      ...(c.threads > 1 && {
        lastStep: on.sometimes('a thread reaches the last step of its program', (s) =>
          s.thread.some(({ at }, i) => at >= steps(i, c.threads, bug).length - 1),
        ),
      }),
    }
  },
  done: (s, c) => {
    const { steps, ending = c.threads } = programOf(c)
    return s.thread.count(({ at }, i) => at === steps(i, c.threads, () => false).length) >= ending
  },
  instances: instancesOf({ distinct: 192, generated: 340, depth: 25 }, bugs, {
    'one-condition': { found: 25 },
    'if-for-while': { found: 18 },
    'readers-first': { found: 4, distinct: 5, generated: 8, depth: 3 },
    'published-without-fence': { found: 9, distinct: 48, generated: 73, depth: 12 },
    'left-fork-first': { found: 3, distinct: 7, generated: 9, depth: 4 },
    'count-for-round': { found: 7, distinct: 64, generated: 101, depth: 24 },
    'checked-outside': { found: 10, distinct: 21, generated: 21, depth: 11 },
    'test-and-decrement-apart': { found: 7, distinct: 7, generated: 19, depth: 3 },
    'wake-up-lost': { found: 7, distinct: 18, generated: 20, depth: 9 },
    'promoted-before-taken': { found: 10, distinct: 46, generated: 76, depth: 8 },
    'test-then-set': { found: 11, distinct: 21, generated: 21, depth: 11 },
    'flags-without-fence': { found: 5, distinct: 24, generated: 39, depth: 7 },
  }),
})

function programOf({ program }: { readonly program: string }): ThreadProgram {
  return programs[program] as ThreadProgram
}
