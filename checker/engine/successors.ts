/**
 * The successors of what a process can see of a state, as lists that are made once. The model's functions run only while a list is made.
 *
 * Sources: transition caching on dependency matrices (Blom, van de Pol & Weber, LTSmin, CAV 2010); here the matrix is
 * observed while the functions run instead of being declared.
 */

import type { Lookup } from '../memo/lookup.ts'
import { MemoPolicy } from '../memo/memo.ts'
import { grouped, groupedAlike, togetherness } from '../memo/read-groups.ts'
import { Trie, wholeSlots } from '../memo/trie.ts'
import type { ActionTable, Runtime, Source } from './action-table.ts'
import { IdleParts } from './disabled-groups.ts'
import { type Enabled, Entries } from './entries.ts'
import { Independence } from './independence.ts'
import { SuccessorLists } from './lists.ts'

/**
 * Neighbours in the model's order whose successors are found together. Members of one process depend on little more than its own slots, and
 * have one list, until it turns out that too many of these are made: members that read other slots than their neighbours then have lists of their
 * own. A member whose argument is taken from a collection, such as an inbox, stands alone and has a list for each argument, which
 * does not depend on what else is in the collection.
 */
export interface ListPart {
  readonly members: readonly number[]
  readonly useful: MemoPolicy
  /** Whether the members still have one list. */
  together: MemoPolicy
  readonly known: Lookup
  readonly source: Source | null
  /** By value of the source's slot, the instances for its arguments. */
  readonly instances: (readonly number[])[]
}

interface ListOptions {
  readonly keep: boolean
  readonly source?: Source | null
  /** See `Entries.of`. */
  readonly goesByParts?: boolean
}

export class Successors {
  readonly lists: SuccessorLists
  readonly entries: Entries
  readonly independence: Independence
  /** How many states were expanded; each looks every part with a single list up once. */
  expansions = 0
  /** By their places in `parts`. */
  idle: IdleParts = new IdleParts(0)
  readonly #runtime: Runtime
  readonly #actions: ActionTable
  readonly #memoize: boolean
  readonly #lookup: (trie: Trie) => Lookup
  readonly #trie: Trie = new Trie()
  #parts: readonly ListPart[] | null = null
  /** By instance, the root of its lists, where it has lists of its own. */
  readonly #roots: number[] = []

  constructor(runtime: Runtime, actions: ActionTable, memoize: boolean, lookup: (trie: Trie) => Lookup) {
    this.#runtime = runtime
    this.#actions = actions
    this.#memoize = memoize
    this.#lookup = lookup
    const { program, memo, values } = runtime
    this.entries = new Entries(runtime, actions)
    this.lists = new SuccessorLists(program.actions.length)
    this.independence = new Independence(memo.probes, values, (instance) => actions.elementOf(instance))
  }

  /** Whether lists that are not kept tell which properties steps violate. */
  isJudging = true

  get bytes(): number {
    return this.#trie.bytes + this.lists.bytes + this.idle.bytes
  }

  /** Of how many combinations of slots it is known what they lead to. */
  get combinations(): number {
    return (this.#parts ?? []).reduce((sum, { known }) => sum + known.foundByParts, this.lists.count)
  }

  /** In the model's order. Any state will do: what a part is does not depend on it. */
  parts(state: Int32Array): readonly ListPart[] {
    return this.#parts ?? this.#setParts(this.#actions.groups.flatMap((members) => this.#cut(members, state)))
  }

  /** The successors that a part with a single list has in a state, as a position in `lists`. */
  of(part: ListPart, state: Int32Array): number {
    const { members, useful, known } = part
    const keep = useful.on
    if (keep) {
      const list = known.find(state)
      if (list >= 0) return list
      useful.miss(this.expansions)
      part.together.miss(this.expansions)
      if (!part.together.on || !useful.on) this.#divide(part)
    }
    const reads: number[] = []
    const list = this.#list(this.#actions.instancesOf(members, state, reads), reads, state, {
      keep,
      goesByParts: keep && known.goesByParts,
    })
    if (keep) known.record(reads, state, list)
    return list
  }

  /** The instances that take their argument from what the source of a part holds in a state. */
  taking({ members: [member = 0], instances }: ListPart, source: Source, state: Int32Array): readonly number[] {
    const value = state[source.slot] as number
    const known = instances[value]
    if (known !== undefined) return known
    const found = this.#actions.instancesFrom(member, source, value)
    instances[value] = found
    return found
  }

  /** The successor by one such instance, as a position in `lists`. */
  by(instance: number, { useful, source }: ListPart, state: Int32Array): number {
    const keep = useful.on
    if (keep) {
      useful.lookups++
      this.#roots[instance] ??= this.#trie.root()
      const list = this.#trie.find(this.#roots[instance] as number, state)
      if (list >= 0) return list
      useful.miss(useful.lookups)
    }
    const list = this.#list([instance], [], state, { keep, source })
    if (keep) this.#trie.record(this.#roots[instance] as number, this.lists.slotsOf(list), wholeSlots, state, list)
    return list
  }

  /** The successors by a few instances, which `wanted` accepts, as a list that is not kept; for whoever would not use the others. */
  some(actions: ReadonlySet<number>, wanted: (instance: number) => boolean, state: Int32Array): number {
    const members = [...actions].flatMap((action) => this.#actions.membersOf(action))
    const reads: number[] = []
    return this.#list(this.#actions.instancesOf(members, state, reads).filter(wanted), reads, state, { keep: false })
  }

  /**
   * Lists those of some instances that are enabled. `reads` has what it depends on that they are the ones to ask, where they are not taken
   * from a source, and gets all that the list depends on.
   */
  #list(
    instances: readonly number[],
    reads: number[],
    state: Int32Array,
    { keep, source = null, goesByParts = false }: ListOptions,
  ): number {
    const enabled: Enabled[] = []
    const common = keep ? reads.slice() : reads
    for (const instance of instances) {
      const before = reads.length
      if (!this.#actions.isEnabled(instance, state, reads)) continue
      this.#actions.eachOutcome(instance, state, reads, (chosen, done) => {
        const number = keep ? this.independence.numberOf(chosen, [...common, ...reads.slice(before)], done, source) : 0
        enabled.push({ instance: chosen, done, number })
      })
    }
    const { memo, values } = this.#runtime
    const entries = this.entries.of(enabled, state, reads, { goesByParts, isJudged: keep || this.isJudging })
    const list = this.lists.begin(keep, keep ? memo.probes.slotsOf(reads) : [])
    for (const entry of entries) this.lists.add(list, entry)
    values.fresh = true
    return list
  }

  #cut(members: readonly number[], state: Int32Array): ListPart[] {
    const parts: { members: number[]; source: Source | null }[] = []
    for (const member of members) {
      const source = this.#actions.sourceOf(member, state)
      const last = parts.at(-1)
      if (source === null && last?.source === null) last.members.push(member)
      else parts.push({ members: [member], source })
    }
    return parts.map(({ members, source }) => this.#part(members, source))
  }

  #part(members: readonly number[], source: Source | null): ListPart {
    const known = this.#lookup(this.#trie)
    return { members, source, useful: new MemoPolicy(this.#memoize), together: togetherness(), known, instances: [] }
  }

  /** Gives members lists of their own where they read less than all of them do. */
  #divide(part: ListPart): void {
    part.together = togetherness()
    const slotsOf = (member: number): ReadonlySet<number> => this.#actions.slotsOf(member)
    // Before remembering is given up for all of them: it may be one guard over all servers that spoils it.
    const groups = part.useful.on ? grouped(part.members, slotsOf, true) : groupedAlike(part.members, slotsOf)
    if (groups.length === 1) return
    this.#setParts((this.#parts ?? []).flatMap((known) => (known === part ? groups.map((members) => this.#part(members, null)) : [known])))
  }

  #setParts(parts: readonly ListPart[]): readonly ListPart[] {
    this.#parts = parts
    this.idle = new IdleParts(parts.length)
    return parts
  }
}
