/**
 * Crash-recovery failures (Cachin, Guerraoui & Rodrigues, Introduction to Reliable and Secure Distributed Programming, 2nd ed. 2011,
 * section 2.2.4). The model needs a cell named `crashes` with the crash budget, which keeps the state space finite.
 *
 * These actions do not touch the network. The model's `receive` decides whether messages to a crashed node wait or are lost.
 *
 * @example
 * crash: on.action(crash({ server: c.servers }, (server: Server) => { server.cache = [] })),
 * restart: on.action(restart({ server: c.servers })),
 */
import { type FamilyView, type Id, ids } from '../../checker/index.ts'

export interface CrashableNode {
  isUp: boolean
}

/** The name of the slot that holds the nodes, and their number, such as `{ server: 3 }`. */
type Nodes<Name extends string> = { readonly [_ in Name]: number }
type View<Name extends string> = { readonly [_ in Name]: FamilyView<CrashableNode> }
type Draft<N, Name extends string> = { readonly [_ in Name]: { [index: number]: N } }

/** Returns the crash action, enabled iff the node is up and crashes remain. `forget` clears its volatile state. */
export function crash<N extends CrashableNode, Name extends string>(
  nodes: Nodes<Name>,
  forget: (node: N) => void = () => {},
): {
  readonly each: readonly Id[]
  readonly when: (s: View<Name> & { readonly crashes: number }, i: Id) => boolean
  readonly then: (s: Draft<NoInfer<N>, Name> & { crashes: number }, i: Id) => void
} {
  const [name, count] = soleEntry(nodes)
  return {
    each: ids(count),
    when: (s, i) => s.crashes > 0 && (s as View<Name>)[name][i].isUp,
    then: (s, i) => {
      s.crashes -= 1
      const node = (s as Draft<N, Name>)[name][i] as N
      node.isUp = false
      forget(node)
    },
  }
}

/** Returns the weakly fair restart action, enabled iff the node is down. `recover` runs on the restarted node. */
export function restart<N extends CrashableNode, Name extends string>(
  nodes: Nodes<Name>,
  recover: (node: N) => void = () => {},
): {
  readonly each: readonly Id[]
  readonly fair: 'weak'
  readonly when: (s: View<Name>, i: Id) => boolean
  readonly then: (s: Draft<NoInfer<N>, Name>, i: Id) => void
} {
  const [name, count] = soleEntry(nodes)
  return {
    each: ids(count),
    fair: 'weak',
    when: (s, i) => !s[name][i].isUp,
    then: (s, i) => {
      const node = s[name][i] as N
      node.isUp = true
      recover(node)
    },
  }
}

function soleEntry<Name extends string>(nodes: Nodes<Name>): readonly [Name, number] {
  return Object.entries(nodes)[0] as [Name, number]
}
