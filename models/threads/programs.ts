/** The programs that threads run, by name. */
import { ids } from '../../checker/index.ts'
import { lock, pass, type ThreadProgram, threadProgram, unlock } from './program.ts'

/** The barrier counts rounds modulo this number. */
const rounds = 4

export const programs: Readonly<Record<string, ThreadProgram>> = {
  /** Producers (even threads) and consumers share a one-slot buffer, in a monitor with signal-and-continue semantics. */
  'bounded-buffer': threadProgram({
    memory: () => ({ mutex: 0, taken: 0 }),
    steps: (self, _, bug) => {
      const [blocked, freed] = self % 2 === 0 ? [1, 0] : [0, 1]
      /** Returns the condition variable on which threads wait while the buffer holds `taken` items. */
      const condition = (taken: number): string => (bug('one-condition') ? 'changed' : `not ${taken}`)
      return [
        lock('mutex'),
        ({ taken }) => (taken === blocked ? { set: { mutex: 0 }, sleep: condition(blocked), next: 2 } : { next: 3 }),
        lock('mutex', bug('if-for-while') ? 3 : 1),
        ({ taken }) => ({ set: { taken: taken + blocked - freed }, signal: condition(freed) }),
        unlock('mutex', 0),
      ]
    },
    safe: ['the buffer never overflows or underflows', ({ taken }) => taken === 0 || taken === 1],
  }),

  /** Thread 0 writes, the others read. */
  'read-write-lock': threadProgram({
    memory: () => ({ readers: 0, writer: 0, waiting: 0 }),
    steps: (self, _, bug) =>
      self === 0
        ? [
            () => ({ set: { waiting: 1 } }),
            ({ readers }) => readers === 0 && { set: { writer: 1, waiting: 0 } },
            () => ({ set: { writer: 0 }, next: 0 }),
          ]
        : [
            ({ readers, writer, waiting }) => writer === 0 && (waiting === 0 || bug('readers-first')) && { set: { readers: readers + 1 } },
            ({ readers }) => ({ set: { readers: readers - 1 }, next: 0 }),
          ],
    safe: ['no thread reads while another writes', ({ readers, writer }) => writer === 0 || readers === 0],
    served: ['a waiting writer eventually writes', 1, 2],
  }),

  /** Lazy initialization with double-checked locking. */
  'lazy-object': threadProgram({
    memory: () => ({ mutex: 0, isReady: 0, value: 0 }),
    own: { value: 0 },
    steps: (_, __, bug) => [
      ({ isReady }) => ({ next: isReady === 1 ? 6 : 1 }),
      lock('mutex'),
      ({ isReady }) => ({ next: isReady === 1 ? 5 : 3 }),
      () => ({ set: { value: 7 }, isBuffered: true }),
      () => ({ set: { isReady: 1 }, isBuffered: true, isFenced: !bug('published-without-fence') }),
      unlock('mutex'),
      ({ value }) => ({ keep: { value } }),
    ],
    safe: [
      'a thread that uses the object sees it fully initialized',
      (_, threads) => threads.every(({ at, own }) => at < 7 || own.value === 7),
    ],
  }),

  philosophers: threadProgram({
    memory: (threads) => Object.fromEntries(ids(threads).map((i) => [`fork${i}`, 0])),
    steps: (self, threads, bug) => {
      const forks = [self, (self + 1) % threads]
      const [first, second] = bug('left-fork-first') ? forks : forks.sort()
      return [lock(`fork${first}`), lock(`fork${second}`), unlock(`fork${second}`), unlock(`fork${first}`, 0)]
    },
  }),

  /** A reusable barrier. */
  barrier: threadProgram({
    memory: () => ({ arrived: 0, round: 0 }),
    own: { round: 0, rounds: 0 },
    steps: (_, threads, bug) => [
      (_, own) => ({ keep: { rounds: (own.rounds + 1) % rounds } }),
      ({ arrived, round }) =>
        arrived + 1 < threads
          ? { keep: { round }, set: { arrived: arrived + 1 } }
          : { keep: { round }, set: { arrived: 0, round: (round + 1) % rounds }, next: 0 },
      ({ arrived, round }, own) => (bug('count-for-round') ? arrived === 0 : round !== own.round) && { next: 0 },
    ],
    safe: [
      'no thread is two rounds ahead of another',
      (_, threads) => threads.every((a) => threads.every((b) => (a.own.rounds - b.own.rounds + rounds) % rounds !== 2)),
    ],
  }),

  /** Withdraws from an account if the balance suffices. */
  'check-then-act': threadProgram({
    memory: () => ({ mutex: 0, balance: 1 }),
    own: { balance: 0 },
    steps: (_, __, bug) => [
      bug('checked-outside') ? pass : lock('mutex'),
      ({ balance }) => ({ keep: { balance } }),
      bug('checked-outside') ? lock('mutex') : pass,
      ({ balance }, own) => ({ set: own.balance > 0 ? { balance: balance - 1 } : {} }),
      unlock('mutex'),
    ],
    safe: ['the balance is never negative', ({ balance }) => balance >= 0],
  }),

  semaphore: threadProgram({
    memory: () => ({ permits: 2 }),
    steps: (_, __, bug) => [
      ({ permits }) => permits > 0 && (bug('test-and-decrement-apart') ? {} : { set: { permits: permits - 1 }, next: 2 }),
      ({ permits }) => ({ set: { permits: permits - 1 } }),
      ({ permits }) => ({ set: { permits: permits + 1 }, next: 0 }),
    ],
    safe: ['at most two threads hold a permit', (_, threads) => threads.count(({ at }) => at === 2) <= 2],
  }),

  /** Thread 0 waits until the others have counted down. */
  latch: threadProgram({
    memory: (threads) => ({ mutex: 0, count: threads - 1 }),
    own: { waits: 0 },
    steps: (self, _, bug) =>
      self === 0
        ? [
            bug('wake-up-lost') ? pass : lock('mutex'),
            ({ count }) => ({ keep: { waits: count > 0 ? 1 : 0 } }),
            (_, { waits }) => ({ set: bug('wake-up-lost') ? {} : { mutex: 0 }, sleep: waits === 1 ? 'zero' : undefined }),
            pass,
          ]
        : [lock('mutex'), ({ count }) => ({ set: { count: count - 1 }, signal: count === 1 ? 'zero' : undefined }), unlock('mutex')],
  }),

  /** The leader takes an event, promotes a follower, and only then handles the event. */
  'leader-followers': threadProgram({
    memory: () => ({ leader: 0, events: 2, handled: 0 }),
    steps: (_, __, bug) => {
      const [early, late] = bug('promoted-before-taken') ? [0, 1] : [1, 0]
      return [
        lock('leader'),
        ({ events }) => events > 0 && { set: { events: events - early, leader: 0 } },
        ({ events, handled }) => ({ set: { events: events - late, handled: handled + 1 } }),
      ]
    },
    safe: ['no event is handled twice', ({ handled }) => handled <= 2 || `${handled} events were handled, but only 2 exist`],
    ending: 2,
  }),

  /** A test-and-set lock that protects a counter. */
  'spin-lock': threadProgram({
    memory: () => ({ isHeld: 0, counter: 0 }),
    own: { counter: 0 },
    steps: (_, __, bug) => [
      ({ isHeld }) => isHeld === 0 && { set: bug('test-then-set') ? {} : { isHeld: 1 } },
      bug('test-then-set') ? () => ({ set: { isHeld: 1 } }) : pass,
      ({ counter }) => ({ keep: { counter } }),
      (_, { counter }) => ({ set: { counter: counter + 1 } }),
      unlock('isHeld'),
    ],
    safe: ['no increment is lost', ({ counter }, threads) => threads.some(({ at }) => at < 5) || counter === threads.length],
  }),

  /** Each thread raises its flag and enters if no other flag is up: the core of Dekker's and Peterson's algorithms. */
  flags: threadProgram({
    memory: (threads) => Object.fromEntries(ids(threads).map((i) => [`flag${i}`, 0])),
    steps: (self, _, bug) => [
      () => ({ set: { [`flag${self}`]: 1 }, isBuffered: true }),
      (m) => {
        const others = Object.entries(m).filter(([name, isUp]) => isUp === 1 && name !== `flag${self}`)
        return { next: others.length > 0 ? 3 : 2, isFenced: !bug('flags-without-fence') }
      },
      pass,
    ],
    safe: ['at most one thread is in the critical section', (_, threads) => threads.count(({ at }) => at === 2) <= 1],
  }),
}
