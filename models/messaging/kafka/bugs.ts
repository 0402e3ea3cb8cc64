/** Known Kafka bugs that lose records or let logs diverge, and the instances that reproduce them. */
import type { Bug, Instance } from '../../../checker/index.ts'
import { instancesOf, violating } from '../../parts/bugs.ts'

export type KafkaBug = 'truncates-to-high-watermark' | 'joins-at-a-late-watermark' | 'last-replica-loses-its-cache' | 'unknown-epoch'

export const bugs: Readonly<Record<KafkaBug, Bug>> = {
  ...violating('durable', {
    'truncates-to-high-watermark': {
      about: 'A restarting follower truncates its log to its high watermark',
      source: 'KIP-101, scenario 1',
      constants: { brokers: 2, minIsr: 1 },
    },
    'joins-at-a-late-watermark': {
      about: "A replica joins the in-sync set on reaching a new leader's high watermark, which lags behind the committed offset",
      source: 'KAFKA-7128',
      constants: { minIsr: 1 },
    },
    'last-replica-loses-its-cache': {
      about: 'The last in-sync replica restarts without its unflushed records, and becomes the leader again',
      source: 'KIP-966, Eligible Leader Replicas',
      constants: { brokers: 2, minIsr: 1, crashes: 1 },
    },
  }),
  'unknown-epoch': {
    about: 'A leader that is queried for the end of an epoch that it lacks returns the start of its next epoch, or nothing',
    source: 'KIP-279: logs that diverge after two quick failovers; the code of Kafka 1.1',
    violates: 'agreement',
    constants: { brokers: 2, minIsr: 1, records: 3, crashes: 2 },
  },
}

export const instances: readonly Instance[] = instancesOf({ distinct: 14_791, generated: 48_898, depth: 17 }, bugs, {
  'truncates-to-high-watermark': { found: 9, distinct: 694, generated: 1_398, depth: 12 },
  'joins-at-a-late-watermark': { found: 11, distinct: 14_045, generated: 46_879, depth: 17 },
  'unknown-epoch': { found: 11, distinct: 6_515, generated: 14_946, depth: 16 },
  'last-replica-loses-its-cache': { found: 6, distinct: 124, generated: 235, depth: 9 },
})
