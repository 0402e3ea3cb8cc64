/**
 * Checks the state in which a history ends. `eventual` requires that the final reads agree (Terry et al. 1995; Vogels, Eventually
 * consistent, 2009), and that each results from all acknowledged updates and some indeterminate ones. `no-lost-writes` objects only to what
 * is missing, as Jepsen's set tests do. Registers are checked with write-order.ts, sets and logs with final-elements.ts, and other objects
 * by a search for an order of the updates. A failed search need not mean a loss, so only `eventual` applies to those.
 */

import { memoize } from '../../core/collections.ts'
import { groupsOf } from '../../core/groups.ts'
import { isList, keyOf, showValue } from '../../core/value.ts'
import type { Decision, Unknown, Violated } from '../decision.ts'
import { checkLinearizable } from '../linearizability/linearizable.ts'
import { SpecMachine } from '../linearizability/machine.ts'
import { nameActor } from '../operation-text.ts'
import type { Operation } from '../spec.ts'
import { counter, log } from '../specs/index.ts'
import { countOrigins, isAcknowledgedWrite, listOperations } from './access-graph.ts'
import { ElementHistory, isSetOrLog } from './element-history.ts'
import { findWrongElement } from './final-elements.ts'
import { type FinalObject, type FinalReads, findFinalReads, keepLastReads, queryOf } from './final-reads.ts'
import { findOrder } from './order-search.ts'
import { describeAccess, describeCall, describeObject, describePlace, formatCount } from './phrases.ts'
import { inapplicable, keyName, type LevelOptions, type Problem } from './problem.ts'
import { toRegisterProblem } from './register-access.ts'
import { checkMonotonicReads } from './session-guarantees.ts'
import { findRevisit, hasSessionOrder, listLastReturn } from './session-order.ts'
import { buildSessionThreads } from './session-threads.ts'
import { createWriteOrder, realTimeAssumption } from './write-order.ts'

const lossAlgorithm = 'acknowledged writes against final reads'
const eventualAlgorithm = 'comparison of the reads after the last change'
const markingHint = 'if replicas were still catching up, read again later, and mark those reads as final or set --quiet'

/** Checks the final reads of one object. Returns null if they pass. */
type ObjectCheck = (object: FinalObject) => Decision | null

export function checkNoLostWrites(rawProblem: Problem, options: LevelOptions = {}): Decision {
  const registers = toRegisterProblem(rawProblem, lossAlgorithm)
  const isRegister = !('verdict' in registers)
  const problem = isRegister ? registers : rawProblem
  const obstacle = isRegister ? null : explainWhyNotCollection(problem)
  if (obstacle !== null) return inapplicable(lossAlgorithm, obstacle)
  const finals = findFinalReads(problem, options.quietNs, (read) => isRegister || listsElements(read))
  const check = isRegister ? createRegisterCheck(problem, options) : createElementCheck(problem, finals, options, 'losses')
  const failure = checkFinalState(finals, lossAlgorithm, [check])
  return failure ?? { verdict: 'holds', algorithm: lossAlgorithm, witness: null, note: describeKeptWrites(problem, finals, isRegister) }
}

export function checkEventual(problem: Problem, options: LevelOptions = {}): Decision {
  if (problem.spec.observers.size === 0) return inapplicable(eventualAlgorithm, `${problem.spec.name} has no read-only operation`)
  const finals = findFinalReads(problem, options.quietNs)
  const findLostWrite = createRegisterCheck(problem, options)
  const isRegister = memoize((operations: readonly Operation[]) => !('verdict' in toRegisterProblem({ ...problem, operations }, '')))
  const checkElements = isSetOrLog(problem.spec) ? createElementCheck(problem, finals, options, 'all') : undefined
  const checkAgreement: ObjectCheck = (object) =>
    findDisagreement(problem, problem.isSettled ? withoutIndeterminate(object) : object, isRegister(object.operations), finals.isExplicit)
  const checkContents: ObjectCheck = (object) => {
    if (isRegister(object.operations)) return findUnwrittenRead(problem, object) ?? findLostWrite(object)
    // The `get` of a log shows a position, which elements do not have.
    const needsSearch = checkElements === undefined || object.decisiveReads.some(({ f }) => f === 'get')
    return checkElements?.(object) ?? (needsSearch ? searchFinalStates(problem, object, options) : null)
  }
  const checkProgress: ObjectCheck = (object) =>
    finals.isExplicit
      ? null
      : (findLaggingRead(object, checkContents) ?? findRelapse(problem, object, isRegister(object.operations), options))
  // Once the replicas have had their time, the write that one of them lacks says more than their disagreement.
  const checks = problem.isSettled ? [checkContents, checkAgreement] : [checkAgreement, checkContents, checkProgress]
  const failure = checkFinalState(finals, eventualAlgorithm, checks)
  if (failure !== null) return failure
  const count = finals.objects.reduce((sum, { reads }) => sum + reads.length, 0)
  const hasIndeterminate = problem.operations.some(({ f, completion }) => completion === 'info' && !problem.spec.observers.has(f))
  const agreement = hasIndeterminate ? 'agree, apart from any effects of indeterminate writes' : 'agree'
  const isCompared = finals.objects.some(({ reads }) => reads.length > 1)
  const note = isCompared ? `${formatCount(count, 'read')} after the last writes ${agreement}` : 'no two final reads could be compared'
  return {
    verdict: 'holds',
    algorithm: eventualAlgorithm,
    witness: null,
    note: `${note}${finals.unchecked}`,
    ...(!isCompared && { isUncompared: true }),
  }
}

/** Omits the indeterminate updates of an object, so that they excuse no difference between its reads. */
function withoutIndeterminate(object: FinalObject): FinalObject {
  return { ...object, operations: object.operations.filter(({ completion }) => completion !== 'info') }
}

/** Runs the checks on every object. Returns a violation if there is one, or else the reason why there is no verdict, or else null. */
function checkFinalState(finals: FinalReads, algorithm: string, checks: readonly ObjectCheck[]): Decision | null {
  let undecided: Decision | null = finals.doubt === null ? null : inapplicable(algorithm, finals.doubt)
  for (const object of finals.objects) {
    for (const check of checks) {
      const decision = check(object)
      if (decision?.verdict === 'violated') return { ...decision, algorithm }
      undecided ??= decision
    }
  }
  return undecided && { ...undecided, algorithm }
}

function createRegisterCheck(problem: Problem, { versions }: LevelOptions): ObjectCheck {
  const { spec } = problem
  const order = createWriteOrder(problem, versions)
  const nodesByKey = groupsOf(order.graph.nodes, ({ operation }) => keyName(operation))
  return ({ decisiveReads }) => {
    const nodes = nodesByKey.get(keyName(decisiveReads[0] as Operation)) ?? []
    const floor = order.createFloor()
    for (const write of nodes.filter(isAcknowledgedWrite)) floor.raise(write)
    const decisive = new Set(decisiveReads)
    for (const read of nodes) {
      // A value that was never written does not indicate a lost write.
      if (!decisive.has(read.operation) || countOrigins(read) === 0) continue
      const staleness = floor.findStaleness(read)
      if (staleness === undefined) continue
      const { newer, evidence, assumesRealTime } = staleness
      const result = `${describeAccess(spec, read.operation)}, ${read.candidates === 0 ? 'the initial value' : 'an overwritten value'}`
      const loss = `lost write: ${describeAccess(spec, newer.operation)}, which was acknowledged, but at the end ${result}`
      return createViolation(read.operation, listOperations([...evidence, newer, read]), assumesRealTime ? loss + realTimeAssumption : loss)
    }
    return null
  }
}

function findUnwrittenRead({ spec, initial, neverWritten }: Problem, { operations, reads }: FinalObject): Violated | null {
  if (neverWritten === 'ignored') return null
  const written = new Set([keyOf(initial)])
  for (const operation of operations) {
    const { writes } = spec.access?.(operation) ?? {}
    if (writes !== undefined) written.add(keyOf(writes))
  }
  const read = reads.find(({ output }) => !written.has(keyOf(output)))
  if (read === undefined) return null
  return createViolation(read, [read], `thin-air read: ${describeAccess(spec, read)}, which had never been written`)
}

const additions = new Set(['add', 'append'])

/** Returns why the history is not one of sets or logs that only grow and are read whole, or null if it is. */
function explainWhyNotCollection({ spec, operations }: Problem): string | null {
  const other = operations.find(({ f }) => !spec.observers.has(f) && !additions.has(f))
  if (other !== undefined) return `${other.f} is neither an addition to a set or log nor a register write, so it may remove data`
  // The value of a counter or a string does not reveal which additions it includes.
  const reads = operations.filter(({ f, completion, output }) => spec.observers.has(f) && completion === 'ok' && output !== undefined)
  return reads.length > 0 && !reads.some(listsElements) ? 'no read returned a list of elements' : null
}

/** Whether a read returned a whole collection. The `get` of a log returns one entry, which may itself be a list. */
function listsElements({ input, output }: Operation): boolean {
  return isList(output) && typeof input !== 'number'
}

function createElementCheck(problem: Problem, finals: FinalReads, options: LevelOptions, objectsTo: 'losses' | 'all'): ObjectCheck {
  const { spec } = problem
  // Earlier reads matter only for the causal order between additions and removals.
  const isCausal = options.versions === 'sequential' && problem.operations.some(({ f }) => f === 'remove')
  const finalReads = new Set(finals.objects.flatMap(({ reads }) => reads))
  const operations = problem.operations.filter((operation) => isCausal || !spec.observers.has(operation.f) || finalReads.has(operation))
  // The state of a custom specification need not be the list that its reads return.
  const history = new ElementHistory({ ...problem, operations, initial: isSetOrLog(spec) ? problem.initial : [] }, options, 'end', isCausal)
  const doubt = history.cycle ? inapplicable(eventualAlgorithm, 'causal order has a cycle, so it cannot order the updates') : null
  return ({ decisiveReads }) => findWrongElement(history, decisiveReads, objectsTo) ?? doubt
}

/** Checks the last reads of all queries together, and each other result by itself, since it may reflect other indeterminate updates. */
function searchFinalStates(problem: Problem, object: FinalObject, options: LevelOptions): Decision | null {
  const updates = object.operations.filter((operation) => !problem.spec.observers.has(operation.f) && !isRefused(operation))
  const lastReads = keepLastReads(object.decisiveReads, queryOf)
  const isCounter = problem.spec.operations === counter.operations
  // A counter reaches the same total in every order, so trying others would only multiply the search.
  const ignoresRealTime = options.versions === 'sequential' && !isCounter
  for (const reads of [lastReads, ...listOtherResults(object.decisiveReads, lastReads).map((read) => [read])]) {
    const failure =
      (isCounter ? findTotalOutOfRange(problem, updates, reads[0] as Operation) : null) ??
      findUnreachableState(problem, updates, reads, ignoresRealTime) ??
      (ignoresRealTime ? findReorderedSession(problem, updates, reads) : null)
    if (failure !== null) return failure
  }
  return null
}

/** Compares a counter's final read with the least and the greatest possible total. A search would try every subset of the indeterminate updates. */
function findTotalOutOfRange({ initial }: Problem, updates: readonly Operation[], read: Operation): Violated | null {
  const earlier = updates.filter(({ call }) => call < read.return)
  let least = Number(initial)
  let most = least
  const amountOf = (update: Operation): number => counter.addition?.effect({ ...update, output: undefined })?.adds?.['total'] ?? Number.NaN
  for (const update of earlier) {
    const amount = amountOf(update)
    if (update.completion === 'ok' || amount < 0) least += amount
    if (update.completion === 'ok' || amount > 0) most += amount
    // Other sums may be rounded, and then depend on the order of the updates.
    if (!Number.isSafeInteger(least) || !Number.isSafeInteger(most)) return null
  }
  const total = read.output
  if (typeof total !== 'number' || (least <= total && total <= most)) return null
  const allowed = least === most ? least : `between ${least} and ${most}, depending on which indeterminate updates took effect`
  const sentence = `wrong final state: ${nameActor(read)}'s ${describeCall(read)}, but the initial value and the updates add up to ${allowed}`
  const error = total - (total < least ? least : most)
  const suspect = earlier.findLast((update) => update.completion === 'ok' && Math.abs(amountOf(update)) === Math.abs(error))
  if (suspect === undefined) return createViolation(read, [...earlier, read], sentence)
  const fate = amountOf(suspect) === error ? 'applied twice' : 'lost'
  const call = describeCall({ ...suspect, output: undefined })
  return createViolation(read, [...earlier, read], `${sentence}, as if ${nameActor(suspect)}'s ${call} had been ${fate}`)
}

/** Returns one read for each result that differs from that of the same query in `lastReads`. */
function listOtherResults(reads: readonly Operation[], lastReads: readonly Operation[]): Operation[] {
  const results = new Map(lastReads.map((read) => [queryOf(read), keyOf(read.output)]))
  const others = reads.filter((read) => results.has(queryOf(read)) && keyOf(read.output) !== results.get(queryOf(read)))
  return keepLastReads(others, (read) => `${queryOf(read)} ${keyOf(read.output)}`)
}

/** Finds a client whose last read is wrong. Unless the final reads are explicit, its replica may have caught up afterwards. */
function findLaggingRead(object: FinalObject, checkContents: ObjectCheck): Decision | null {
  const decisiveReads = listOtherResults(object.reads, object.decisiveReads)
  const failure = decisiveReads.length === 0 ? null : checkContents({ ...object, decisiveReads })
  return failure?.verdict === 'violated' ? createDoubt(`possible ${failure.sentence}`) : failure
}

/** Searches for an order of the updates that explains the last reads. Results of updates are ignored, since they may be stale. */
function findUnreachableState(
  { spec, initial, budget }: Problem,
  updates: readonly Operation[],
  reads: readonly Operation[],
  ignoresRealTime: boolean,
): Decision | null {
  // The search takes only an order of intervals, so without real time, all acknowledged updates overlap until the last one returns.
  const lastReturn = updates.reduce((last, update) => (update.completion === 'ok' ? Math.max(last, update.return) : last), 0)
  const relaxed = updates.map((update) => ({
    ...update,
    output: undefined,
    return: ignoresRealTime ? Math.max(update.return, lastReturn) : update.return,
  }))
  const search = (operations: readonly Operation[]): Decision =>
    checkLinearizable(renumber(operations), spec, initial, budget, { evidence: 'any' }).decision
  const decision = search([...relaxed, ...reads])
  if (decision.verdict !== 'violated') return decision.verdict === 'holds' ? null : decision
  const last = reads.at(-1) as Operation
  if (search(relaxed).verdict !== 'holds')
    return inapplicable(eventualAlgorithm, `the updates of ${describeObject(last)} conflict, so ${spec.name} defines no final state`)
  const results = reads.length === 1 ? `${nameActor(last)}'s ${describeCall(last)}` : `the last reads of ${describeObject(last)}`
  const assumption = ignoresRealTime || spec.addition ? '' : realTimeAssumption
  const sentence = `wrong final state: no order of the updates explains ${results}, given the initial value ${showValue(initial)}`
  return createViolation(last, [...updates, ...reads], sentence + assumption)
}

/** Searches for an order of the updates that respects session order and explains the last reads. Returns null if there is one. */
function findReorderedSession(problem: Problem, updates: readonly Operation[], reads: readonly Operation[]): Decision | null {
  const { spec, initial, budget } = problem
  // Real time implies session order, and its search is much faster.
  if (!hasSessionOrder(updates) || findUnreachableState(problem, updates, reads, false) === null) return null
  const operations = [...updates, ...reads].sort((a, b) => a.call - b.call)
  const layout = buildSessionThreads(operations, (one) => (spec.observers.has(one.f) ? one : { ...one, output: undefined }))
  const forced = [...layout.forced]
  for (const read of reads.map((one) => operations.indexOf(one)))
    for (const [update, { f, completion }] of operations.entries())
      if (completion === 'ok' && !spec.observers.has(f)) forced.push([update, read])
  const result = findOrder({ machine: new SpecMachine(spec), startOf: () => initial, ...layout, forced, budget })
  if (result.found === 'order') return null
  if (result.found === 'limit')
    return { verdict: 'unknown', algorithm: eventualAlgorithm, limit: result.limit, reached: 'no order of the updates was found yet' }
  const last = reads.at(-1) as Operation
  const sentence = `wrong final state: no order of the updates that respects process order explains the last reads of ${describeObject(last)}`
  return createViolation(last, operations, sentence)
}

/** Whether an update reported that it changed nothing. */
function isRefused({ f, completion, output }: Operation): boolean {
  return completion === 'fail' || (output === false && singleElementUpdates.has(f))
}

/** Gives the operations consecutive IDs and distinct event indexes, without changing which of them overlap. */
function renumber(operations: readonly Operation[]): Operation[] {
  const copies = operations.toSorted((a, b) => a.call - b.call).map((operation, id) => ({ ...operation, id }))
  const events = copies.flatMap((copy) => (['call', 'return'] as const).map((end) => ({ copy, end, time: copy[end] })))
  const ordered = events.filter(({ time }) => Number.isFinite(time)).sort((a, b) => a.time - b.time)
  for (const [index, { copy, end }] of ordered.entries()) copy[end] = index
  return copies
}

/** How to compare the reads of one object despite its indeterminate updates. */
interface ReadComparison {
  /** Whether a read counts. It does not if indeterminate updates, which may appear at any time, explain any difference from the others. */
  readonly isComparable: (read: Operation) => boolean
  /** Returns a comparison key. Lists omit the values that indeterminate updates may have added or removed, and sets are sorted. */
  readonly view: (read: Operation) => string
  /** Whether the view is free of the effects of indeterminate updates. */
  readonly isExact: (read: Operation) => boolean
}

function createComparison({ spec }: Problem, { operations, lateReads }: FinalObject, isRegister: boolean): ReadComparison {
  const open = operations.filter(({ f, completion }) => completion === 'info' && !spec.observers.has(f))
  const values = open.map((update) => (isRegister ? spec.access?.(update).writes : update.input))
  const floating = new Set(values.flatMap((value) => (value === undefined ? [] : keyOf(value))))
  if (isRegister)
    return { isComparable: ({ output }) => !floating.has(keyOf(output)), view: ({ output }) => keyOf(output), isExact: () => true }
  const isSet = Object.hasOwn(spec.operations, 'add')
  if (spec.operations === log.operations && floating.size > 0) {
    // If no read has more copies of a value than were acknowledged, as after a retry, then their positions must agree too.
    const appends = groupsOf(
      operations.filter(({ f, completion }) => f === 'append' && completion === 'ok'),
      ({ input }) => keyOf(input),
    )
    const views = lateReads.map(({ output }) => groupsOf(isList(output) ? output : [], (entry) => keyOf(entry)))
    for (const [name, { length }] of appends) if (views.every((copies) => (copies.get(name)?.length ?? 0) <= length)) floating.delete(name)
  }
  return {
    isComparable: ({ f, input }) => !(isSetOrLog(spec) && f === 'contains' && floating.has(keyOf(input))),
    view: ({ output }) => {
      if (!isList(output)) return keyOf(output)
      const elements = output.map((element) => keyOf(element)).filter((name) => !floating.has(name))
      return (isSet ? elements.sort() : elements).join()
    },
    isExact: ({ output }) => open.every(({ f }) => singleElementUpdates.has(f) && (isList(output) || (isSet && isSetOrLog(spec)))),
  }
}

/**
 * Finds a process whose reads go back after the last write. It has then moved between replicas, so its last read does not show that the
 * one which lagged has caught up.
 */
function findRelapse(problem: Problem, object: FinalObject, isRegister: boolean, options: LevelOptions): Unknown | null {
  const { isComparable, view } = createComparison(problem, object, isRegister)
  for (const reads of groupsOf(object.lateReads.filter(isComparable), (read) => `${read.process} ${queryOf(read)}`).values()) {
    const views = reads.map(view)
    const changes = reads.filter((_, i) => views[i] !== views[i - 1])
    // With fewer changes, a read that goes back is the last of its process, which the other checks judge.
    if (changes.length < 3) continue
    const revisit = findRevisit(
      reads.map((operation, i) => ({ operation, value: views[i] })),
      () => 1,
    )
    const back = revisit?.at(-1)?.to.operation ?? findOlderView(problem, object, reads, options)
    if (back === undefined) continue
    const start = Math.max(0, changes.findLastIndex(({ call }) => call <= back.call) - 2)
    const results = revisit === undefined ? changes.slice(start, start + 3) : listLastReturn(revisit).map(({ operation }) => operation)
    const sequence = results.map(({ output }) => showValue(output ?? null, 60)).join(', then ')
    return createDoubt(`after the last write, the reads of ${describeObject(back)} by ${nameActor(back)} went back: ${sequence}`)
  }
  return null
}

function findOlderView(problem: Problem, object: FinalObject, reads: readonly Operation[], options: LevelOptions): Operation | undefined {
  const kept = new Set(reads)
  const operations = object.operations.filter((operation) => kept.has(operation) || !problem.spec.observers.has(operation.f))
  const decision = checkMonotonicReads({ ...problem, operations, evidence: 'any' }, options)
  // A value that was never written has no age.
  if (decision.verdict !== 'violated' || decision.sentence.startsWith('thin-air')) return undefined
  return reads.find(({ id }) => id === decision.failing?.id)
}

function createDoubt(observation: string): Unknown {
  return { verdict: 'unknown', algorithm: eventualAlgorithm, limit: 'ambiguous', reached: `${observation}; ${markingHint}` }
}

function findDisagreement(problem: Problem, object: FinalObject, isRegister: boolean, isExplicit: boolean): Decision | null {
  const { isComparable, view, isExact } = createComparison(problem, object, isRegister)
  const firsts = new Map<string, { readonly read: Operation; readonly saw: string }>()
  for (const read of object.reads.filter(isComparable)) {
    const query = queryOf(read)
    const saw = view(read)
    const first = firsts.get(query)
    if (first === undefined) firsts.set(query, { read, saw })
    if (first === undefined || first.saw === saw) continue
    // Additions commute, so totals that the updates explain differ only by indeterminate ones.
    if (!isExact(read) && problem.spec.operations === counter.operations) return null
    if (!isExact(read))
      return inapplicable(eventualAlgorithm, `indeterminate updates may explain why reads of ${describeObject(read)} disagree`)
    const results = `${nameActor(read)} read ${showValue(read.output)}${describePlace('from', read)} and ${nameActor(first.read)} read ${showValue(first.read.output)}`
    if (!isExplicit) return createDoubt(`in their last reads, ${results}`)
    return createViolation(
      read,
      [first.read, read],
      `divergent reads: ${results}, although both reads started after the last acknowledged write`,
    )
  }
  return null
}

/** Updates that affect only whether their argument is an element of the collection. */
const singleElementUpdates = new Set(['add', 'append', 'insert', 'remove'])

function describeKeptWrites({ spec }: Problem, finals: FinalReads, isRegister: boolean): string {
  const isWrite = (operation: Operation): boolean =>
    isRegister ? spec.access?.(operation).writes !== undefined : additions.has(operation.f)
  const isWholeRead = ({ f, output }: Operation): boolean => spec.observers.has(f) && isList(output)
  const counts = { writes: 0, reads: 0, stale: 0 }
  for (const { operations, decisiveReads } of finals.objects) {
    const completed = operations.filter(({ completion }) => completion === 'ok')
    const acknowledged = completed.filter(isWrite)
    counts.writes += acknowledged.length
    counts.reads += decisiveReads.length
    if (!isRegister) counts.stale += countStale(acknowledged, completed.filter(isWholeRead))
  }
  const stale = counts.stale === 0 ? '' : `; ${counts.stale} of them temporarily missing from a read that began after the acknowledgement`
  return `${formatCount(counts.writes, 'acknowledged write')}, none lost in ${formatCount(counts.reads, 'final read')}${stale}${finals.unchecked}`
}

/** Counts the elements that were missing from a read that began after their addition was acknowledged. */
function countStale(acknowledged: readonly Operation[], reads: readonly Operation[]): number {
  const byReturn = [...acknowledged].sort((a, b) => a.return - b.return)
  const stale = new Set<string>()
  for (const read of reads) {
    const elements = new Set(isList(read.output) ? read.output.map((element) => keyOf(element)) : [])
    for (const { input, return: end } of byReturn) {
      if (end > read.call) break
      const name = keyOf(input)
      if (!elements.has(name)) stale.add(name)
    }
  }
  return stale.size
}

function createViolation(failing: Operation, core: readonly Operation[], sentence: string): Violated {
  return { verdict: 'violated', algorithm: eventualAlgorithm, sentence, failing, core }
}
