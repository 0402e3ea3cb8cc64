/** A quorum store whose nodes exchange messages. They travel on timers, or when `replicate` pumps them. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ReplicaSetSpec } from '../contract.ts'

type Version = { readonly value: number | null; readonly time: number }

interface Network {
  readonly nodes: readonly Map<string, Version>[]
  readonly cut: Set<string>
  readonly messages: Set<{ readonly link: string; readonly deliver: () => void }>
}

interface MessagingOptions {
  readonly isPumped: boolean
  readonly writesBack: boolean
  readonly quorum?: number
}

const missing: Version = { value: null, time: 0 }

function pump({ messages, cut }: Network): void {
  for (const message of messages) if (!cut.has(message.link) && messages.delete(message)) message.deliver()
}

export function connectMessagingQuorum({ isPumped, writesBack, quorum = 2 }: MessagingOptions): ReplicaSetSpec<Network> {
  const schedulePump = (network: Network): void => {
    if (!isPumped) setTimeout(pump, 10, network)
  }
  /** Offers a version to all nodes, and returns the newest one in the first quorum of replies. */
  const exchange = async (network: Network, from: number, key: string, offered: Version): Promise<Version> => {
    await sleep(25)
    return new Promise((resolve) => {
      const replies: Version[] = []
      for (const [to, data] of network.nodes.entries()) {
        const deliver = (): void => {
          if (offered.time > (data.get(key) ?? missing).time) data.set(key, offered)
          if (replies.push(data.get(key) ?? missing) === quorum) resolve(replies.reduce((a, b) => (a.time > b.time ? a : b)))
        }
        network.messages.add({ link: [from, to].sort().join(), deliver })
      }
      schedulePump(network)
    })
  }
  return {
    model: 'dynamo',
    guarantee: 'linearizable',
    start: (nodes) => ({ nodes: Array.from({ length: nodes }, () => new Map()), cut: new Set(), messages: new Set() }),
    write: async (network, node, key, value) => {
      const { time } = await exchange(network, node, key, missing)
      await exchange(network, node, key, { value, time: Math.floor(time) + 1 + value / 100 })
    },
    read: async (network, node, key) => {
      const newest = await exchange(network, node, key, missing)
      if (writesBack) await exchange(network, node, key, newest)
      return newest.value
    },
    cut: (network, a, b) => network.cut.add(`${a},${b}`),
    heal: (network, a, b) => {
      network.cut.delete(`${a},${b}`)
      schedulePump(network)
    },
    ...(isPumped && { replicate: pump }),
    restart: null,
  }
}
