/** The record of a run, from which reports are drawn. Only the runs that are reported or audited have one. */
import { match } from 'ts-pattern'
import type { Json } from '../../core/json.ts'
import { formatCount } from '../../core/text/quantities.ts'
import { sideOf } from './network.ts'
import type { PlannedFault } from './plan.ts'

/** The key of `Located`. It is a symbol so that runs, which are compared as JSON, do not differ by their call stacks. */
export const sourceLine: unique symbol = Symbol('sourceLine')

interface Located {
  /** The line of code that sent a message, as `file:line`. */
  readonly [sourceLine]?: string | undefined
}

/** A TCP segment. Its connection may change it until the run ends. */
export interface LoggedSegment {
  /** The description of a segment without messages, such as `SYN` or `part of POST /charge`. */
  label: string
  /** The HTTP and WebSocket messages that end in the segment, or the writes of any other protocol. */
  readonly messages: (Located & ({ readonly text: string } | { readonly data: Json }))[]
  /** Whether the segment reached its node, but no open socket. */
  isDiscarded: boolean
  /** Whether the segment has the last data that its socket has received. */
  isLastReceived?: boolean
}

export interface LoggedMessage extends Located {
  readonly from: number
  readonly to: number
  readonly content: Json
  /** If present, it replaces `content`. */
  readonly segment?: LoggedSegment | undefined
}

/** An HTTP request, which may ask for an upgrade to WebSocket. */
export interface LoggedRequest {
  /** The method and path. */
  readonly text: string
  readonly from: number
  readonly to: number
  readonly atMs: number
  /** The `serial` of the step that sent the request. */
  readonly serial: number
  /** Returns whether the sender has neither received a response nor closed its connection. */
  readonly isAwaited: () => boolean
}

/** One event, and everything that its node did in response. */
export interface LoggedStep {
  /** The number of steps that began before this one. A fault can precede the step that it interrupts, so this is not always the index. */
  readonly serial: number
  readonly atMs: number
  readonly node: number | null
  /** The description of the event, such as `crashes`. Empty for the arrival or loss of a message. */
  text: string
  /** Whether the step begins or ends a call or a fault. Abridged diagrams keep the steps around these. */
  isLandmark: boolean
  /** Whether the step is drawn even if it has no visible effect. */
  isNotable?: boolean
  readonly received?: LoggedMessage
  readonly lost?: LoggedMessage
  readonly sent: LoggedMessage[]
  /** Console output, disk writes and results of calls, in order. */
  readonly outputs: (readonly [kind: 'console' | 'disk' | 'result', value: Json])[]
  /** The node's state after the step, if it is known. */
  state?: Json
}

/** The size of a cluster, and the names of its nodes. */
interface NodeNames {
  readonly plan: { readonly nodes: number }
  nameOf(node: number): string
}

/** Formats a virtual time or duration. */
export function formatMs(ms: number): string {
  return `${formatCount(Math.floor(ms))} ms`
}

/** Describes a fault that has begun, such as `node 1 is paused for 200 ms`. */
export function describeFault(fault: PlannedFault, names: NodeNames): string {
  const { rate, amountMs, effects, lagMs } = fault
  const node = names.nameOf(fault.node)
  const messages = `${rate === 1 ? 'all' : `${100 * rate}% of the`} messages${describeLinks(fault, names)}`
  const silence = fault.isSilent ? ' without closing its connections' : ''
  const what = match(fault.kind)
    .with('crash', () => `${node} crashes${effects > 0 && lagMs === 0 ? ' in the middle of a handler' : ''}${silence}, and is down`)
    .with('stop', () => `${node} is stopped with SIGTERM, and after its exit is down`)
    .with('pause', () => `${node} ${effects > 0 && lagMs === 0 ? 'finishes its handler, and ' : ''}is paused`)
    .with('skew', () => `the clock of ${node} is ${formatMs(Math.abs(amountMs))} ${amountMs < 0 ? 'behind' : 'ahead'}`)
    .with('partition', () => `a partition blocks ${messages.replace('all', 'new')}`)
    .with('drop', () => `${messages} are dropped`)
    .with('halfOpen', () => `${messages} are lost, and their connections die silently,`)
    .with('duplicate', () => `${messages} are duplicated`)
    .with('delay', () => `${messages} are up to ${formatMs(amountMs)} late`)
    .exhaustive()
  return Number.isFinite(fault.durationMs) ? `${what} for ${formatMs(fault.durationMs)}` : `${what} from then on`
}

function describeLinks(fault: PlannedFault, names: NodeNames): string {
  const { nodes } = names.plan
  if (fault.links === 'all') return ''
  const [near, far] = ['near', 'far'].map((side) => {
    const members = [...new Array(nodes).keys()].filter((node) => sideOf(fault, node, nodes) === side)
    const text = members.map((node) => names.nameOf(node)).join(', ')
    return members.length > 1 && text.startsWith('node ') ? `nodes ${members.join(', ')}` : text
  })
  return { both: ` between ${near} and ${far}`, out: ` from ${near} to ${far}`, in: ` from ${far} to ${near}` }[fault.direction]
}
