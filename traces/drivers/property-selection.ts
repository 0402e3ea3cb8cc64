/** Selects the properties of real nodes to check. Which ones exist depends on the constants, so each search resolves the selection. */
import { type CheckOptions, type Model, program } from '../../checker/index.ts'
import { badOption } from '../../core/errors.ts'

export interface PropertySelection extends Pick<CheckOptions, 'properties'> {
  /** The names of properties not to check, so that a known violation does not hide others. The result lists them. Defaults to none. */
  readonly skipProperties?: readonly string[]
}

export function isSelected(name: string, { properties = [], skipProperties = [] }: PropertySelection): boolean {
  return (properties.length === 0 || properties.includes(name)) && !skipProperties.includes(name)
}

/**
 * Returns the option `properties` of a search that makes the selection.
 * @throws UserError if a name is unknown, or no property remains
 */
export function resolveSelection(model: Model, options: PropertySelection & Pick<CheckOptions, 'constants'>): readonly string[] {
  const { constants = {}, properties = [], skipProperties = [] } = options
  if (!Array.isArray(skipProperties)) throw badOption("skipProperties must be an array of property names, such as ['commitGrows']")
  const named = program(model, { constants, properties: [...properties, ...skipProperties] })
  if (skipProperties.length === 0) return properties
  const remaining = [...named.properties.keys(), ...named.unchecked].filter((name) => isSelected(name, options))
  if (remaining.length === 0)
    throw badOption(`skipping ${skipProperties.join(', ')} leaves no property to check; skip fewer, or select others`)
  return remaining
}

/** Returns a sentence that names the skipped properties, if there are any. */
export function describeSkipped({ skipProperties = [] }: PropertySelection): string[] {
  return skipProperties.length === 0
    ? []
    : [`These properties were skipped, and may be violated: ${[...new Set(skipProperties)].join(', ')}.`]
}
