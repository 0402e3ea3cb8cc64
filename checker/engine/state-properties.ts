import type { Program } from '../language/program.ts'
import { isLiveness, requireJudgement, wrongText } from '../language/properties.ts'
import type { Lookup } from '../memo/lookup.ts'
import { type MemoizedFunction, MemoPolicy } from '../memo/memo.ts'
import { grouped, togetherness } from '../memo/read-groups.ts'
import { Representatives } from '../memo/representatives.ts'
import { Trie } from '../memo/trie.ts'
import type { Machine } from './machine.ts'

/** A violated `always` or a witnessed `sometimes`. */
export interface StateFinding {
  readonly property: string
  readonly kind: 'always' | 'sometimes'
  readonly part: string | null
  readonly message: string
}

/** A state property, or one named part of it. */
interface Part {
  readonly property: string
  readonly kind: 'always' | 'sometimes'
  readonly part: string | null
  readonly sentence: string
  readonly judgement: MemoizedFunction<boolean | string>
}

const nothing: readonly StateFinding[] = []

/** The findings in a state, and the probes that they depend on. */
export interface StateVerdict {
  readonly findings: readonly StateFinding[]
  readonly reads: readonly number[]
}

/** Properties that share one cache entry per read set. `useful` decides whether to cache them, and `together` when to split the group. */
export interface JudgedGroup {
  readonly parts: readonly Part[]
  readonly known: Lookup
  readonly useful: MemoPolicy
  together: MemoPolicy
  readonly verdicts: StateVerdict[]
}

/** Encodes a cache value: twice the verdict's index, plus 1 if it has findings. Most hits then do not need to load the verdict. */
function leafOf(place: number, { findings }: StateVerdict): number {
  return 2 * place + Math.sign(findings.length)
}

function placeOf(leaf: number): number {
  return leaf >> 1
}

function isClean(leaf: number): boolean {
  return (leaf & 1) === 0
}

/**
 * Evaluates all `always` and `sometimes` properties in a state, caching the result by read set. The properties start in one group with a
 * single cache. A group that misses too often is split into groups that read fewer slots.
 */
export class Judge {
  readonly #trie: Trie = new Trie()
  readonly #machine: Machine
  readonly #memoize: boolean
  readonly #representatives: Representatives
  #parts: readonly Part[]
  /** A partition of `#parts`. */
  #groups: readonly JudgedGroup[]

  constructor(machine: Machine, memoize: boolean, properties: Program['properties'] = machine.program.properties) {
    this.#machine = machine
    this.#memoize = memoize
    this.#representatives = new Representatives(machine.memo.probes, machine.slots, () => this.#groups.map(({ known }) => known))
    this.#parts = [...properties].flatMap(([property, definition]) => {
      if (definition.kind === 'step' || isLiveness(definition)) return []
      const { kind, sentence, parts } = definition
      return Object.entries(parts).map(([part, check]) => {
        const where = `property ${property}${part && `.${part}`}`
        const judgement = machine.predicate(where, () => requireJudgement(check(machine.view), kind))
        return { property, kind, part: part || null, sentence, judgement }
      })
    })
    this.#groups = [this.#group(this.#parts)]
  }

  get bytes(): number {
    return this.#groups.reduce((sum, { known }) => sum + known.bytes, this.#trie.bytes + this.#representatives.bytes)
  }

  /** Counts lookups that an external cache served, so that the miss rate here is not overestimated. */
  countMemoized(states: number): void {
    for (const { useful } of this.#groups) useful.lookups += states
  }

  /** The current partition of the properties. The array is replaced whenever a group is split or a property is retired. */
  get groups(): readonly JudgedGroup[] {
    return this.#groups
  }

  judge(state: Int32Array): readonly StateFinding[] {
    return this.#findings(this.#groups, 0, this.#representatives.of(state), state)
  }

  /** Evaluates a state in which the groups before `groupIndex` have no findings. The returned `reads` cover only that one group. */
  verdictFrom(place: number, state: Int32Array): StateVerdict {
    const like = this.#representatives.of(state)
    const groups = this.#groups
    const group = groups[place] as JudgedGroup
    const { findings, reads } = this.#verdictOf(group, this.#find(group, like), state)
    return { findings: this.#findings(groups, findings.length > 0 ? place : place + 1, like, state), reads }
  }

  verdict(state: Int32Array): StateVerdict {
    const like = this.#representatives.of(state)
    const groups = this.#groups
    const ask = (group: JudgedGroup): StateVerdict => this.#verdictOf(group, this.#find(group, like), state)
    if (groups.length === 1) return ask(groups[0] as JudgedGroup)
    const reads: number[] = []
    let isFound = false
    for (const group of groups) {
      const verdict = ask(group)
      for (const probe of verdict.reads) reads.push(probe)
      isFound ||= verdict.findings.length > 0
    }
    return { findings: isFound ? this.#evaluate(this.#parts, state).findings : nothing, reads }
  }

  /** Stops evaluating a property, for example once it has a witness. */
  retire(property: string): void {
    const parts = this.#parts.filter((part) => part.property !== property)
    if (parts.length === this.#parts.length) return
    this.#parts = parts
    this.#groups = this.#groups.map((group) => {
      const left = group.parts.filter((part) => part.property !== property)
      return left.length === group.parts.length ? group : this.#group(left)
    })
  }

  #group(parts: readonly Part[]): JudgedGroup {
    const known = this.#machine.lookup(this.#trie)
    return { parts, known, useful: new MemoPolicy(this.#memoize), together: togetherness(), verdicts: [] }
  }

  /** Returns the findings of the groups from index `from` on. Cache lookups use the state's `representative`. */
  #findings(groups: readonly JudgedGroup[], from: number, like: Int32Array, state: Int32Array): readonly StateFinding[] {
    for (let place = from; place < groups.length; place++) {
      const group = groups[place] as JudgedGroup
      const leaf = this.#find(group, like)
      if (leaf >= 0 && isClean(leaf)) continue
      const { findings } = this.#verdictOf(group, leaf, state)
      // Reevaluate all properties, to report the findings in declaration order.
      if (findings.length > 0) return groups.length === 1 ? findings : this.#evaluate(this.#parts, state).findings
    }
    return nothing
  }

  /** Returns the cached leaf for a state, or -1 on a miss. */
  #find({ known, useful }: JudgedGroup, state: Int32Array): number {
    useful.lookups++
    return useful.on ? known.find(state) : -1
  }

  #verdictOf(group: JudgedGroup, leaf: number, state: Int32Array): StateVerdict {
    const { parts, known, useful, verdicts } = group
    if (leaf >= 0) return verdicts[placeOf(leaf)] as StateVerdict
    if (!useful.on) return this.#evaluate(parts, state)
    useful.miss(useful.lookups)
    group.together.miss(useful.lookups)
    const verdict = this.#evaluate(parts, state)
    this.#representatives.add(verdict.reads)
    known.record(verdict.reads, this.#representatives.of(state), leafOf(verdicts.push(verdict) - 1, verdict))
    if (!group.together.on) this.#divide(group)
    return verdict
  }

  /** Splits a group by the slots that its properties read, if they differ enough. */
  #divide(group: JudgedGroup): void {
    group.together = togetherness()
    const groups = grouped(group.parts, ({ judgement }) => judgement.slots, false)
    if (groups.length === 1) return
    this.#groups = this.#groups.flatMap((known) => (known === group ? groups.map((parts) => this.#group(parts)) : [known]))
  }

  #evaluate(parts: readonly Part[], state: Int32Array): StateVerdict {
    const reads: number[] = []
    const findings: StateFinding[] = []
    for (const { property, kind, part, sentence, judgement } of parts) {
      const result = judgement.call(state, reads)
      if (kind === 'sometimes' ? result !== true : result === true) continue
      findings.push({ property, kind, part, message: kind === 'sometimes' ? sentence : wrongText(result, sentence) })
    }
    const { probes } = this.#machine.memo
    return { findings: findings.length === 0 ? nothing : findings, reads: probes.kept(probes.distinct(reads)) }
  }
}
