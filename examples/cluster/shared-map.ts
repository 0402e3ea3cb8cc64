import type { ClusterNodeContext } from 'counterpoint/cluster'
import * as Y from 'yjs'

type Message = { stateVector: Uint8Array } | { update: Uint8Array }

/** Starts a peer with a Yjs map. Each second, it asks the other peers for the updates that it lacks. */
export function startPeer({ peers, send, onMessage, disk }: ClusterNodeContext, { savesAtOnce = false } = {}): Y.Map<number> {
  const doc = new Y.Doc()
  // Yjs has saved the real source of random numbers when it was imported. This one is seeded, so that runs repeat.
  doc.clientID = Math.floor(Math.random() * 2 ** 32)
  if (disk.has('doc')) Y.applyUpdate(doc, disk.get('doc'))

  const save = () => disk.set('doc', Y.encodeStateAsUpdate(doc))
  doc.on('update', () => (savesAtOnce ? save() : setTimeout(save, 100)))

  onMessage((message: Message, from) => {
    if ('update' in message) Y.applyUpdate(doc, message.update)
    else send(from, { update: Y.encodeStateAsUpdate(doc, message.stateVector) })
  })
  setInterval(() => {
    for (const peer of peers) send(peer, { stateVector: Y.encodeStateVector(doc) })
  }, 1000)
  return doc.getMap<number>()
}
