import type { Program } from '../language/program.ts'
import { isLiveness, requireJudgement, violationMessage } from '../language/properties.ts'
import type { Lookup } from '../memo/lookup.ts'
import { type MemoizedFunction, MemoPolicy } from '../memo/memo.ts'
import { createSplitPolicy, groupByReads } from '../memo/read-groups.ts'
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
interface PropertyPart {
  readonly property: string
  readonly kind: 'always' | 'sometimes'
  readonly part: string | null
  readonly sentence: string
  readonly judgement: MemoizedFunction<boolean | string>
}

const noFindings: readonly StateFinding[] = []

/** The findings in a state, and the probes that they depend on. */
export interface StateVerdict {
  readonly findings: readonly StateFinding[]
  readonly reads: readonly number[]
}

/** Properties that share one cache entry per read set. `useful` decides whether to cache them, and `together` when to split the group. */
export interface PropertyGroup {
  readonly parts: readonly PropertyPart[]
  readonly cache: Lookup
  readonly useful: MemoPolicy
  together: MemoPolicy
  readonly verdicts: StateVerdict[]
}

/** Encodes a cache value: twice the verdict's index, plus 1 if it has findings. Most hits then do not need to load the verdict. */
function leafOf(index: number, { findings }: StateVerdict): number {
  return 2 * index + Math.sign(findings.length)
}

/** Decodes the index into `PropertyGroup.verdicts` from a cache value that `leafOf` encoded. */
function verdictIndexOf(leaf: number): number {
  return leaf >> 1
}

/** Returns whether the verdict that a cache value refers to has no findings. */
function isClean(leaf: number): boolean {
  return (leaf & 1) === 0
}

/**
 * Evaluates all `always` and `sometimes` properties in a state, caching the result by read set. The properties start in one group with a
 * single cache. A group that misses too often is split into groups that read fewer slots.
 */
export class StatePropertyChecker {
  readonly #trie: Trie = new Trie()
  readonly #machine: Machine
  readonly #memoize: boolean
  readonly #representatives: Representatives
  #parts: readonly PropertyPart[]
  /** A partition of `#parts`. */
  #groups: readonly PropertyGroup[]

  constructor(machine: Machine, memoize: boolean, properties: Program['properties'] = machine.program.properties) {
    this.#machine = machine
    this.#memoize = memoize
    this.#representatives = new Representatives(machine.memo.probes, machine.slots, () => this.#groups.map(({ cache: known }) => known))
    this.#parts = [...properties].flatMap(([property, definition]) => {
      if (definition.kind === 'step' || isLiveness(definition)) return []
      const { kind, sentence, parts } = definition
      return Object.entries(parts).map(([part, check]) => {
        const where = `property ${property}${part && `.${part}`}`
        const judgement = machine.predicate(where, () => requireJudgement(check(machine.view), kind))
        return { property, kind, part: part || null, sentence, judgement }
      })
    })
    this.#groups = [this.#createGroup(this.#parts)]
  }

  get bytes(): number {
    return this.#groups.reduce((sum, { cache: known }) => sum + known.bytes, this.#trie.bytes + this.#representatives.bytes)
  }

  /** Counts lookups that an external cache served, so that the miss rate here is not overestimated. */
  countMemoized(states: number): void {
    for (const { useful } of this.#groups) useful.lookups += states
  }

  /** The current partition of the properties. The array is replaced whenever a group is split or a property is retired. */
  get groups(): readonly PropertyGroup[] {
    return this.#groups
  }

  check(state: Int32Array): readonly StateFinding[] {
    return this.#findings(this.#groups, 0, this.#representatives.of(state), state)
  }

  /** Evaluates a state in which the groups before `groupIndex` have no findings. The returned `reads` cover only that one group. */
  verdictFrom(groupIndex: number, state: Int32Array): StateVerdict {
    const representative = this.#representatives.of(state)
    const groups = this.#groups
    const group = groups[groupIndex] as PropertyGroup
    const { findings, reads } = this.#verdictOf(group, this.#find(group, representative), state)
    return { findings: this.#findings(groups, findings.length > 0 ? groupIndex : groupIndex + 1, representative, state), reads }
  }

  verdict(state: Int32Array): StateVerdict {
    const representative = this.#representatives.of(state)
    const groups = this.#groups
    const evaluateGroup = (group: PropertyGroup): StateVerdict => this.#verdictOf(group, this.#find(group, representative), state)
    if (groups.length === 1) return evaluateGroup(groups[0] as PropertyGroup)
    const reads: number[] = []
    let isFound = false
    for (const group of groups) {
      const verdict = evaluateGroup(group)
      for (const probe of verdict.reads) reads.push(probe)
      isFound ||= verdict.findings.length > 0
    }
    return { findings: isFound ? this.#evaluate(this.#parts, state).findings : noFindings, reads }
  }

  /** Stops evaluating a property, for example once it has a witness. */
  retire(property: string): void {
    const parts = this.#parts.filter((part) => part.property !== property)
    if (parts.length === this.#parts.length) return
    this.#parts = parts
    this.#groups = this.#groups.map((group) => {
      const remaining = group.parts.filter((part) => part.property !== property)
      return remaining.length === group.parts.length ? group : this.#createGroup(remaining)
    })
  }

  #createGroup(parts: readonly PropertyPart[]): PropertyGroup {
    const known = this.#machine.lookup(this.#trie)
    return { parts, cache: known, useful: new MemoPolicy(this.#memoize), together: createSplitPolicy(), verdicts: [] }
  }

  /** Returns the findings of the groups from index `from` on. Cache lookups use the state's `representative`. */
  #findings(groups: readonly PropertyGroup[], from: number, representative: Int32Array, state: Int32Array): readonly StateFinding[] {
    for (let groupIndex = from; groupIndex < groups.length; groupIndex++) {
      const group = groups[groupIndex] as PropertyGroup
      const leaf = this.#find(group, representative)
      if (leaf >= 0 && isClean(leaf)) continue
      const { findings } = this.#verdictOf(group, leaf, state)
      // Reevaluate all properties, to report the findings in declaration order.
      if (findings.length > 0) return groups.length === 1 ? findings : this.#evaluate(this.#parts, state).findings
    }
    return noFindings
  }

  /** Returns the cached leaf for a state, or -1 on a miss. */
  #find({ cache: known, useful }: PropertyGroup, state: Int32Array): number {
    useful.lookups++
    return useful.on ? known.find(state) : -1
  }

  #verdictOf(group: PropertyGroup, leaf: number, state: Int32Array): StateVerdict {
    const { parts, cache: known, useful, verdicts } = group
    if (leaf >= 0) return verdicts[verdictIndexOf(leaf)] as StateVerdict
    if (!useful.on) return this.#evaluate(parts, state)
    useful.miss(useful.lookups)
    group.together.miss(useful.lookups)
    const verdict = this.#evaluate(parts, state)
    this.#representatives.add(verdict.reads)
    known.record(verdict.reads, this.#representatives.of(state), leafOf(verdicts.push(verdict) - 1, verdict))
    if (!group.together.on) this.#split(group)
    return verdict
  }

  /** Splits a group by the slots that its properties read, if they differ enough. */
  #split(group: PropertyGroup): void {
    group.together = createSplitPolicy()
    const groups = groupByReads(group.parts, ({ judgement }) => judgement.slots, false)
    if (groups.length === 1) return
    this.#groups = this.#groups.flatMap((existing) => (existing === group ? groups.map((parts) => this.#createGroup(parts)) : [existing]))
  }

  #evaluate(parts: readonly PropertyPart[], state: Int32Array): StateVerdict {
    const reads: number[] = []
    const findings: StateFinding[] = []
    for (const { property, kind, part, sentence, judgement } of parts) {
      const result = judgement.call(state, reads)
      if (kind === 'sometimes' ? result !== true : result === true) continue
      findings.push({ property, kind, part, message: kind === 'sometimes' ? sentence : violationMessage(result, sentence) })
    }
    const { probes } = this.#machine.memo
    return { findings: findings.length === 0 ? noFindings : findings, reads: probes.internReadSet(probes.distinct(reads)) }
  }
}
