/** Display names for lanes. */
import type { Role } from '../../checker/index.ts'
import type { LaneName } from './lanes.ts'

/** Maps lane numbers to names. The model's roles occupy consecutive lanes from 0, and any further lanes are identified by number. */
export class Parties {
  readonly #roles: readonly Role[]

  constructor(roles: readonly Role[]) {
    this.#roles = roles
  }

  /** The number of lanes that belong to a role. */
  get count(): number {
    return this.#roles.reduce((sum, { count }) => sum + count, 0)
  }

  /** Returns a name such as `client 0`. An unnumbered role has no number, and a lane without a role has only its number. */
  nameOf(lane: number): string {
    const place = this.#placeOf(lane)
    return place === null ? String(lane) : place.isNumbered ? `${place.role} ${place.number}` : place.role
  }

  /** Like `nameOf`, but returns `node 3` for a lane without a role. */
  titleOf(lane: number): string {
    return this.#placeOf(lane) === null ? `node ${lane}` : this.nameOf(lane)
  }

  /** Returns a lane's name for use next to `other`: only its number if both have the same role. */
  besideOf(lane: number, other: number | null): string {
    const [place, near] = [this.#placeOf(lane), other === null ? null : this.#placeOf(other)]
    return place?.isNumbered && place.role === near?.role ? String(place.number) : this.nameOf(lane)
  }

  /** Returns an abbreviation such as `c0`: the shortest unique prefix of the role, and the number. */
  shortOf(lane: number): LaneName {
    const place = this.#placeOf(lane)
    if (place === null) return { role: '', number: String(lane) }
    return { role: this.#shortRole(place.role), number: place.isNumbered ? String(place.number) : '' }
  }

  /** Returns each abbreviated role together with its full name. */
  legend(): readonly (readonly [short: string, name: string])[] {
    return this.#roles.flatMap(({ name, count }) =>
      count === 0 || this.#shortRole(name) === name ? [] : [[this.#shortRole(name), name] as const],
    )
  }

  #placeOf(lane: number): { readonly role: string; readonly number: number; readonly isNumbered: boolean } | null {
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
    return length === 0 ? role : role.slice(0, length)
  }
}
