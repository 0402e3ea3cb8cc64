/**
 * Labels the transactions of an explanation T1, T2 and so on, in order of first mention. If the history has processes with such names, each
 * name is reserved for the transactions of its process.
 */
import { getOrMake } from '../../../core/get-or-make.ts'
import { processName } from '../../operation-text.ts'
import { operationsOfTransaction, scanOfStep } from '../table/scans.ts'
import { aborted, isRecorded, type TableScan, type TransactionTable, unknownOutcome } from '../table/transaction-table.ts'
import { scanText, stepText, withGaps } from './explain-words.ts'

/** The most steps of a transaction that is shown in full. */
const wholeTransactionMax = 6

export interface ShownStep {
  /** The step index, or -1 for a run of elided steps. A scan has its first marked step, or -1. */
  readonly step: number
  /** The step as it is printed, such as `append x 4`. */
  readonly text: string
}

/**
 * Tracks the transactions that an explanation mentions and the steps that it depends on.
 * @hidden
 */
export class TransactionLabels {
  readonly table: TransactionTable
  readonly #names = new Map<number, string>()
  readonly #steps = new Set<number>()
  #reserved: ReadonlySet<number | string> | undefined
  #nextNumber = 1

  constructor(table: TransactionTable, transactions: readonly number[] = []) {
    this.table = table
    for (const transaction of transactions) this.name(transaction)
  }

  /** Returns a transaction's label, such as `T1`, assigning the next one on first use. */
  name(transaction: number): string {
    return getOrMake(this.#names, transaction, () => this.#createLabel(transaction))
  }

  #createLabel(transaction: number): string {
    const { session, sessions } = this.table
    const own = session[transaction] as number
    const process = String(sessions[own])
    if (/^T\d{1,9}$/.test(process))
      return session.indexOf(own) === session.lastIndexOf(own) ? process : `${process}_${ordinal(this.table, transaction)}`
    this.#reserved ??= new Set(sessions)
    while (this.#reserved.has(`T${this.#nextNumber}`)) this.#nextNumber++
    return `T${this.#nextNumber++}`
  }

  has(transaction: number): boolean {
    return this.#names.has(transaction)
  }

  get transactions(): number[] {
    return [...this.#names.keys()]
  }

  /** Marks steps as relevant to the proof, so that they are never elided. Ignores -1. */
  show(...steps: readonly number[]): void {
    for (const step of steps) if (step !== -1) this.#steps.add(step)
  }

  /** Returns one legend line per transaction, such as `T1 = process 3, events 4 and 9: append x 4, read y [1 2]`. */
  lets(): string[] {
    return this.transactions.map((transaction) => {
      const steps = this.steps(transaction).map(({ text }) => text)
      return `${this.name(transaction)} = ${transactionText(this.table, transaction)}: ${steps.length === 0 ? 'nothing' : steps.join(', ')}`
    })
  }

  /** Returns a transaction's steps for display. In a long transaction, unmarked steps are elided. */
  steps(transaction: number): ShownStep[] {
    const operations = operationsOfTransaction(this.table, transaction)
    const isShort = operations.length <= wholeTransactionMax
    return withGaps<number | TableScan, ShownStep>(operations, {
      isShown: (i) => isShort || this.#steps.has(this.#stepOf(operations[i] as number | TableScan)),
      show: (operation) => ({
        step: this.#stepOf(operation),
        text:
          typeof operation === 'number'
            ? stepText(this.table, operation, (version) => this.#isRelevant(version))
            : scanText(this.table, operation, (step) => this.#steps.has(step)),
      }),
      gap: { step: -1, text: '…' },
    })
  }

  /** Returns the step under which `steps` lists a marked step: itself, or the one that stands for its scan. */
  listedAs(step: number): number {
    return this.#stepOf(scanOfStep(this.table, step) ?? step)
  }

  #stepOf(operation: number | TableScan): number {
    return typeof operation === 'number'
      ? operation
      : ([...this.#steps].find((step) => step >= operation.from && step < operation.to) ?? -1)
  }

  #isRelevant(version: number): boolean {
    return this.#steps.has(this.table.versions.writer[version] as number)
  }
}

/**
 * Describes a transaction's location in the history by process and event indices or, without events, by its 1-based number in its session.
 */
export function transactionText(table: TransactionTable, transaction: number): string {
  if (!isRecorded(table, transaction)) return 'not recorded'
  const session = table.session[transaction] as number
  const process = session === -1 ? null : processName(table.sessions[session] as number | string)
  const began = table.began[transaction] as number
  const ended = table.ended[transaction] as number
  const outcome = outcomeSuffix(table.status[transaction] as number)
  if (began === -1 && ended === -1)
    return process === null
      ? `transaction ${transaction + 1}${outcome}`
      : `transaction ${ordinal(table, transaction)} of ${process}${outcome}`
  const events = ended === -1 ? `from event ${began}` : began === -1 ? `until event ${ended}` : `events ${began} and ${ended}`
  return `${process === null ? events : `${process}, ${events}`}${outcome}`
}

function outcomeSuffix(status: number): string {
  return status === aborted ? ', aborted' : status === unknownOutcome ? ', outcome unknown' : ''
}

function ordinal({ session }: TransactionTable, transaction: number): number {
  let before = 1
  for (let t = 0; t < transaction; t++) if (session[t] === session[transaction]) before++
  return before
}
