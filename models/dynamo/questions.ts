/** The typical questions about Dynamo, and the nodes, clients and faults that each question needs. */
import type { ExampleQuestion, ModelQuestions, Question } from '../../checker/internal.ts'
import type { DynamoSetting } from './state.ts'

interface Settings extends DynamoSetting {
  readonly skew: number
  readonly collection: boolean
  readonly crashes: number
  readonly losses: number
  readonly partitions: number
  readonly drops: number
  readonly suspicions: number
}

type DynamoQuestion = Question<Settings>

const examples: readonly ExampleQuestion[] = [
  {
    question: 'With R + W > N, does a read see every write that was acknowledged before it began?',
    answer: 'Yes, if quorums are strict and no disk is lost.',
    command: 'counterpoint check dynamo --set R=2 --set W=2 --property freshReads',
    status: 0,
  },
  {
    question: 'Does R + W > N make reads linearizable?',
    answer: 'No. While a write is in progress, one read can return it and the next can miss it.',
    command: 'counterpoint check dynamo --set R=2 --set W=2 --property linearizable',
    status: 1,
  },
  {
    question: "Does Cassandra's blocking read repair make quorum reads monotonic?",
    answer:
      'Yes, even with W = 1. It repairs only the replicas that were read, so it does nothing for R = 1, and it cannot correct clock skew.',
    command: 'counterpoint check dynamo --set readRepair=blocking --set W=1 --property monotonicReads',
    status: 0,
  },
  {
    question: 'Do reads stay fresh with a sloppy quorum?',
    answer: 'No. A node that stands in for a replica counts toward R and W, so the two quorums need not overlap.',
    command: 'counterpoint check dynamo --set quorum=sloppy --property freshReads',
    status: 1,
  },
  {
    question: 'Does a write with W = 1 survive the loss of a disk?',
    answer: 'No. That disk may hold the only copy.',
    command: 'counterpoint check dynamo --set W=1 --set losses=1 --property durability',
    status: 1,
  },
  {
    question: 'Can concurrent writes overwrite each other?',
    answer: 'Yes, if the last writer wins. With versions=vector, both are kept.',
    command: 'counterpoint check dynamo --set versions=lww --property durability',
    status: 1,
  },
  {
    question: 'What do my R and W guarantee?',
    answer: 'The table compares quorum sizes, sloppy quorums and read repair.',
    command: 'counterpoint check dynamo --table quorums',
    status: 0,
  },
]

/** The properties that each value of `check` enables. */
const propertiesOf: Readonly<Record<Settings['check'], readonly string[]>> = {
  linearizability: ['linearizable'],
  sessions: ['readYourWrites', 'monotonicReads', 'monotonicWrites', 'writesFollowReads'],
  freshness: ['freshReads'],
  durability: ['durability', 'noResurrection'],
  convergence: ['convergence', 'eventualConsistency'],
  availability: ['availability', 'answered'],
}

/** The limits of the constants `drops` and `nodes`. */
const dropsMax = 2
const nodesMax = 6

export const questions: ModelQuestions<Settings> = {
  examples,
  enablers: {
    ...Object.fromEntries(Object.entries(propertiesOf).flatMap(([check, names]) => names.map((name) => [name, { check }]))),
    linearizable: { check: 'linearizability', versions: 'lww' },
    siblings: { versions: 'vector', writers: 2 },
    standIn: { quorum: 'sloppy' },
  },
  derive: (question) => {
    const c = question.constants
    deriveDefaultQuestion(question)
    if (c.versions === 'vector' && c.check === 'linearizability' && question.properties.length === 0)
      question.require({ check: 'durability' }, 'reads that return siblings cannot be checked for linearizability')
    const isFaultGiven = countFaults(c) > 0
    deriveNodes(question)
    deriveFaults(question)
    if (c.check === 'durability') deriveDurability(question, isFaultGiven)
    else if (c.check === 'availability') deriveAvailability(question)
    else if (c.check === 'convergence') requireWriter(question)
    else deriveReads(question)
    if (asks(question, 'freshReads')) reportFewStandIns(question)
    if (asks(question, 'durability')) reportInstantWrites(question)
  },
}

/** The constants that the default question may vary. */
const bounds: readonly string[] = ['writers', 'writes', 'readers', 'reads', 'crashes', 'partitions', 'drops', 'suspicions']

/**
 * Asks what the default design guarantees at every size: fresh reads, despite a fault. A check that chooses a design, or several reads, is
 * about linearizability, which a second read can violate.
 */
function deriveDefaultQuestion(question: DynamoQuestion): void {
  const c = question.constants
  const given = (Object.keys(c) as (keyof Settings)[]).filter((name) => question.isSet(name))
  if (question.properties.length > 0 || c.readers * c.reads > 1 || !given.every((name) => bounds.includes(name))) return
  question.require({ check: 'freshness' }, 'without read repair, overlapping quorums make reads fresh, but not linearizable')
  if (given.length === 0) question.require({ crashes: 1 }, 'quorums are meant to outlast a fault')
}

/** Returns whether the check names a property, or checks it because it names none. */
function asks({ properties, constants }: DynamoQuestion, property: string): boolean {
  return (properties.length > 0 ? properties : propertiesOf[constants.check]).includes(property)
}

function countFaults(c: Settings): number {
  return c.crashes + c.losses + c.partitions + c.drops + c.suspicions
}

function hasOneWrite(c: Settings): boolean {
  return c.writers * c.writes < 2
}

function deriveNodes(question: DynamoQuestion): void {
  const { nodes, N, quorum } = question.constants
  if (quorum === 'sloppy' && nodes <= N)
    question.require({ nodes: N + 1 }, 'a sloppy quorum needs a spare node that can stand in for a replica')
  else if (nodes < N) question.require({ nodes: N }, 'each replica needs a node')
}

function deriveFaults(question: DynamoQuestion): void {
  const c = question.constants
  if (countFaults(c) > 0) return
  if (c.check === 'convergence') question.choose({ drops: 1 }, 'a replica has to miss a write')
  if (c.check === 'availability') question.require({ crashes: 1 }, 'every request completes while there is no fault')
  else if (c.quorum === 'sloppy' && c.check === 'freshness' && c.R + c.W > c.N + 1)
    question.choose({ crashes: 2 }, 'these quorums overlap unless nodes stand in for two replicas')
  else if (c.quorum === 'sloppy') question.choose({ crashes: 1 }, 'a node stands in only for a replica that is unreachable')
}

function requireWriter(question: DynamoQuestion): void {
  if (question.constants.writers === 0) question.require({ writers: 1 }, 'a client has to write')
}

/** Derives the clients for the properties of reads: freshness, linearizability and the session guarantees. */
function deriveReads(question: DynamoQuestion): void {
  const c = question.constants
  requireWriter(question)
  const isAlone = question.properties.length === 1
  // A check of all session guarantees can fail without the operations that one of them needs, so the user's clients are its scope.
  const need: DynamoQuestion['require'] = (values, why) => question[question.properties.length > 0 ? 'require' : 'choose'](values, why)
  if (c.versions === 'lww' && (c.skew > 0 || c.stamps === 'query') && hasOneWrite(c))
    question.choose({ writers: 2 }, 'timestamps matter only if they order the writes of different clients')

  if (asks(question, 'readYourWrites')) {
    if (isAlone) question.choose({ readers: 0 }, 'only a writer can miss its own write')
    need({ context: true, writes: Math.max(2, c.writes) }, 'a client has to read after it writes')
  }
  if (asks(question, 'writesFollowReads')) {
    need({ context: true }, 'a client has to write after it reads')
    if (c.versions === 'vector' && hasOneWrite(c))
      question.choose({ writes: 3 }, 'the context of a write can lack what an earlier read has seen')
    if (c.context && hasOneWrite(c)) need({ writers: 2 }, 'a writer has to read an earlier write')
  }
  if (asks(question, 'monotonicWrites') && c.writes < 2) need({ writes: 2 }, 'a client has to write twice')

  if (c.readers === 0 && !c.context) question.require({ readers: 1 }, 'a client has to read')
  if (c.readers === 0 || c.reads > 1 || c.check === 'freshness') return
  const why = 'a second read can miss what the first has seen'
  if (asks(question, 'monotonicReads') && !(c.context && c.writes > 1)) question.require({ reads: 2 }, why)
  else if (c.check === 'sessions' ? c.versions === 'lww' || asks(question, 'monotonicReads') : c.readers === 1)
    question.choose({ reads: 2 }, why)
}

/** @param isFaultGiven whether the question is about a fault. Concurrent writes, which can be lost without one, would then hide its effect. */
function deriveDurability(question: DynamoQuestion, isFaultGiven: boolean): void {
  const c = question.constants
  requireWriter(question)
  if (c.readRepair === 'none') question.choose({ readers: 0 }, 'reads change no data')

  if (question.properties.includes('noResurrection')) {
    question.choose({ deletes: true, context: true }, 'a client has to delete the value that it has read')
    question.choose({ antiEntropy: true }, 'repair can spread a value that a replica has failed to delete')
    if (hasOneWrite(c)) question.require({ writes: 2 }, 'a value has to be replaced before it can return')
  } else if (hasOneWrite(c)) {
    if (c.deletes || c.collection) question.choose({ writes: 2, deletes: true }, 'a value has to be written and then deleted')
    else if (c.versions === 'lww' && c.skew > 1) question.choose({ writes: 2 }, 'a later write can get an earlier timestamp')
    else if (c.versions === 'vector' || !isFaultGiven) question.choose({ writers: 2 }, 'concurrent writes can overwrite each other')
  }
  // Under last-writer-wins, concurrent writes already violate durability.
  if (!isFaultGiven && c.W === 1 && c.versions === 'vector') question.choose({ losses: 1 }, 'with W=1, one disk may hold the only copy')

  const extraCopies = c.N - c.W
  if (c.losses === 0 || c.partitions > 0 || c.drops >= extraCopies) return
  const why = 'the replicas beyond W may never receive a write'
  question.choose(extraCopies > dropsMax ? { partitions: 1 } : { drops: extraCopies }, why)
}

/** Reports a gap if the crashes can leave no coordinator. No request is pending then, so the properties of availability hold vacuously. */
function deriveAvailability(question: DynamoQuestion): void {
  const { nodes, N, quorum, crashes, readers } = question.constants
  if (readers === 0) requireWriter(question)
  if (crashes < (quorum === 'sloppy' ? nodes : N)) return
  question.reportGap(
    { nodes: Math.max(nodes, crashes + 1), ...(quorum === 'strict' && { N: crashes + 1 }) },
    'This check proves little with as many crashes as replicas, because it ignores requests that find every replica down.',
  )
}

/** Reports a gap for fresh reads with a sloppy quorum. They are never guaranteed, because a partition can leave a whole quorum on each side. */
function reportFewStandIns(question: DynamoQuestion): void {
  const { nodes, R, W, quorum, partitions } = question.constants
  if (quorum !== 'sloppy' || (nodes >= R + W && partitions > 0)) return
  question.reportGap(
    { nodes: Math.min(Math.max(nodes, R + W), nodesMax), partitions: 1 },
    'Sloppy quorums overlap here only because there are few nodes and faults. With R + W nodes, a partition can separate them.',
  )
}

/** Reports a gap if writes of one key never overlap. Under last-writer-wins, a write then replaces all earlier ones, even unread ones. */
function reportInstantWrites(question: DynamoQuestion): void {
  const { nodes, N, W, versions, writers, keys } = question.constants
  if (versions !== 'lww' || W > 1 || writers <= keys) return
  question.reportGap(
    { nodes: Math.max(nodes, 2), N: Math.max(N, 2), W: 2 },
    'This check proves little with W=1, because each write then completes in one step, and may replace a write that its client has not read.',
  )
}
