/** Defines docs/gallery.md: screenshots of reports, each with the commands that produce it. */
import { shellQuote } from '../../core/text/shell-quote.ts'

/** The folder of the screenshots, relative to docs/. */
export const galleryFolder = 'gallery'
/** The width of every screenshot, in pixels. */
export const width = 1200

export interface Picture {
  /** The base name of the file `docs/gallery/NAME.png`. */
  readonly name: string
  readonly title: string
  /** The paragraph above the screenshot. */
  readonly about: string
  /** Alternative text for screen readers. */
  readonly alt: string
  /** The arguments of each `counterpoint` command to run. The last command writes the report. */
  readonly commands: readonly (readonly string[])[]
  readonly report: string
  /** The URL fragment that selects the report's view and step. */
  readonly hash: string
  /** The expected start of the report's headline. */
  readonly sentence: string
  /** The required replay target, as named by `replay --on`, or null. */
  readonly target: string | null
  /** The height of the screenshot, in pixels. */
  readonly height: number
}

const skew = ['check', 'transactions', ...settings('control=snapshot-first-updater-wins', 'workload=write-skew', 'check=serializable')]
const paused = ['check', 'chubby', '--bug', 'no-sequencer-check', ...settings('isHeld=false', 'deaths=0', 'instantDelivery=false')]
const stale = [
  'check',
  'raft-clients',
  ...settings('reads=local', 'isElected=true', 'clients=2', 'writes=2', 'readsEach=2'),
  '--property',
  'linearizable',
]
const staleTrace = [...stale, '--out', 'stale-read.json']
const staleReplay = ['replay', 'stale-read.json', '--on', 'etcd']
const skewTrace = [...skew, '--out', 'write-skew.json']

export const pictures: readonly Picture[] = [
  {
    name: 'raft-figure-8',
    title: 'Figure 8 of Raft',
    about:
      'In term 3, server 0 commits an entry from term 1 by counting replicas (step 21), which section 5.4.2 of the Raft paper warns against. Server 1 then wins the election for term 4 without that entry (step 24).',
    alt: "A sequence diagram of three servers and 24 steps, with messages as arrows. The last step, in which server 1 becomes the leader of term 4, is highlighted and marked with a cross. A side panel explains that an entry committed by server 0 is missing from the log of server 1, and lists the step's changes and the state.",
    commands: [['check', 'raft', '--bug', 'commit-earlier-term', '--html', 'raft-figure-8.html']],
    report: 'raft-figure-8.html',
    hash: '#view=0&step=24',
    sentence: 'leaderCompleteness is violated',
    target: null,
    height: 900,
  },
  {
    name: 'write-skew',
    title: 'Write skew on PostgreSQL',
    about:
      'Each of two transactions reads what the other writes. Under repeatable read, PostgreSQL commits both, as the model does, although no serial order explains what the clients saw.',
    alt: "A table of eight steps that compares the model's prediction with PostgreSQL's response; they match in every row. The heading reads: serializable violated, write skew.",
    commands: [skewTrace, ['replay', 'write-skew.json', '--on', 'postgres', '--level', 'repeatable read', '--html', 'write-skew.html']],
    report: 'write-skew.html',
    hash: '#view=0',
    sentence: 'reproduced: serializable violated: G2-item, write-skew',
    target: 'postgres',
    height: 560,
  },
  {
    name: 'write-skew-prevented',
    title: 'The same trace at level serializable',
    about: 'PostgreSQL rejects a step of the second transaction. The report marks this first difference, and the replay stops there.',
    alt: 'The same table. The first step of the second transaction that PostgreSQL rejects is highlighted and labelled: first difference, error 40001, could not serialize access.',
    commands: [skewTrace, ['replay', 'write-skew.json', '--on', 'postgres', '--level', 'serializable', '--html', 'prevented.html']],
    report: 'prevented.html',
    hash: '#view=0',
    sentence: 'prevented: T2: write x := 2: error 40001',
    target: 'postgres',
    height: 640,
  },
  {
    name: 'etcd-stale-read',
    title: 'A stale read on etcd',
    about:
      'One of three etcd servers has not yet learned that a write is committed. A serializable read, which that server answers locally, misses the acknowledged write.',
    alt: 'A table of seven rows: server 2 is partitioned, the write at server 0 waits for a majority and resumes once server 1 has acknowledged the entry, and then the read at server 1 returns nothing. The heading names the write that the read missed.',
    commands: [staleTrace, [...staleReplay, '--html', 'etcd-stale-read.html']],
    report: 'etcd-stale-read.html',
    hash: '#view=0',
    sentence: 'reproduced: linearizable violated: stale read: client 1 read null',
    target: 'etcd',
    height: 700,
  },
  {
    name: 'etcd-history',
    title: 'The history of the stale read',
    about:
      "The same run as the two clients observed it, in Jepsen's format. The report shows the longest partial linearization, and the operation that cannot be linearized.",
    alt: 'Two bars on a time axis: the write of 1 by client 0, with its linearization point, followed by the read of null by client 1, which is outlined and marked with a cross because it cannot be linearized. A side panel gives its invocation and completion times.',
    commands: [
      staleTrace,
      [...staleReplay, '--out', 'history.edn'],
      ['verify', 'history.edn', '--model', 'register', '--level', 'linearizable', '--html', 'etcd-history.html'],
    ],
    report: 'etcd-history.html',
    hash: '#view=0',
    sentence: 'not linearizable',
    target: 'etcd',
    height: 540,
  },
  {
    name: 'dynamo-read',
    title: 'A non-monotonic read in Dynamo',
    about:
      'With N = 3 and R = W = 2, quorums overlap, but client 1 reads a value and then no longer finds it: the write by client 0 has reached only one node. Its other two messages are still in flight (dotted).',
    alt: 'A sequence diagram of three nodes, two clients and seven steps. Two undelivered messages of the write by client 0 leave node 0 as dotted lines. Client 1 reads the key twice: the first read returns 1, but step 7, highlighted and marked with a cross, returns null.',
    commands: [['check', 'dynamo', '--set', 'reads=2', '--html', 'dynamo-read.html']],
    report: 'dynamo-read.html',
    hash: '#view=0&step=7',
    sentence: 'linearizable is violated',
    target: null,
    height: 900,
  },
  {
    name: 'late-fill-beside-a-database',
    title: 'One race in three caches: cache-aside',
    about:
      'A reader misses the cache and reads the old value from the database. A writer updates the database and invalidates the cache. The reader then fills the cache with the stale value, which stays there. Leases, as in memcached at Facebook, prevent this.',
    alt: 'A sequence diagram of two readers, a writer and five steps. In the last step, highlighted and marked with a cross, a reader caches the value that the writer has overwritten in the database.',
    commands: [['check', 'cache-aside', ...settings('leases=false'), '--property', 'fresh', '--html', 'late-fill-beside-a-database.html']],
    report: 'late-fill-beside-a-database.html',
    hash: '#view=0&step=5',
    sentence: 'fresh is violated',
    target: null,
    height: 700,
  },
  {
    name: 'late-fill-seen-by-clients',
    title: 'The same race, as clients see it',
    about: 'The client history of the same cache is not linearizable: client 1 writes 2, and then reads 1.',
    alt: 'A sequence diagram of two clients and eleven steps. In step 9, client 0 fills the cache with 1. In the last step, highlighted and marked with a cross, client 1 reads 1 from the cache, although it has written 2.',
    commands: [['check', 'cached-register', '--bug', 'fill-without-lease', '--html', 'late-fill-seen-by-clients.html']],
    report: 'late-fill-seen-by-clients.html',
    hash: '#view=0&step=11',
    sentence: 'linearizable is violated',
    target: null,
    height: 700,
  },
  {
    name: 'late-fill-in-chubby',
    title: 'The same race in the cache of a Chubby client',
    about:
      'The master invalidates the cache of client 0, and its response to an earlier read arrives afterwards. The client caches that response and serves stale content from then on. Without the bug, a client does not cache a response if an invalidation arrived while it was waiting.',
    alt: 'A sequence diagram of a client, the master and a writer, with ten steps and their messages. In the last step, highlighted and marked with a cross, the client reads the content from before the write.',
    commands: [['check', 'chubby-cache', '--bug', 'late-fill', '--html', 'late-fill-in-chubby.html']],
    report: 'late-fill-in-chubby.html',
    hash: '#view=0&step=10',
    sentence: 'linearizable is violated',
    target: null,
    height: 700,
  },
  {
    name: 'paused-lock-holder',
    title: 'A paused lock holder',
    about:
      'Client 1 sends a request (step 8) and pauses until its session ends (step 12); client 0 takes the lock and acts. The delayed request then reaches a resource that does not check sequencers (step 17). `replay --on redis-lock` runs the same trace, saved with `--out`, on Redis.',
    alt: 'A sequence diagram of 17 steps with lanes for clients 0 and 1, the master, the resource and the environment, whose ticks are diamonds. A long arrow leads from client 1 in step 8 to the resource in the last step, highlighted and marked with a cross, in which the resource goes from generation 2 back to 1.',
    commands: [[...paused, '--html', 'paused-lock-holder.html']],
    report: 'paused-lock-holder.html',
    hash: '#view=0&step=17',
    sentence: 'ordered is violated',
    target: null,
    height: 900,
  },
  {
    name: 'stores',
    title: 'The guarantees of 23 data stores',
    about:
      'Each cell comes from an exhaustive search of a model with the settings of that store. An underlined cell links to a trace, such as the one in which Redis loses a write when a server crashes.',
    alt: 'A table of 23 data stores, from Redis to NimbusDB, and nine guarantees: whether writes survive a node crash and a power failure, whether reads are linearizable, updates are preserved and writes to two records are atomic, whether a partitioned server serves requests, and C and A of the CAP theorem. No store has both.',
    commands: [['compare', '--html', 'stores.html']],
    report: 'stores.html',
    hash: '',
    sentence: 'Guarantees of 23 data stores',
    target: null,
    height: 910,
  },
  {
    name: 'lasso',
    title: 'A liveness violation',
    about:
      'After step 4, both processes wait; process 0 then withdraws its flag and raises it again, forever. The arrow leads back to the start of the loop.',
    alt: 'A sequence diagram of two processes and six steps; an arrow on the left leads from step 6 back to the state after step 4. Below it, process0GetsIn is marked with a cross: triggered after step 1, never satisfied afterwards.',
    commands: [['check', 'peterson', '--bug', 'after-you', '--html', 'lasso.html']],
    report: 'lasso.html',
    hash: '#view=0&step=6',
    sentence: 'process0GetsIn is violated',
    target: null,
    height: 660,
  },
  {
    name: 'state-space',
    title: 'The state space',
    about:
      'The second tab of the same report shows all states and the counterexample. For larger state spaces, it shows the states around the trace.',
    alt: 'A graph of 46 states, arranged in rows by depth. A thick line leads from the initial state at the top to a small loop between two states. A side panel shows the selected state and its outgoing steps.',
    commands: [['check', 'peterson', '--bug', 'after-you', '--html', 'lasso.html']],
    report: 'lasso.html',
    hash: '#view=1',
    sentence: 'process0GetsIn is violated',
    target: null,
    height: 800,
  },
]

function settings(...given: readonly string[]): string[] {
  return given.flatMap((one) => ['--set', one])
}

export function galleryPage(): string {
  return `# Gallery

[Reports](reference/reports.md) of real runs, each with the commands that produce it and the URL to open. Generated by \`npm run docs -- gallery\`.

${pictures.map(section).join('\n')}`
}

/** Renders a picture's section, omitting commands that the previous picture also uses. */
function section({ title, about, alt, name, commands, report, hash }: Picture, index: number): string {
  const before = (pictures[index - 1]?.commands ?? []).map(commandLine)
  const added = commands.map(commandLine).filter((line) => !before.includes(line))
  return `## ${title}

${about}

![${alt}](${galleryFolder}/${name}.png)
${added.length === 0 ? '' : `\n\`\`\`\n${added.join('\n')}\n\`\`\`\n`}
Open \`${report}${hash}\`.
`
}

function commandLine(argv: readonly string[]): string {
  return ['counterpoint', ...argv.map(shellQuote)].join(' ')
}
