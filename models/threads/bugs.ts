/** Classic concurrency bugs. */
import type { Bug } from '../../checker/index.ts'
import { violating } from '../parts/bugs.ts'

export const bugs: Readonly<Record<string, Bug>> = {
  ...violating('noDeadlock', {
    'one-condition': {
      about: 'Producers and consumers wait on the same condition variable, and a signal wakes only one of them',
      source: 'the repository lemmy/BlockingQueue',
      constants: { program: 'bounded-buffer' },
    },
    'left-fork-first': {
      about: 'Every philosopher takes the left fork first',
      source: 'Dijkstra, EWD310, 1971',
      constants: { program: 'philosophers', threads: 2 },
    },
    'count-for-round': {
      about: 'Threads wait for the count to return to 0, but threads in the next round may already have incremented it',
      constants: { program: 'barrier', threads: 2 },
    },
    'wake-up-lost': {
      about: 'The signal arrives after the thread checks the count, but before it sleeps',
      constants: { program: 'latch', threads: 2 },
    },
  }),
  ...violating('served', {
    'readers-first': { about: 'Readers are admitted while a writer waits', constants: { program: 'read-write-lock', threads: 2 } },
  }),
  ...violating('safe', {
    'if-for-while': {
      about: 'A thread does not recheck its condition after it wakes up',
      constants: { program: 'bounded-buffer' },
    },
    'published-without-fence': {
      about: 'The object is published without a fence, so other threads may see it uninitialized',
      source: 'Bacon et al., The "Double-Checked Locking is Broken" Declaration',
      constants: { program: 'lazy-object', threads: 2, memory: 'pso' },
    },
    'checked-outside': {
      about: 'The condition is checked before the lock is acquired',
      constants: { program: 'check-then-act', threads: 2 },
    },
    'test-and-decrement-apart': { about: 'The permit count is tested and decremented in two steps', constants: { program: 'semaphore' } },
    'promoted-before-taken': {
      about: 'The next leader is promoted before the event is dequeued',
      source: 'Schmidt et al., Leader/Followers, PLoP 2000',
      constants: { program: 'leader-followers' },
    },
    'test-then-set': { about: 'The lock is tested and set in two steps', constants: { program: 'spin-lock', threads: 2 } },
    'flags-without-fence': {
      about: "A thread reads the other thread's flag while its own write is still in the store buffer",
      source: 'Intel 64 Architecture Memory Ordering White Paper, 2007: loads may be reordered with older stores',
      constants: { program: 'flags', threads: 2, memory: 'tso' },
    },
  }),
}
