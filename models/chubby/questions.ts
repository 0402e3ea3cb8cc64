/** The typical questions about Chubby's locks, and the clients, leases and faults that each question needs. */
import type { ExampleQuestion, ModelQuestions, Question } from '../../checker/internal.ts'
import { keepAliveReplyDelay, type SessionConstants } from './sessions.ts'

interface Settings extends SessionConstants {
  readonly driftEvery: number
  readonly failovers: number
  readonly outage: number
  readonly instantDelivery: boolean
  readonly isHeld: boolean
  readonly resource: 'checks' | 'trusts'
  readonly lockStorage: 'consensus' | 'async'
}

const examples: readonly ExampleQuestion[] = [
  {
    question: 'Is a lock with a lease enough to protect a resource?',
    answer: "No. A holder's request can arrive after its lease has expired and the next holder has acted.",
    command: 'counterpoint check chubby --set resource=trusts --property ordered',
    status: 1,
  },
  {
    question: 'Do I need sequencers (fencing tokens), or is a lock-delay enough?',
    answer: 'A lock-delay is enough only if it exceeds a bound on the latency of requests.',
    command: 'counterpoint check chubby --table protection',
    status: 0,
  },
  {
    question: 'Can two clients hold the lock at once if clocks drift?',
    answer: 'Yes, unless clients allow for the drift (assumedDriftEvery) when they shorten their lease.',
    command: 'counterpoint check chubby --set driftEvery=3 --property exclusive',
    status: 1,
  },
  {
    question: 'Is a lock in Redis safe if a replica takes over?',
    answer: 'No. The replica may lack the lock, and grant it to a second client.',
    command: 'counterpoint check chubby --set lockStorage=async --property exclusive',
    status: 1,
  },
  {
    question: 'Do fencing tokens protect the resource after such a fail-over?',
    answer:
      'Not if their counter is lost with the lock, because two holders then get the same token. They do with sequencerStorage=durable.',
    command: 'counterpoint check chubby --set lockStorage=async --property ordered',
    status: 1,
  },
  {
    question: 'Do sessions survive a fail-over of the master?',
    answer: 'Yes, if the grace period covers the outage. If the next master fails before it hears from a client, the two outages add up.',
    command: 'counterpoint check chubby --set grace=2 --set outage=2 --set failovers=1 --property survival',
    status: 0,
  },
  {
    question: 'Does the lock become free if its holder dies?',
    answer: "Yes, once the holder's session has expired.",
    command: 'counterpoint check chubby --property handOver',
    status: 0,
  },
]

export const questions: ModelQuestions<Settings> = {
  examples,
  enablers: {
    conservative: { clients: 1 },
    survival: { instantDelivery: true, outage: 2, deaths: 0 },
    handOver: { instantDelivery: true, deaths: 1 },
  },
  derive: (question) => {
    const { constants: c, properties } = question
    if (properties.length === 0 && !(Object.keys(c) as (keyof Settings)[]).some((name) => question.isSet(name)))
      question.require({ failovers: 1 }, 'a lock has to outlast its master')
    if (c.clients < 2 && ['ordered', 'exclusive', 'handOver'].some((name) => properties.includes(name)))
      question.require({ clients: 2 }, 'the lock has to pass from one client to another')
    if (properties.includes('survival') || (properties.length === 0 && c.outage > 0 && c.deaths === 0)) deriveFailover(question)
    if (c.lockStorage === 'async' && c.failovers === 0 && !question.isSet('failovers'))
      question.require({ failovers: 1 }, 'only a fail-over can lose a lock')
    if (c.driftEvery > 0 || c.assumedDriftEvery > 0) deriveLease(question)
    if (c.failovers + c.driftEvery > 0 && properties.some((name) => name === 'exclusive' || name === 'ordered'))
      question.choose({ isHeld: true }, 'the search is shorter if the first holder already has the lock')
    const canLeaseExpire = !c.instantDelivery || c.failovers + c.deaths + c.driftEvery > 0
    if (c.resource === 'trusts' && !canLeaseExpire && (properties.length === 0 || properties.includes('ordered')))
      question.reportGap(
        { instantDelivery: false },
        'This check proves little with instantDelivery=true, because no lease expires without a fault.',
      )
  },
}

function deriveFailover(question: Question<Settings>): void {
  const c = question.constants
  if (c.failovers === 0 && (question.properties.length > 0 || !question.isSet('failovers')))
    question.require({ failovers: 1 }, 'a master has to fail')
  question.choose({ instantDelivery: true }, 'slow messages would end sessions without a fail-over')
  if (!question.isSet('outage')) question.choose({ grace: 2 }, 'clients wait for a new master during the grace period')
}

function deriveLease(question: Question<Settings>): void {
  const { constants: c, properties } = question
  // Two drift rates can allow the same gain within a lease that is shorter than their periods.
  let lease = Math.max(c.lease, c.driftEvery < c.assumedDriftEvery ? c.driftEvery : 0)
  while (keepAliveReplyDelay({ ...c, lease }) < 1) lease++
  question.choose({ lease }, 'the lease has to outlast the allowance for drift')
  if (properties.length === 0 && c.assumedDriftEvery > 0)
    question.choose({ clients: 1 }, 'one client shows whether the master can end a session that is still in use')
}
