/**
 * The history of a set or log, seen as updates and reads of single elements. An element is present or absent, so a read that lists a
 * collection reads all of its elements at once. Each copy of a value in a log is an element of its own.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { groupsOf } from '../../core/groups.ts'
import { isList, keyOf, type Value } from '../../core/value.ts'
import type { Operation, Spec } from '../spec.ts'
import { log } from '../specs/log.ts'
import { growOnlySet, set } from '../specs/set.ts'
import { initialStateOf, keyName, type LevelOptions, type Problem } from './problem.ts'
import { linkSession, precedesInSession, sortByEnd } from './session-order.ts'

export interface Element {
  readonly value: Value
  /** The number of copies of the value that a collection needs in order to contain this element. It is 1 in a set. */
  readonly copies: number
  readonly isInitial: boolean
  /** The updates that may have added the element, in invocation order. */
  readonly additions: readonly Update[]
  readonly removals: readonly Update[]
  /** The read that `markListed` last found to list the element. This is much faster than a set for each read. */
  listedBy: Read | undefined
}

/** A step, or a barrier of `linkSession` in the form of its parents. */
export type Predecessor<T = Read | Update> = T | Predecessor<T>[]

interface Step {
  readonly operation: Operation
  /** The latest earlier reads of the session. */
  previousReads: Predecessor<Read>
  /** The latest earlier updates of the session that were acknowledged. */
  previousUpdates: Predecessor<Update>
}

const noSteps: never[] = []

export interface Update extends Step {
  /** The element that the update adds or removes. */
  element: Element
  /** The operation whose return first showed that the update had taken effect: the update itself, or a read. */
  confirmation: Operation
}

export interface Read extends Step {
  /** The elements that the read found, in its order. */
  readonly listed: Element[]
  /** The elements whose presence or absence the read shows. */
  scope: readonly Element[]
  /** The updates that the read certainly observed, except those that an earlier read of its session did. */
  readonly sources: Update[]
  /** The first repetition of a value that no update explains, as from a retried append. It is not among `listed`. */
  surplus?: Element
}

/** The order in which the copies of a value are assumed to reach a log: that in which their appends began, or ended. */
type CopyOrder = 'call' | 'end'

/** The accesses to one value of one collection. */
interface ValueHistory {
  readonly value: Value
  initialCopies: number
  /** The number of copies counted so far in the current read. */
  listedCopies: number
  /** The number of copies that the current read can have found. It is computed at the second copy. */
  possibleCopies: number
  readonly additions: Update[]
  readonly removals: Update[]
  readonly elements: Element[]
}

interface Collection {
  readonly values: Map<string, ValueHistory>
  readonly elements: Element[]
}

/** Whether the specification is a built-in set or log. A custom one may give `add` any meaning. */
export function isSetOrLog({ operations }: Spec): boolean {
  return [growOnlySet, set, log].some((spec) => spec.operations === operations)
}

export function isRead(step: Read | Update): step is Read {
  return 'listed' in step
}

export function markListed(read: Read): void {
  for (const element of read.listed) element.listedBy = read
}

/** The elements, updates and reads of a history, with the order of updates that write-order.ts defines for registers. */
export class ElementHistory {
  readonly problem: Problem
  readonly isLog: boolean
  readonly usesTimes: boolean
  /** The reads and updates. Unless there is a `cycle`, each comes after all that certainly precede it causally. */
  readonly steps: (Read | Update)[] = []
  readonly reads: Map<Operation, Read> = new Map()
  /** Steps that each causally follow the next one, while the last follows the first. */
  cycle: readonly (Read | Update)[] | undefined
  /** A read whose result for an element neither an update nor the initial state explains. */
  impossible: { readonly read: Read; readonly element: Element; readonly isPresent: boolean } | undefined
  /** Whether the result of some read for some element has several explanations. */
  isAmbiguous = false
  readonly #hasLists: boolean
  readonly #collections = new Map<string, Collection>()
  readonly #olderUpdates = new Map<Update, ReadonlySet<Update>>()

  /**
   * @param copyOrder assigns each copy in a log to one append. Without it, any append of the value may have added any copy
   * @param isCausal whether to find sources and causal order, which is most of the work. Otherwise `steps` stays empty
   */
  constructor(problem: Problem, { versions }: LevelOptions, copyOrder?: CopyOrder, isCausal = true) {
    this.problem = problem
    this.isLog = problem.spec.operations === log.operations
    this.#hasLists = this.isLog || problem.operations.some(({ f }) => f === 'read')
    this.usesTimes = versions !== 'sequential'
    const valuesByRead = new Map<Read, readonly ValueHistory[]>()
    const steps = this.#listSteps(valuesByRead)
    for (const collection of this.#collections.values()) {
      for (const history of collection.values.values()) {
        if (this.isLog) createCopies(history, copyOrder)
        for (const element of history.elements) collection.elements.push(element)
      }
    }
    for (const [read, values] of valuesByRead) this.#listElements(read, values)
    if (!isCausal) return
    const observed = new Map<Operation['process'], Map<Update, Read>>()
    for (const read of this.reads.values()) {
      const known = getOrMake(observed, read.operation.process, () => new Map<Update, Read>())
      this.#findSources(read, known)
    }
    for (const session of groupsOf(steps, ({ operation }) => operation.process).values()) linkSteps(session)
    this.#sort(steps)
  }

  /** Names the independent part of the state that an operation accesses: its key, or its element if no read lists a collection. */
  partOf(operation: Operation): string {
    return this.#hasLists ? keyName(operation) : keyOf([keyName(operation), operation.input])
  }

  /** Returns the updates that may have given the read its result for an element. */
  listOrigins(read: Read, element: Element, isPresent: boolean): Update[] {
    const updates = isPresent ? element.additions : element.removals
    this.problem.budget.spend(updates.length + 1)
    return updates.filter((update) => this.#mayPrecede(update, read))
  }

  /** Whether `a` is older than `b`, which updates the same value. */
  isOlder(a: Update, b: Update): boolean {
    if (a === b) return false
    if (this.usesTimes) return a.confirmation.return < b.operation.call
    return getOrMake(this.#olderUpdates, b, () => this.#findCausallyOlder(b)).has(a)
  }

  #mayPrecede({ operation: update }: Update, { operation: read }: Read): boolean {
    return update.call < read.return || (!this.usesTimes && update.process !== read.process)
  }

  /**
   * Converts the history's operations to reads and updates of elements.
   * @param valuesByRead receives the values that each read listed or asked for
   */
  #listSteps(valuesByRead: Map<Read, readonly ValueHistory[]>): (Read | Update)[] {
    const { spec, operations } = this.problem
    const steps: (Read | Update)[] = []
    for (const operation of operations) {
      const { f, input, output, completion } = operation
      const collection = this.#collectionOf(operation)
      if (spec.observers.has(f)) {
        if (completion !== 'ok' || output === undefined || (this.isLog && f === 'get')) continue
        const read: Read = { operation, previousReads: noSteps, previousUpdates: noSteps, listed: [], scope: [], sources: [] }
        const values = f === 'contains' ? [input] : listValues(output)
        this.problem.budget.spend(values.length)
        valuesByRead.set(
          read,
          values.map((value) => internValue(collection, value, false)),
        )
        this.reads.set(operation, read)
        steps.push(read)
      } else if (completion !== 'fail' && !isUnchanged(operation)) {
        const { additions, removals, elements } = internValue(collection, input, false)
        const update: Update = {
          operation,
          previousReads: noSteps,
          previousUpdates: noSteps,
          element: elements[0] as Element,
          confirmation: operation,
        }
        ;(f === 'remove' ? removals : additions).push(update)
        steps.push(update)
      }
    }
    return steps
  }

  #collectionOf(operation: Operation): Collection {
    return getOrMake(this.#collections, keyName(operation), () => {
      const collection: Collection = { values: new Map(), elements: [] }
      for (const value of listValues(initialStateOf(this.problem, operation))) internValue(collection, value, true).initialCopies++
      return collection
    })
  }

  /** Sets the scope of a read, and lists the elements that it found. */
  #listElements(read: Read, values: readonly ValueHistory[]): void {
    const { operation, listed } = read
    read.scope = operation.f === 'contains' ? (values[0] as ValueHistory).elements : this.#collectionOf(operation).elements
    if (operation.output === false) return
    for (const history of values) history.listedCopies = 0
    for (const history of values) {
      const count = history.listedCopies++
      const { elements, additions, initialCopies } = history
      if (count === 1)
        history.possibleCopies = this.isLog ? initialCopies + additions.filter((one) => this.#mayPrecede(one, read)).length : 1
      if (count === 0 || count < history.possibleCopies) listed.push(elements[count] as Element)
      else read.surplus ??= { ...(elements[0] as Element), copies: count + 1, additions }
    }
  }

  /**
   * Works out which updates can explain the presence or absence of each element in a read. An update that is the only explanation joins
   * `read.sources`, unless the session had already observed it.
   * @param known for each update that the session has observed, the first read that did
   */
  #findSources(read: Read, known: Map<Update, Read>): void {
    markListed(read)
    for (const element of read.scope) {
      const isPresent = element.listedBy === read
      if (!isPresent && !element.isInitial && element.removals.length === 0) continue
      const origins = this.listOrigins(read, element, isPresent)
      const count = origins.length + Number(element.isInitial === isPresent)
      if (count === 0) this.impossible ??= { read, element, isPresent }
      if (count > 1) this.isAmbiguous = true
      const [source] = origins
      if (count !== 1 || source === undefined) continue
      if (read.operation.return < source.confirmation.return) source.confirmation = read.operation
      const first = getOrMake(known, source, () => read)
      if (!precedesInSession(first.operation, read.operation)) read.sources.push(source)
    }
  }

  /** Fills `steps` by a depth-first search of the causal order. */
  #sort(steps: readonly (Read | Update)[]): void {
    const done = new Set<Predecessor>([noSteps])
    for (const root of steps) {
      const path = done.has(root) ? [] : [{ step: root as Predecessor, parents: listParents(root) }]
      const open = new Set<Predecessor>([root])
      for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
        const parent = top.parents.pop()
        if (parent === undefined) {
          done.add(top.step)
          if (isStep(top.step)) this.steps.push(top.step)
          path.pop()
        } else if (!done.has(parent) && open.has(parent)) {
          this.cycle = path
            .slice(path.findIndex(({ step }) => step === parent))
            .map(({ step }) => step)
            .filter(isStep)
          return
        } else if (!done.has(parent)) {
          open.add(parent)
          path.push({ step: parent, parents: listParents(parent) })
        }
      }
    }
  }

  #findCausallyOlder(update: Update): ReadonlySet<Update> {
    const isOfValue = ({ element }: Update): boolean => element.additions === update.element.additions
    const ancestors = new Set(listParents(update))
    const older = new Set<Update>()
    for (const step of ancestors) {
      const parents =
        this.problem.isPerKey && isStep(step) && isRead(step)
          ? [step.previousReads, step.previousUpdates, ...step.sources.filter(isOfValue)]
          : listParents(step)
      this.problem.budget.spend(parents.length + 1)
      for (const parent of parents) ancestors.add(parent)
      if (isStep(step) && !isRead(step) && isOfValue(step)) older.add(step)
    }
    return older
  }
}

function linkSteps(session: readonly (Read | Update)[]): void {
  const join = <T>(parents: readonly Predecessor<T>[]): Predecessor<T> => [...parents]
  const updates = session.filter((step): step is Update => !isRead(step))
  linkSession(session, session.filter(isRead), join<Read>, (step, previous) => {
    step.previousReads = previous
  })
  linkSession(session, updates, join<Update>, (step, previous) => {
    step.previousUpdates = previous
  })
}

function isStep(node: Predecessor): node is Read | Update {
  return !Array.isArray(node)
}

function listParents(node: Predecessor): Predecessor[] {
  return isStep(node) ? [node.previousReads, node.previousUpdates, ...(isRead(node) ? node.sources : [])] : [...node]
}

/** Whether an update of a set reported that it changed nothing. */
function isUnchanged({ f, output }: Operation): boolean {
  return output === false && (f === 'insert' || f === 'remove')
}

function listValues(collection: Value | undefined): readonly Value[] {
  return isList(collection) ? collection : []
}

function internValue({ values }: Collection, value: Value, isInitial: boolean): ValueHistory {
  return getOrMake(values, keyOf(value), () => {
    const additions: Update[] = []
    const removals: Update[] = []
    return {
      value,
      initialCopies: 0,
      listedCopies: 0,
      possibleCopies: 0,
      additions,
      removals,
      elements: [{ value, copies: 1, isInitial, additions, removals, listedBy: undefined }],
    }
  })
}

/** Gives a value of a log one element for each copy. The n-th append of it that a session finishes guarantees only the n-th copy. */
function createCopies({ value, initialCopies, additions, elements }: ValueHistory, order: CopyOrder | undefined): void {
  const appends = order === 'call' ? additions : sortByEnd(additions)
  for (let i = 0; i < initialCopies + additions.length; i++) {
    const appended = i - initialCopies
    const own = appended < 0 ? [] : order ? appends.slice(appended, appended + 1) : additions
    elements[i] = { value, copies: i + 1, isInitial: appended < 0, additions: own, removals: [], listedBy: undefined }
  }
  const counts = new Map<Operation['process'], number>()
  for (const [i, append] of appends.entries()) {
    const { process, completion } = append.operation
    const earlier = counts.get(process) ?? 0
    if (completion === 'ok') counts.set(process, earlier + 1)
    append.element = elements[initialCopies + (order ? i : earlier)] as Element
  }
}
