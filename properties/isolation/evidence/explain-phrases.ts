/** Builds the phrases that describe individual steps in an explanation. */
import { isOmission } from '../table/scans.ts'
import { initialVersion, readListStep, type TransactionTable, transactionOfStep } from '../table/transaction-table.ts'
import { type ExplanationContext, writeText } from './explain-orders.ts'
import { isAppend, isRead } from './explain-steps.ts'
import { keyText, resultText, scanPhrase, versionText } from './explain-words.ts'

export class StepPhrases {
  readonly #context: ExplanationContext
  readonly #steps: readonly number[]

  constructor(context: ExplanationContext, steps: readonly number[]) {
    this.#context = context
    this.#steps = steps
  }

  get #table(): TransactionTable {
    return this.#context.facts.table
  }

  label(step: number): string {
    return this.#context.labels.name(transactionOfStep(this.#table, step))
  }

  key(step: number): string {
    return keyText(this.#table, this.#table.key[step] as number)
  }

  value(step: number): string {
    return versionText(this.#table, this.#table.version[step] as number)
  }

  isRead(step: number): boolean {
    return step !== -1 && isRead(this.#table, step)
  }

  isList(step: number): boolean {
    return this.#table.kind[step] === readListStep
  }

  verb(step: number): string {
    return isAppend(this.#table, step) ? 'appended' : 'wrote'
  }

  /** Returns a phrase such as `T1's write of 4`. */
  write(step: number): string {
    return writeText(this.#context, step)
  }

  /** Returns a phrase such as `appended 4 to x`. */
  wrote(step: number): string {
    return `${this.verb(step)} ${this.value(step)} to ${this.key(step)}`
  }

  /** Returns a phrase such as `T1 read x as 4`. */
  read(step: number, verb = 'read'): string {
    if (isOmission(this.#table, step)) {
      const saw = this.#table.ambiguousOmissions?.has(step) ? 'by this choice saw' : 'so saw'
      return `${this.omitted(step)}, and ${saw} it ${this.#isInitial(step) ? initially : this.#result(step)}`
    }
    const how = this.#isInitial(step) ? initially : this.as(step)
    return `${this.label(step)} ${verb} ${this.key(step)} ${how}`
  }

  /** Returns a clause such as `T1's scan for value = 7 did not return row x`. */
  omitted(step: number): string {
    return `${this.label(step)}'s ${scanPhrase(this.#table, step)} did not return row ${this.key(step)}`
  }

  /** Describes a read's result, such as `as [1 4]`. The initial version and omissions get their own wording. */
  as(step: number): string {
    if (isOmission(this.#table, step)) return `as a row that its ${scanPhrase(this.#table, step)} did not return`
    return this.#isInitial(step) ? `as it was ${initially}` : this.#result(step)
  }

  #result(step: number): string {
    const { versions, version } = this.#table
    const shown = new Set(this.#steps.map((each) => (this.isRead(each) ? -1 : (version[each] as number))))
    return `as ${resultText(this.#table, step, (element) => shown.has(element) || versions.writer[element] === -1)}`
  }

  #isInitial(step: number): boolean {
    return !this.isList(step) && this.#table.version[step] === initialVersion
  }

  /** Describes a read or write as a full clause. */
  step(step: number): string {
    return this.isRead(step) ? this.read(step) : `${this.label(step)} ${this.wrote(step)}`
  }

  /** Returns a suffix such as `, with 4` that points out the relevant element of a list read. Empty for a register. */
  listed(read: number, write: number): string {
    return this.isList(read) ? `, with ${this.value(write)}` : ''
  }

  /** Returns a clause stating that the read observed the write. */
  observed(read: number, write: number): string {
    return this.isList(read)
      ? `${this.label(read)} observed ${this.write(write)} to ${this.key(read)}`
      : `${this.read(read)}, which ${this.label(write)} wrote`
  }

  ownWrite(read: number, write: number): string {
    return this.isList(read)
      ? `${this.label(write)} ${this.wrote(write)}, and then read it ${this.as(read)}, which should end with its own appends.`
      : `${this.label(write)} ${this.wrote(write)}, and then read it ${this.as(read)}.`
  }

  /** Returns the value or list element in a read's result that no transaction wrote. */
  unwritten(read: number): string {
    const { lists, versions, version } = this.#table
    if (!this.isList(read)) return this.value(read)
    const element = lists.elements(version[read] as number).find((each) => versions.writer[each] === -1)
    return element === undefined ? 'it' : versionText(this.#table, element)
  }

  /** Returns a phrase such as `4 occurs 2 times`, for the appended element or, if `append` is -1, the first duplicate. */
  repeated(read: number, append: number): string {
    const { lists, version } = this.#table
    const elements = lists.elements(version[read] as number)
    const element = append === -1 ? elements.find((each, i) => elements.indexOf(each) < i) : (version[append] as number)
    if (element === undefined) return 'an element occurs more than once'
    return `${versionText(this.#table, element)} occurs ${elements.filter((each) => each === element).length} times`
  }
}

const initially = 'before anything was written to it'
