/** Checks the properties of single states. A finding is a violated `always` property or a satisfied `sometimes` property. */
import { sameJson } from '../../core/json.ts'
import { nameModelFunction } from '../language/calls/blame.ts'
import type { Program } from '../language/program.ts'
import { isLiveness, requirePredicateResult, violationMessage } from '../language/properties.ts'
import type { StateObject } from '../language/state.ts'
import type { Lookup } from '../memo/lookup.ts'
import type { MemoizedFunction, MemoPolicy } from '../memo/memo.ts'
import { createSplitPolicy, groupByReads } from '../memo/read-groups.ts'
import { Representatives } from '../memo/representatives.ts'
import { cacheMismatchError, Tier } from '../memo/tiers.ts'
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
  readonly check: (s: StateObject) => unknown
  readonly predicate: MemoizedFunction<boolean | string>
}

const noFindings: readonly StateFinding[] = []

/** The findings in a state, and the projections that they depend on. */
export interface StateVerdict {
  readonly findings: readonly StateFinding[]
  /** The IDs of the projections that the properties read, or `null` if they were evaluated without read tracking. */
  readonly reads: readonly number[] | null
}

const cleanVerdict: StateVerdict = { findings: noFindings, reads: null }

/** Properties that share one cache entry per read set. `tier` decides whether to cache them, and `together` when to split the group. */
export interface PropertyGroup {
  readonly parts: readonly PropertyPart[]
  /** Returns true only if no part has a finding. `null` unless a direct evaluator can test that faster than part by part. */
  readonly isClean: ((state: Int32Array) => boolean) | null
  readonly cache: Lookup
  readonly tier: Tier
  together: MemoPolicy
  readonly verdicts: StateVerdict[]
  /** The number of states that had been checked when the group was created. */
  readonly createdAt: number
}

/**
 * Evaluates all `always` and `sometimes` properties in a state, caching the result by read set. The properties start in one group with a
 * single cache. A group that misses too often is split into groups that read fewer slots.
 */
export class StatePropertyChecker {
  /** The number of evaluations so far that had findings. */
  statesWithFindings = 0
  readonly #trie: Trie = new Trie()
  readonly #machine: Machine
  /** The number of states checked, including those that an external cache served. */
  #states = 0
  readonly #representatives: Representatives
  #parts: readonly PropertyPart[]
  /** A partition of `#parts`. */
  #groups: readonly PropertyGroup[]

  constructor(machine: Machine, properties: Program['properties'] = machine.program.properties) {
    this.#machine = machine
    this.#representatives = new Representatives(machine.memo.projections, machine.slots, machine.settings, () =>
      this.#groups.map(({ cache }) => cache),
    )
    this.#parts = [...properties].flatMap(([property, definition]) => {
      if (definition.kind === 'step' || isLiveness(definition)) return []
      const { kind, sentence, parts } = definition
      return Object.entries(parts).map(([part, check]) => {
        const where = `property ${property}${part && `.${part}`}`
        const evaluate = machine.evaluator?.predicate(check)
        const run = machine.bindByParts((s) => requirePredicateResult(check(s), kind))
        const predicate = machine.predicate(where, run, evaluate)
        return { property, kind, part: part || null, sentence, check, predicate }
      })
    })
    this.#groups = [this.#createGroup(this.#parts)]
  }

  get bytes(): number {
    return this.#groups.reduce((sum, { cache }) => sum + cache.bytes, this.#trie.bytes + this.#representatives.bytes)
  }

  /** Counts lookups that an external cache served, so that the miss rate here is not overestimated. */
  countMemoized(states: number): void {
    this.#states += states
  }

  /** The current partition of the properties. The array is replaced whenever a group is split or a property is retired. */
  get groups(): readonly PropertyGroup[] {
    return this.#groups
  }

  check(state: Int32Array): readonly StateFinding[] {
    if (this.#machine.memo.tiers.isBypassed) return this.#evaluate(this.#parts, state, null)
    this.#states++
    return this.#findings(this.#groups, 0, state)
  }

  /** Evaluates a state in which the groups before `groupIndex` have no findings. The returned `reads` cover only that one group. */
  verdictFrom(groupIndex: number, state: Int32Array): StateVerdict {
    const groups = this.#groups
    const { findings, reads } = this.#verdictOf(groups[groupIndex] as PropertyGroup, this.#keyOf(groups, state), state)
    return { findings: findings.length > 0 ? this.#report(state) : this.#findings(groups, groupIndex + 1, state), reads }
  }

  verdict(state: Int32Array): StateVerdict {
    const groups = this.#groups
    const key = this.#keyOf(groups, state)
    const verdicts = groups.map((group) => this.#verdictOf(group, key, state))
    const findings = verdicts.some((verdict) => verdict.findings.length > 0) ? this.#report(state) : noFindings
    if (verdicts.some(({ reads }) => reads === null)) return { findings, reads: null }
    // `flatMap` takes several times as long.
    return { findings, reads: ([] as number[]).concat(...verdicts.map(({ reads }) => reads as number[])) }
  }

  dropCaches(): void {
    this.#trie.clear()
    this.#representatives.clear()
    for (const { cache, verdicts } of this.#groups) {
      cache.clear()
      verdicts.length = 0
    }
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
    const tier = new Tier(this.#machine.memo.tiers, 'properties', () => this.#states)
    const areInvariants = parts.every(({ kind }) => kind === 'always')
    const isClean =
      (areInvariants && (this.#machine.evaluator ?? this.#machine.plainEvaluator)?.conjunction(parts.map(({ check }) => check))) || null
    return {
      parts,
      isClean,
      cache: known,
      tier,
      together: createSplitPolicy(this.#machine.settings),
      verdicts: [],
      createdAt: this.#states,
    }
  }

  /**
   * Returns the state under which verdicts are cached: the result of `Representatives.of`, or `state` itself if no group uses its cache.
   */
  #keyOf(groups: readonly PropertyGroup[], state: Int32Array): Int32Array {
    for (const { tier } of groups) if (!tier.isDirect) return this.#representatives.of(state)
    return state
  }

  /** Returns the findings of a state in which the groups before index `from` have none. */
  #findings(groups: readonly PropertyGroup[], from: number, state: Int32Array): readonly StateFinding[] {
    if (from === groups.length) return noFindings
    const key = this.#keyOf(groups, state)
    for (let groupIndex = from; groupIndex < groups.length; groupIndex++) {
      const { findings } = this.#verdictOf(groups[groupIndex] as PropertyGroup, key, state)
      if (findings.length > 0) return this.#report(state)
    }
    return noFindings
  }

  /** Reevaluates all properties, to report the findings in declaration order. */
  #report(state: Int32Array): readonly StateFinding[] {
    this.statesWithFindings++
    return this.#evaluate(this.#parts, state, null)
  }

  #verdictOf(group: PropertyGroup, key: Int32Array, state: Int32Array): StateVerdict {
    const { tier } = group
    if (!tier.isDirect) return tier.isSampleDue() ? this.#sample(group, key, state) : this.#lookUp(group, key, state)
    const findings = this.#evaluateDirectly(group, state)
    tier.countDirect()
    return findings.length === 0 ? cleanVerdict : { findings, reads: null }
  }

  #lookUp(group: PropertyGroup, key: Int32Array, state: Int32Array): StateVerdict {
    const { parts, cache, tier, verdicts } = group
    const leaf = cache.find(key)
    if (leaf >= 0) return verdicts[leaf] as StateVerdict
    group.together.miss(this.#states - group.createdAt)
    const { projections } = this.#machine.memo
    const all: number[] = []
    const findings = this.#evaluate(parts, state, all)
    const reads = projections.internReadSet(projections.distinct(all))
    const verdict = { findings, reads }
    this.#representatives.add(reads)
    cache.record(reads, this.#representatives.of(state), verdicts.push(verdict) - 1)
    tier.countMiss()
    if (!group.together.on) this.#split(group)
    return verdict
  }

  #sample(group: PropertyGroup, key: Int32Array, state: Int32Array): StateVerdict {
    const verdict = group.tier.sample(
      () => this.#lookUp(group, key, state),
      () => this.#evaluateDirectly(group, state),
      ({ findings }, direct) => {
        const isIn = (all: readonly StateFinding[], one: StateFinding): boolean => all.some((other) => sameJson({ ...one }, { ...other }))
        const differing = findings.find((one) => !isIn(direct, one)) ?? direct.find((one) => !isIn(findings, one))
        if (differing !== undefined) throw cacheMismatchError(nameModelFunction(`property ${differing.property}`, this.#machine.program))
      },
    )
    // A single property over the whole state may be causing the misses.
    if (group.tier.isDirect && group.isClean === null) this.#split(group)
    return verdict
  }

  /** Splits a group by the slots that its properties read, if they differ enough. */
  #split(group: PropertyGroup): void {
    group.together = createSplitPolicy(this.#machine.settings)
    const groups = groupByReads(group.parts, ({ predicate }) => predicate.slots, false)
    if (groups.length === 1) return
    this.#groups = this.#groups.flatMap((existing) => (existing === group ? groups.map((parts) => this.#createGroup(parts)) : [existing]))
  }

  #evaluateDirectly({ parts, isClean }: PropertyGroup, state: Int32Array): readonly StateFinding[] {
    return isClean?.(state) ? noFindings : this.#evaluate(parts, state, null)
  }

  #evaluate(parts: readonly PropertyPart[], state: Int32Array, reads: number[] | null): readonly StateFinding[] {
    let findings = noFindings
    for (const { property, kind, part, sentence, predicate } of parts) {
      const result = predicate.call(state, reads)
      if (kind === 'sometimes' ? result !== true : result === true) continue
      findings = [...findings, { property, kind, part, message: kind === 'sometimes' ? sentence : violationMessage(result, sentence) }]
    }
    return findings
  }
}
