/**
 * The transition cache. It stores successor lists by read set, so the model's guards and effects run only on a cache miss.
 *
 * Source: transition caching on dependency matrices (Blom, van de Pol & Weber, LTSmin, CAV 2010). Here the matrix is observed while the
 * functions run instead of being declared.
 */

import type { Lookup } from '../memo/lookup.ts'
import { MemoPolicy } from '../memo/memo.ts'
import { createSplitPolicy, groupByEqualReads, groupByReads } from '../memo/read-groups.ts'
import { Trie, wholeSlots } from '../memo/trie.ts'
import type { ActionTable, Runtime, Source } from './action-table.ts'
import { DisabledGroups } from './disabled-groups.ts'
import { type EnabledOutcome, EntryBuilder } from './entries.ts'
import { Independence } from './independence.ts'
import { SuccessorLists } from './lists.ts'

/**
 * Consecutive members (actions with their static argument) that share a cache entry.
 *
 * The members of one process read little more than its slots, so they start in one group, which is split if it misses too often. A member
 * whose argument comes from a collection, such as an inbox, forms a group by itself. It has one list per element, independent of the rest
 * of the collection.
 */
export interface TransitionGroup {
  readonly members: readonly number[]
  readonly useful: MemoPolicy
  /** Tracks the miss rate at which the group is split. */
  together: MemoPolicy
  readonly cache: Lookup
  readonly source: Source | null
  /** For each value of the source slot, the instances that take its elements. */
  readonly instances: (readonly number[])[]
}

interface ListOptions {
  readonly keep: boolean
  readonly source?: Source | null
  /** See `EntryOptions`. */
  readonly goesByParts?: boolean
}

/** Computes and caches the successor lists of each transition group. */
export class Successors {
  readonly lists: SuccessorLists
  readonly entries: EntryBuilder
  readonly independence: Independence
  /** The number of states expanded, which is also the number of lookups of each group without a source. */
  expansions = 0
  /** The disabled groups, by their index in the current grouping. */
  disabled: DisabledGroups = new DisabledGroups(0)
  readonly #runtime: Runtime
  readonly #actions: ActionTable
  readonly #memoize: boolean
  readonly #lookup: (trie: Trie) => Lookup
  readonly #trie: Trie = new Trie()
  #groups: readonly TransitionGroup[] | null = null
  /** The trie root for each instance that takes its argument from a source. */
  readonly #roots: number[] = []

  constructor(runtime: Runtime, actions: ActionTable, memoize: boolean, lookup: (trie: Trie) => Lookup) {
    this.#runtime = runtime
    this.#actions = actions
    this.#memoize = memoize
    this.#lookup = lookup
    const { program, memo, values } = runtime
    this.entries = new EntryBuilder(runtime, actions)
    this.lists = new SuccessorLists(program.actions.length)
    this.independence = new Independence(memo.probes, values, (instance) => actions.elementOf(instance))
  }

  /** Whether step properties are also checked for temporary lists. Cached lists are always checked. */
  checksTemporaryLists = true

  get bytes(): number {
    return this.#trie.bytes + this.lists.bytes + this.disabled.bytes
  }

  /** The number of distinct slot combinations whose successors are cached. */
  get combinations(): number {
    return (this.#groups ?? []).reduce((sum, { cache: known }) => sum + known.foundByParts, this.lists.count)
  }

  /** Returns the transition groups in the model's order. The grouping does not depend on `state`, so any state will do. */
  groups(state: Int32Array): readonly TransitionGroup[] {
    return this.#groups ?? this.#setGroups(this.#actions.groups.flatMap((members) => this.#initialGroups(members, state)))
  }

  /** Returns the offset in `lists` of the successors of a group without a source. */
  listOfGroup(group: TransitionGroup, state: Int32Array): number {
    const { members, useful, cache: known } = group
    const keep = useful.on
    if (keep) {
      const list = known.find(state)
      if (list >= 0) return list
      useful.miss(this.expansions)
      group.together.miss(this.expansions)
      if (!group.together.on || !useful.on) this.#split(group)
    }
    const reads: number[] = []
    const list = this.#buildList(this.#actions.instancesOf(members, state, reads), reads, state, {
      keep,
      goesByParts: keep && known.goesByParts,
    })
    if (keep) known.record(reads, state, list)
    return list
  }

  /** Returns the instances that take an element of the group's source collection in `state`. */
  instancesTaking({ members: [member = 0], instances }: TransitionGroup, source: Source, state: Int32Array): readonly number[] {
    const value = state[source.slot] as number
    const cached = instances[value]
    if (cached !== undefined) return cached
    const found = this.#actions.instancesFrom(member, source, value)
    instances[value] = found
    return found
  }

  /** Returns the offset in `lists` of the successors of one instance from `instancesTaking`. */
  listOfInstance(instance: number, { useful, source }: TransitionGroup, state: Int32Array): number {
    const keep = useful.on
    if (keep) {
      useful.lookups++
      this.#roots[instance] ??= this.#trie.root()
      const list = this.#trie.find(this.#roots[instance] as number, state)
      if (list >= 0) return list
      useful.miss(useful.lookups)
    }
    const list = this.#buildList([instance], [], state, { keep, source })
    if (keep) this.#trie.record(this.#roots[instance] as number, this.lists.slotsOf(list), wholeSlots, state, list)
    return list
  }

  /** Builds a temporary list for only the instances of `actions` that `wanted` accepts, and returns its offset. */
  listOfSelected(actions: ReadonlySet<number>, wanted: (instance: number) => boolean, state: Int32Array): number {
    const members = [...actions].flatMap((action) => this.#actions.membersOf(action))
    const reads: number[] = []
    return this.#buildList(this.#actions.instancesOf(members, state, reads).filter(wanted), reads, state, { keep: false })
  }

  /**
   * Builds the list of the enabled outcomes of `instances`, and returns its offset.
   * @param reads the probes that selected the instances (none if they come from a source); receives the rest of the list's read set
   */
  #buildList(
    instances: readonly number[],
    reads: number[],
    state: Int32Array,
    { keep, source = null, goesByParts = false }: ListOptions,
  ): number {
    const enabled: EnabledOutcome[] = []
    const common = keep ? reads.slice() : reads
    for (const instance of instances) {
      const before = reads.length
      if (!this.#actions.isEnabled(instance, state, reads)) continue
      this.#actions.eachOutcome(instance, state, reads, (chosen, done) => {
        const number = keep ? this.independence.internOutcome(chosen, [...common, ...reads.slice(before)], done, source) : 0
        enabled.push({ instance: chosen, done, number })
      })
    }
    const { memo, values } = this.#runtime
    const entries = this.entries.build(enabled, state, reads, { goesByParts, checksProperties: keep || this.checksTemporaryLists })
    const list = this.lists.begin(keep, keep ? memo.probes.slotsOf(reads) : [])
    for (const entry of entries) this.lists.add(list, entry)
    values.fresh = true
    return list
  }

  #initialGroups(members: readonly number[], state: Int32Array): TransitionGroup[] {
    const parts: { members: number[]; source: Source | null }[] = []
    for (const member of members) {
      const source = this.#actions.sourceOf(member, state)
      const last = parts.at(-1)
      if (source === null && last?.source === null) last.members.push(member)
      else parts.push({ members: [member], source })
    }
    return parts.map(({ members, source }) => this.#createGroup(members, source))
  }

  #createGroup(members: readonly number[], source: Source | null): TransitionGroup {
    const known = this.#lookup(this.#trie)
    return { members, source, useful: new MemoPolicy(this.#memoize), together: createSplitPolicy(), cache: known, instances: [] }
  }

  /** Splits a group by the slots that its members read, if they differ enough. */
  #split(group: TransitionGroup): void {
    group.together = createSplitPolicy()
    const slotsOf = (member: number): ReadonlySet<number> => this.#actions.slotsOf(member)
    // Before caching is disabled for the whole group, split it more finely. A single guard over all servers may be causing the misses.
    const subgroups = group.useful.on ? groupByReads(group.members, slotsOf, true) : groupByEqualReads(group.members, slotsOf)
    if (subgroups.length === 1) return
    this.#setGroups(
      (this.#groups ?? []).flatMap((existing) =>
        existing === group ? subgroups.map((members) => this.#createGroup(members, null)) : [existing],
      ),
    )
  }

  #setGroups(parts: readonly TransitionGroup[]): readonly TransitionGroup[] {
    this.#groups = parts
    this.disabled = new DisabledGroups(parts.length)
    return parts
  }
}
