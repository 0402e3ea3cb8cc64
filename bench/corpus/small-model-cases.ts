/** The cases of mistakes in small models, which a default check must report: edits of those of `init --from`, and publicly reported bugs. */
import { readFileSync } from 'node:fs'
import once from 'lodash/once.js'
import type { CheckResult } from '../../checker/index.ts'
import { measurePackagedCheck } from '../packaged-check.ts'
import { type CorpusCase, unvaried } from './case.ts'

type PlantedBug = readonly [name: string, correct: string, wrong: string]

const mistakes: Readonly<Record<string, readonly PlantedBug[]>> = {
  raft: [
    ['counts a vote of an earlier term', 'if (m.term < server.term) return', "if (m.term < server.term && m.kind !== 'vote') return"],
    ['commits up to the end of its own log', 'Math.min(m.commitIndex, matchIndex)', 'Math.min(m.commitIndex, server.log.length)'],
  ],
  dynamo: [
    ['counts the reply of one replica twice', "request?.is === 'get' && !request.replied.includes(replica)", "request?.is === 'get'"],
  ],
  transactions: [
    ['checks only the latest lock', 'other !== t && locks.some(', 'other !== t && locks.slice(-1).some('],
    ['validates only its first write', '(version) => writes.some(', '(version) => writes.slice(0, 1).some('],
  ],
  replication: [
    ['accepts the writes of an old primary', "if (role === 'stopped' || message.epoch !== epoch) return", "if (role === 'stopped') return"],
    ['truncates a log by its length', 'log.filter((value, k) => value === primary.log[k])', 'log.slice(0, primary.log.length)'],
  ],
  chubby: [
    ['revives an ended session', 'if (s.sessions[from] === null) return', "if (s.sessions[from] === null && kind !== 'keepAlive') return"],
    ['reuses a sequencer', '{ ...s.lock, holder: null, delay', '{ ...s.lock, generation: s.lock.generation - 1, holder: null, delay'],
  ],
}

async function checkSource(source: string, flags: readonly string[] = []): Promise<CheckResult> {
  const { result } = await measurePackagedCheck({ source, flags })
  if (result === null) throw new Error('the command line has rejected the model')
  return result
}

async function requirePass(source: string): Promise<void> {
  const { verdict, warnings, summary } = await checkSource(source)
  if (verdict !== 'holds' || warnings.length > 0) throw new Error(summary)
}

/** The bug of each model in subjects/designs. */
const designBugs = {
  lock: 'blind-release',
  pool: 'reuse-after-timeout',
  shadow: 'no-fsync',
  votes: 'count-duplicates',
  wakeup: 'forget-wakeup',
  'cache-generation': 'no-generation',
  'gc-grace': 'no-grace',
  'index-lock': 'blocking-lock',
  'late-finalizer': 'reserve-first',
  'orphaned-job': 'mark-first',
  'outbox-gap': 'position-only',
  'stale-slot': 'limit-retries',
  'token-fork': 'blind-revoke',
  'blob-dedup': 'silent-dedup',
  'claim-token': 'owner-by-name',
  'half-open': 'no-probe-timeout',
  'job-wakeup': 'other-mutex',
  'nested-pool': 'second-connection',
  'offset-watermark': 'store-own-offset',
  'outbox-replay': 'key-stays-local',
  'read-index': 'no-quorum-check',
  'record-merge': 'blind-write',
  'stale-gossip': 'trust-old-ping',
  'stats-cache': 'keep-flight',
  'tombstone-gc': 'purge-by-age',
}

export const designCases: readonly CorpusCase[] = Object.entries(designBugs).map(([name, bug]) => {
  const readSource = (): string => readFileSync(new URL(`subjects/designs/${name}.mjs`, import.meta.url), 'utf8')
  const findBug = async (): Promise<number | null> => {
    const { verdict, generated } = await checkSource(readSource(), ['--bug', bug])
    return verdict === 'violated' ? generated : null
  }
  const passFix = (): Promise<void> => requirePass(readSource())
  return { subject: `design ${name}: ${bug}`, entryPoint: 'check', variation: unvaried, isQuick: false, findBug, passFix }
})

export const editedModelCases: readonly CorpusCase[] = Object.entries(mistakes).flatMap(([protocol, list]) => {
  const readSource = (): string => readFileSync(new URL(`../../examples/protocols/${protocol}-model.ts`, import.meta.url), 'utf8')
  const passFix = once(() => requirePass(readSource()))
  return list.map(([name, correct, wrong]): CorpusCase => {
    const findBug = async (): Promise<number | null> => {
      if (!readSource().includes(correct)) throw new Error(`the model no longer contains ${correct}`)
      const { verdict, gaps, generated } = await checkSource(readSource().replace(correct, wrong))
      return verdict === 'violated' || gaps.some(({ name }) => /^(other-design|outside-boundary):/.test(name)) ? generated : null
    }
    return { subject: `edited ${protocol}: ${name}`, entryPoint: 'check', variation: unvaried, isQuick: false, findBug, passFix }
  })
})
