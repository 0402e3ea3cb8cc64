/** Builds a large report from real runs: a Raft walk, a register history, and transactions from a read-committed store. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { verdictReport, verifyFile, verifyTransactionsFile, writeHistory } from '../api/histories.ts'
import { type ReportDocument, replay, traceReport } from '../api/traces.ts'
import { program, type State, simulation, type TraceStep } from '../checker/index.ts'
import { seeded } from '../core/random.ts'
import { raft } from '../models/index.ts'
import { noProperty, pathDocument } from '../traces/document/path-document.ts'
import { runChild } from './child.ts'
import { historyEvents, historyWorkloads } from './history-workloads.ts'

export interface ReportSize {
  readonly steps: number
  readonly operations: number
  readonly transactions: number
}

export function largeReport({ steps, operations, transactions }: ReportSize): ReportDocument {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-bench-'))
  try {
    const views = [historyReport(folder, operations), transactionsReport(folder, transactions)].flatMap((report) =>
      report.views.slice(0, 1),
    )
    return walkReport(steps, views)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Takes a random walk of Raft. The bounds are large enough that some step is always enabled. */
function walkReport(length: number, views: ReportDocument['views']): ReportDocument {
  const constants = { maxTerm: 1_000_000, maxLog: 20, crashes: 10_000, drops: 10_000 }
  const instance = program(raft, { constants })
  const sim = simulation(instance)
  const random = seeded(1)
  const [first] = sim.initialStates()
  let state = first as State
  const steps: TraceStep[] = []
  while (steps.length < length) {
    const possible = sim.transitions(state).filter(({ after }) => sim.inside(after))
    const { action, args, process, after } = possible[random(possible.length)] as (typeof possible)[number]
    steps.push({ action, args, process })
    state = after
  }
  const origin = { strategy: 'random', seed: 1, ...noProperty, message: 'was chosen at random' } as const
  const trace = pathDocument(instance, origin, sim.record(first as State), steps)
  return traceReport(replay(raft, trace), { views })
}

function historyReport(folder: string, operations: number): ReportDocument {
  const workload = historyWorkloads['register, unique values']
  if (workload === undefined) throw new Error('unknown workload')
  const file = join(folder, 'history.edn')
  writeFileSync(file, writeHistory([...historyEvents(workload, { operations, processes: 10, seed: 1 })], 'jepsen-edn'))
  return verdictReport(verifyFile(file), 'counterpoint verify history.edn')
}

function transactionsReport(folder: string, transactions: number): ReportDocument {
  const file = join(folder, 'transactions.edn')
  runChild('transactions-write.ts', [file, transactions, 'read-committed'])
  return verdictReport(verifyTransactionsFile(file, {}), 'counterpoint verify transactions.edn')
}
