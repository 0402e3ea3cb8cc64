/** Helpers for declaring known bugs and their expected results. */
import type { Bug, Instance } from '../../checker/index.ts'

/** Returns the bugs with `violates` set to `property`. */
export function violating<Name extends string>(
  property: string,
  bugs: Readonly<Record<Name, Omit<Bug, 'violates'>>>,
): Readonly<Record<Name, Bug>> {
  const declared = Object.entries<Omit<Bug, 'violates'>>(bugs).map(([name, bug]) => [name, { ...bug, violates: property }])
  return Object.fromEntries(declared) as Record<Name, Bug>
}

/** The size of a state space in which all properties hold. */
type Size = Pick<Instance, 'distinct' | 'generated' | 'depth' | 'isSlow'>

/**
 * Builds a model's instances: the defaults and, for each bug, one instance with the bug and one with its constants but without it.
 * @param sizes for each bug, the depth at which it is `found` and the size of the correct model. Omit `distinct` to skip the instance
 * without the bug.
 */
export function instancesOf<Name extends string>(
  defaults: Size,
  bugs: Readonly<Record<Name, Bug>>,
  sizes: Readonly<Record<Name, Size & { readonly found: number }>>,
): readonly Instance[] {
  const ofBugs = Object.entries<Size & { readonly found: number }>(sizes).flatMap(([name, { found, ...size }]): Instance[] => {
    const { violates = '', constants = {} } = bugs[name as Name]
    const withBug = { bugs: [name], expect: violates, depth: found, ...(size.isSlow && { isSlow: true }) }
    return size.distinct === undefined ? [withBug] : [withBug, { constants, expect: 'holds', ...size }]
  })
  return [{ expect: 'holds', ...defaults }, ...ofBugs]
}
