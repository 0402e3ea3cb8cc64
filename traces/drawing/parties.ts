/** Display names for lanes. */
import type { Role } from '../../checker/index.ts'
import type { LaneName } from './lanes.ts'

const defaultRole = 'process'

/** Maps lane numbers to names. The model's roles occupy consecutive lanes from 0, and any further lanes are identified by number. */
export class Parties {
  readonly #roles: readonly Role[]
  /** Whether the lanes are nodes that are identified by number alone. */
  readonly areNodes: boolean

  /** @param hasNodes Whether the model speaks of nodes. If it has neither nodes nor roles, every lane is a `process`. */
  constructor(roles: readonly Role[], hasNodes: boolean) {
    this.#roles = roles
    this.areNodes = roles.length === 0 && hasNodes
  }

  /** The number of lanes that belong to a role. */
  get count(): number {
    return this.#roles.reduce((sum, { count }) => sum + count, 0)
  }

  /** Returns a name such as `client 0`. An unnumbered role has no number, and a lane without a role has only its number. */
  nameOf(lane: number): string {
    const member = this.#memberOf(lane)
    return member === null ? String(lane) : member.isNumbered ? `${member.role} ${member.number}` : member.role
  }

  /** Like `nameOf`, but returns `node 3` for a lane without a role. */
  titleOf(lane: number): string {
    return this.#memberOf(lane) === null ? `node ${lane}` : this.nameOf(lane)
  }

  /** Returns a lane's name for use next to `other`: only its number if both have the same role. */
  relativeNameOf(lane: number, other: number | null): string {
    const [member, near] = [this.#memberOf(lane), other === null ? null : this.#memberOf(other)]
    return member?.isNumbered && member.role === near?.role ? String(member.number) : this.nameOf(lane)
  }

  /** Returns an abbreviation such as `c0`: the shortest unique prefix of the role, and the number. */
  shortNameOf(lane: number): LaneName {
    const member = this.#memberOf(lane)
    if (member === null) return { role: '', number: String(lane) }
    return { role: this.#shortRole(member.role), number: member.isNumbered ? String(member.number) : '' }
  }

  /** Returns each abbreviated role together with its full name. */
  legend(): readonly (readonly [short: string, name: string])[] {
    if (this.#roles.length === 0) return this.areNodes ? [] : [[this.#shortRole(defaultRole), defaultRole]]
    return this.#roles.flatMap(({ name, count }) =>
      count === 0 || this.#shortRole(name) === name ? [] : [[this.#shortRole(name), name] as const],
    )
  }

  #memberOf(lane: number): { readonly role: string; readonly number: number; readonly isNumbered: boolean } | null {
    if (this.#roles.length === 0) return this.areNodes ? null : { role: defaultRole, number: lane, isNumbered: true }
    let first = 0
    for (const { name, count, isNumbered } of this.#roles) {
      if (lane < first + count) return { role: name, number: lane - first, isNumbered }
      first += count
    }
    return null
  }

  #shortRole(role: string): string {
    const others = this.#roles.filter(({ name }) => name !== role)
    const length = [...role].findIndex((_, i) => others.every(({ name }) => !name.startsWith(role.slice(0, i + 1)))) + 1
    // The opening quote of a TLA+ string says nothing.
    return length === 0 ? role : role.slice(length > 1 && role.startsWith('"') ? 1 : 0, length)
  }
}
