/** Anti-entropy: after each change, a replica sends its state to its peers in the background. Partitions only delay this. */
import type { FamilyDraft, FamilyView, Id, NetworkDraft, NetworkView } from '../../checker/index.ts'
import { links } from '../parts/links.ts'

export interface Gossiper {
  /** The peers that have not been sent the current state. */
  untold: readonly Id[]
}

interface View {
  readonly replica: FamilyView<Gossiper>
  readonly net: NetworkView<unknown>
}

interface Gossip<R, M> {
  readonly each: readonly [Id, Id][]
  readonly fair: 'weak'
  readonly when: (s: View, link: [Id, Id]) => boolean
  readonly then: (s: { readonly replica: FamilyDraft<R>; readonly net: NetworkDraft<M> }, link: [Id, Id]) => void
}

/** Returns the action in which replica i sends `payload` of its state to j. Enabled iff j is in `untold` and reachable. */
export function gossip<R extends Gossiper, M>(replicas: number, payload: (replica: R) => M): Gossip<R, M> {
  return {
    each: links(replicas),
    fair: 'weak',
    when: (s, [i, j]) => s.replica[i].untold.includes(j) && s.net.connected(i, j),
    then: (s, [i, j]) => {
      s.replica[i].untold = s.replica[i].untold.filter((other) => other !== j)
      s.net.send(i, j, payload(s.replica[i]))
    },
  }
}

/** Returns whether no message is in flight or still to be sent. */
export function isQuiet({ replica, net }: View): boolean {
  return net.size === 0 && replica.every(({ untold }) => untold.length === 0)
}
