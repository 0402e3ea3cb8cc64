/**
 * Scans the reads of sets and logs for one session guarantee. Each session has a floor for each element: the updates that its reads must
 * not fall behind. If several updates can explain a result, a scan either uses only what they all imply, so that a conflict proves a
 * violation, or guesses one of them, so that the absence of conflicts proves the guarantee.
 */
import { groupsOf } from '../../core/groups.ts'
import { keyOf } from '../../core/value.ts'
import type { Operation } from '../spec.ts'
import { type Element, type ElementHistory, isRead, markListed, type Predecessor, type Read, type Update } from './element-history.ts'
import type { SessionLevel } from './names.ts'
import { keyName } from './problem.ts'
import { precedesInSession, sortByEnd, splitIntoChains } from './session-order.ts'

/** Ranks the updates that can explain a result. The scan guesses the one with the lowest rank. */
export type Preference = (update: Update) => number

/** A linked list of the operations that lead from a session to a requirement, the most distant first. */
export interface Trail {
  readonly operation: Operation
  readonly rest: Trail | undefined
}

/** The demand that reads of an element reflect one of `updates`, or a newer update. */
export interface Requirement {
  readonly element: Element
  readonly updates: readonly Update[]
  readonly trail: Trail | undefined
  /** The update that the session observed and that depends on `updates`. Only the two guarantees about writes have one. */
  readonly dependent?: Update
}

/** A read that does not meet the floor of an element. */
export interface Conflict {
  readonly read: Read
  readonly element: Element
  readonly isPresent: boolean
  /** The requirements, the decisive one first. It is empty only if a guess failed. */
  readonly floor: readonly Requirement[]
  /** Whether a log has the element, but only after the entry that depends on it. */
  readonly isMisplaced?: true
}

/** A read's observation that an element is present or absent. */
interface Sighting {
  readonly read: Read
  readonly element: Element
  readonly isPresent: boolean
  /** The updates that can explain the observation, one of which the read saw. The list is empty if the initial state can explain it. */
  readonly origins: readonly Update[]
  /** The floor that the result is known to meet. */
  floor: readonly Requirement[]
  /** The differing sightings of earlier reads that this one superseded. Only the check of monotonic reads uses them. */
  readonly replaced: readonly Sighting[]
}

/**
 * The state of the scan for one totally ordered chain of a client's reads. A client whose reads overlap has several chains, and each
 * adopts the observations of the others' finished reads.
 */
interface Session {
  /** The client's steps that can raise a floor, in the order of their ends, and the number of them that the floors reflect. */
  readonly steps: readonly (Read | Update)[]
  learned: number
  /**
   * The sightings of each element that differ from the one in `sightings`, and that no read of this chain has superseded yet. Only the
   * check of monotonic reads uses them.
   */
  readonly rivals: Map<Element, readonly Sighting[]>
  readonly floors: Map<Element, readonly Requirement[]>
  readonly sightings: Map<Element, Sighting>
  /** The steps whose dependencies are in the floors. */
  readonly visited: Set<Predecessor>
  /** The updates that the session has seen superseded, each with the read that observed it. */
  readonly superseded: Map<Update, Read>
}

/** A sequence of log entries in which none precedes one of its dependencies. */
interface CheckedEntries {
  readonly entries: Update[]
  readonly visited: Set<Predecessor>
  readonly required: Map<Update, Requirement>
}

type Observation = Pick<Sighting, 'element' | 'isPresent' | 'origins'>

/** The approximate size of a session's floor or sighting of one element. */
const bytesPerEntry = 160

const noFloor: readonly Requirement[] = []
const noSightings: readonly Sighting[] = []

export function hasDependencies(level: SessionLevel): boolean {
  return level === 'monotonic-writes' || level === 'writes-follow-reads'
}

export class ElementScan {
  readonly #history: ElementHistory
  readonly #level: SessionLevel
  readonly #preference: Preference | undefined
  readonly #hasDependencies: boolean
  /** Maps each scanned read to those of its sightings that were new to its session. */
  readonly #news = new Map<Predecessor<Read>, Sighting[]>()
  readonly #checkedEntries = new Map<string, CheckedEntries>()

  /** @param preference how to guess; without it, the scan draws only certain conclusions */
  constructor(history: ElementHistory, level: SessionLevel, preference?: Preference) {
    this.#history = history
    this.#level = level
    this.#preference = preference
    this.#hasDependencies = hasDependencies(level)
  }

  findConflict(): Conflict | undefined {
    const sessions = this.#createSessions()
    let entries = 0
    for (const read of this.#history.steps.filter(isRead)) {
      const session = sessions.get(read)
      if (session === undefined) {
        const element = read.listed[0] as Element
        this.#news.set(read, [{ read, element, isPresent: true, origins: element.additions, floor: noFloor, replaced: noSightings }])
        continue
      }
      entries -= session.floors.size + session.sightings.size
      for (; session.learned < session.steps.length; session.learned++) {
        const step = session.steps[session.learned] as Read | Update
        if (!precedesInSession(step.operation, read.operation)) break
        if (!isRead(step)) this.#raise(session, { element: step.element, updates: [step], trail: undefined })
        else if (sessions.get(step) !== session) this.#adoptSightings(session, step)
      }
      const conflict = this.#scanRead(session, read)
      if (conflict !== undefined) return conflict
      entries += session.floors.size + session.sightings.size
      this.#history.problem.budget.requireBytes(entries * bytesPerEntry)
    }
    return undefined
  }

  /** Returns the session of each read. A read that meets every floor needs none, which saves collecting its dependencies. */
  #createSessions(): ReadonlyMap<Read, Session> {
    const sessions = new Map<Read, Session>()
    // Without dependencies, each part is a session of its own, so parallel reads of different parts need no chains.
    const groupOf = ({ operation }: Read | Update): Operation['process'] =>
      this.#hasDependencies ? operation.process : keyOf([operation.process, this.#history.partOf(operation)])
    for (const own of groupsOf(this.#history.steps, groupOf).values()) {
      const reads = own.filter(isRead).sort((a, b) => a.operation.call - b.operation.call)
      const steps = sortByEnd<Read | Update>(this.#level === 'read-your-writes' ? own.filter((step) => !isRead(step)) : reads)
      const scanned = this.#hasDependencies ? reads.filter((read) => !meetsEveryFloor(read)) : reads
      const operations = scanned.map(({ operation }) => operation)
      for (const chain of splitIntoChains(operations)) {
        const session = createSession(steps)
        for (const i of chain) sessions.set(scanned[i] as Read, session)
      }
    }
    return sessions
  }

  /** Adds what a finished read of another chain of the same client saw. */
  #adoptSightings(session: Session, read: Read): void {
    const news = this.#news.get(read) ?? []
    this.#history.problem.budget.spend(news.length + 1)
    for (const sighting of news) {
      const rivals = this.#listDifferent(session, sighting)
      if (rivals.length > 0) session.rivals.set(sighting.element, rivals)
      // A new array equals no floor, so the next read is checked even if it has the same result.
      this.#record(session, { ...sighting, floor: [] })
    }
  }

  /**
   * Returns the session's current sightings of an element that observed another update than `seen`. The list is empty unless the level is
   * monotonic reads.
   */
  #listDifferent({ sightings, rivals }: Session, seen: Observation): readonly Sighting[] {
    const last = sightings.get(seen.element)
    if (this.#level !== 'monotonic-reads' || last === undefined) return noSightings
    return [last, ...(rivals.get(seen.element) ?? [])].filter((other) => !this.#isSame(other, seen))
  }

  #isSame(a: Observation, b: Observation): boolean {
    return a.isPresent === b.isPresent && (this.#preference === undefined || a.origins[0] === b.origins[0])
  }

  #scanRead(session: Session, read: Read): Conflict | undefined {
    const rejected = new Set<Update>()
    let conflict = this.#explain(session, read, rejected)
    if (!this.#hasDependencies) return conflict
    while (conflict !== undefined) {
      // The read may come from a replica that lacks both a dependency and its dependent, which only monotonic reads forbids.
      this.#forget(session, read.scope)
      conflict = this.#explain(session, read, rejected)
      const guess = conflict?.floor[0]?.dependent
      if (this.#preference === undefined || guess === undefined || rejected.has(guess)) break
      rejected.add(guess)
    }
    return conflict ?? (this.#history.isLog ? this.#findMisplacedEntry(session, read) : undefined)
  }

  /** Rebuilds the floors of a session without what it has seen of the given elements. */
  #forget(session: Session, elements: readonly Element[]): void {
    for (const element of elements) session.sightings.delete(element)
    session.floors.clear()
    session.visited.clear()
    for (const sighting of session.sightings.values()) this.#requireDependencies(session, sighting)
  }

  /** Finds origins for all results of a read. Their dependencies apply to the read itself, so it repeats until the floors stop rising. */
  #explain(session: Session, read: Read, rejected: ReadonlySet<Update>): Conflict | undefined {
    markListed(read)
    const news: Sighting[] = []
    let visited: number
    do {
      visited = session.visited.size
      this.#history.problem.budget.spend(read.scope.length)
      for (const element of read.scope) {
        const isPresent = element.listedBy === read
        const floor = session.floors.get(element) ?? noFloor
        const last = session.sightings.get(element)
        if (
          last === undefined ? floor === noFloor && isPresent === element.isInitial : last.isPresent === isPresent && last.floor === floor
        )
          continue
        const origins = this.#chooseOrigins(session, { read, element, isPresent, floor }, rejected)
        if (origins === undefined) return this.#describeConflict(session, { read, element, isPresent, floor })
        const seen: Observation = { element, isPresent, origins }
        const replaced = this.#listDifferent(session, seen)
        session.rivals.delete(element)
        if (last !== undefined && this.#isSame(last, seen) && replaced.length === 0) {
          last.floor = floor
          continue
        }
        const sighting: Sighting = { read, element, isPresent, origins, floor, replaced }
        this.#record(session, sighting)
        if (this.#level === 'monotonic-reads') sighting.floor = session.floors.get(element) ?? noFloor
        news.push(sighting)
      }
    } while (session.visited.size > visited)
    this.#news.set(read, news)
    return undefined
  }

  /** Returns the `origins` of a sighting, or undefined if nothing that meets the floor explains the result. */
  #chooseOrigins(session: Session, { read, element, isPresent, floor }: Conflict, rejected: ReadonlySet<Update>): Update[] | undefined {
    const mayBeInitial = element.isInitial === isPresent
    if (mayBeInitial && floor === noFloor) return []
    const all = this.#history.listOrigins(read, element, isPresent)
    const allowed = all.filter((update) => !session.superseded.has(update) && !floor.some((demand) => this.#isBelow(update, demand)))
    if (allowed.length === 0) return undefined
    const rank = this.#preference
    // A floor of dependencies may stem from another replica, so it cannot rule out an origin with certainty.
    if (rank === undefined) return !this.#hasDependencies ? allowed : mayBeInitial ? [] : all
    const isKnown = ({ previousReads }: Update): boolean => this.#level !== 'writes-follow-reads' || this.#isScanned(previousReads)
    const guesses = allowed.filter((update) => !rejected.has(update) && isKnown(update))
    // An update that the floor demands anyway brings no further dependencies.
    const demanded = guesses.find((update) => floor.some(({ updates }) => updates[0] === update))
    return guesses.length === 0 ? undefined : [demanded ?? guesses.reduce((a, b) => (rank(b) < rank(a) ? b : a))]
  }

  /** Whether the reads have been scanned. A barrier then gets an empty entry in `#news`, which ends later searches. */
  #isScanned(reads: Predecessor<Read>): boolean {
    const pending = [reads]
    for (const node of pending) {
      if (this.#news.has(node)) continue
      if (!Array.isArray(node)) return false
      for (const parent of node) pending.push(parent)
    }
    if (Array.isArray(reads)) this.#news.set(reads, [])
    return true
  }

  #describeConflict(session: Session, conflict: Conflict): Conflict {
    const { read, element, isPresent, floor } = conflict
    const isOpposed = ({ updates }: Requirement): boolean => (updates[0]?.operation.f === 'remove') === isPresent
    const revisited = this.#history.listOrigins(read, element, isPresent).flatMap((update): Requirement[] => {
      const observer = session.superseded.get(update)
      return observer === undefined ? [] : [{ element, updates: [update], trail: { operation: observer.operation, rest: undefined } }]
    })
    return { ...conflict, floor: [...floor.filter(isOpposed), ...floor.filter((demand) => !isOpposed(demand)), ...revisited] }
  }

  #record(session: Session, sighting: Sighting): void {
    const { read, element, origins, replaced } = sighting
    session.sightings.set(element, sighting)
    if (this.#hasDependencies) this.#requireDependencies(session, sighting)
    if (this.#level !== 'monotonic-reads' || origins.length === 0) return
    for (const last of replaced) if (last.origins.length === 1) session.superseded.set(last.origins[0] as Update, last.read)
    this.#raise(session, { element, updates: origins, trail: { operation: read.operation, rest: undefined } })
  }

  #requireDependencies(session: Session, { read, origins }: Sighting): void {
    if (origins.length !== 1) return
    for (const requirement of this.#listDependencies(origins[0] as Update, read, session.visited)) this.#raise(session, requirement)
  }

  /** Lists what an observed update depends on, and skips the steps that were visited before. */
  *#listDependencies(dependent: Update, observer: Read, visited: Set<Predecessor>): Generator<Requirement> {
    const start: Trail = { operation: dependent.operation, rest: { operation: observer.operation, rest: undefined } }
    if (this.#level === 'monotonic-writes') {
      for (const update of this.#visitEarlier(dependent, (step) => step.previousUpdates, visited)) {
        yield { element: update.element, updates: [update], trail: start, dependent }
      }
      return
    }
    const authors = [{ update: dependent, trail: start }]
    for (const { update, trail: rest } of authors) {
      for (const read of this.#visitEarlier(update, (step) => step.previousReads, visited)) {
        const trail: Trail = { operation: read.operation, rest }
        for (const { element, origins } of this.#news.get(read) ?? []) {
          const [source] = origins
          if (source === undefined) continue
          yield { element, updates: origins, trail, dependent }
          if (origins.length === 1) authors.push({ update: source, trail: { operation: source.operation, rest: trail } })
        }
      }
    }
  }

  /** Marks and returns the unvisited steps of one kind that precede an update in its session, the nearest first. */
  #visitEarlier<T extends Read | Update>(
    update: Update,
    listPrevious: (step: Read | Update) => Predecessor<T>,
    visited: Set<Predecessor>,
  ): T[] {
    const found: T[] = []
    const pending = [listPrevious(update)]
    for (const node of pending) {
      if (visited.has(node)) continue
      visited.add(node)
      if (Array.isArray(node)) for (const parent of node) pending.push(parent)
      else {
        found.push(node)
        pending.push(listPrevious(node))
      }
    }
    this.#history.problem.budget.spend(pending.length)
    return found
  }

  /** Adds a requirement to its floor, and keeps only those that no other implies. */
  #raise({ floors }: Session, requirement: Requirement): void {
    const history = this.#history
    const floor = floors.get(requirement.element) ?? noFloor
    history.problem.budget.spend((floor.length + 1) * requirement.updates.length)
    const implies = (strong: Requirement, weak: Requirement): boolean =>
      strong.updates.every((newer) => weak.updates.some((update) => update === newer || history.isOlder(update, newer)))
    if (floor.some((other) => implies(other, requirement))) return
    floors.set(requirement.element, [...floor.filter((other) => !implies(requirement, other)), requirement])
  }

  #isBelow(update: Update, { updates }: Requirement): boolean {
    return updates.every((newer) => this.#history.isOlder(update, newer))
  }

  /** Finds an entry of a log that comes after one that depends on it. A read that extends the one checked last is checked from there. */
  #findMisplacedEntry({ sightings }: Session, read: Read): Conflict | undefined {
    const entries = read.listed.flatMap((element) => {
      const origins = sightings.get(element)?.origins ?? []
      return origins.length === 1 ? origins : []
    })
    const name = keyName(read.operation)
    const previous = this.#checkedEntries.get(name)
    const isCompatible = previous?.entries.every((entry, i) => i >= entries.length || entry === entries[i])
    const checked: CheckedEntries = previous && isCompatible ? previous : { entries: [], visited: new Set(), required: new Map() }
    this.#checkedEntries.set(name, checked)
    for (const entry of entries.slice(checked.entries.length)) {
      const requirement = checked.required.get(entry)
      if (requirement !== undefined) return { read, element: entry.element, isPresent: true, floor: [requirement], isMisplaced: true }
      checked.entries.push(entry)
      for (const dependency of this.#listDependencies(entry, read, checked.visited)) {
        if (dependency.updates.length === 1) checked.required.set(dependency.updates[0] as Update, dependency)
      }
    }
    return undefined
  }
}

/** Returns whether a read is a `contains` that observed the only update of its element. */
function meetsEveryFloor({ operation, listed: [element] }: Read): boolean {
  return operation.f === 'contains' && element?.additions.length === 1 && element.removals.length === 0 && !element.isInitial
}

function createSession(steps: Session['steps']): Session {
  return { steps, learned: 0, rivals: new Map(), floors: new Map(), sightings: new Map(), visited: new Set(), superseded: new Map() }
}
