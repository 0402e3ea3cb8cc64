/** Classic concurrency bugs. */
import type { Bug } from '../../checker/index.ts'
import { violating } from '../parts/bugs.ts'

export const bugs: Readonly<Record<string, Bug>> = {
  ...violating('noDeadlock', {
    'one-condition': {
      about: 'Producers and consumers wait for the same condition, and a signal wakes one of them',
      source: 'the repository lemmy/BlockingQueue',
      constants: { program: 'bounded-buffer' },
    },
    'left-fork-first': {
      about: 'Every philosopher takes the left fork first',
      source: 'Dijkstra, EWD310, 1971',
      constants: { program: 'philosophers', threads: 2 },
    },
    'count-for-round': {
      about: 'Threads wait until the count is back at 0, which those of the next round may have changed already',
      constants: { program: 'barrier', threads: 2 },
    },
    'wake-up-lost': {
      about: 'The signal comes after the look at the count, and before the thread sleeps',
      constants: { program: 'latch', threads: 2 },
    },
  }),
  ...violating('served', {
    'readers-first': { about: 'Readers are let in while a writer waits', constants: { program: 'read-write-lock', threads: 2 } },
  }),
  ...violating('safe', {
    'if-for-while': {
      about: 'A thread that is woken does not look again whether it can go on',
      constants: { program: 'bounded-buffer' },
    },
    'published-without-fence': {
      about: 'Others may see the object before they see what is in it',
      source: 'Bacon et al., The "Double-Checked Locking is Broken" Declaration',
      constants: { program: 'lazy-object', threads: 2, memory: 'pso' },
    },
    'checked-outside': { about: 'The check is made before the lock is taken', constants: { program: 'check-then-act', threads: 2 } },
    'test-and-decrement-apart': { about: 'A permit is looked for and taken in two steps', constants: { program: 'semaphore' } },
    'promoted-before-taken': {
      about: 'The next leader is named before the event is taken',
      source: 'Schmidt et al., Leader/Followers, PLoP 2000',
      constants: { program: 'leader-followers' },
    },
    'test-then-set': { about: 'The lock is tested and set in two steps', constants: { program: 'spin-lock', threads: 2 } },
    'flags-without-fence': {
      about: 'A thread looks at the flag of the other one while its own is still in its store buffer',
      source: 'Intel 64 Architecture Memory Ordering White Paper, 2007: loads may be reordered with older stores',
      constants: { program: 'flags', threads: 2, memory: 'tso' },
    },
  }),
}
