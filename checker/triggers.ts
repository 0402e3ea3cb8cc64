/**
 * Records which `leadsTo` properties a search has put to the test. Each gets a hidden `sometimes` property for its first condition, the
 * trigger, so that every kind of search and walk reports it as it does any other witness.
 */
import type { Program } from './language/program.ts'
import type { Property } from './language/properties.ts'

/** The suffix of the hidden properties' names. Users see it if a trigger throws an error. */
const suffix = ' (first condition of leadsTo)'

/** Returns the name of the hidden property that belongs to a `leadsTo` property. */
export function triggerNameOf(property: string): string {
  return `${property}${suffix}`
}

export function isTriggerName(name: string): boolean {
  return name.endsWith(suffix)
}

/** Returns the compiled model with a hidden property for each trigger. */
export function addTriggers(instance: Program): Program {
  const extended = replaceProperties(instance, appendTriggers)
  return extended.properties.size === instance.properties.size ? instance : extended
}

/** Returns the compiled model with the properties that `replace` derives from its own. */
export function replaceProperties(instance: Program, replace: (properties: readonly NamedProperty[]) => NamedProperty[]): Program {
  const { model } = instance
  // Walks and the audit declare the properties again, to evaluate them on ordinary objects.
  const declare: typeof model.spec.properties = (...args) => Object.fromEntries(replace(Object.entries(model.spec.properties(...args))))
  const properties = new Map(replace([...instance.properties]))
  return { ...instance, properties, model: { ...model, spec: { ...model.spec, properties: declare } } }
}

type NamedProperty = readonly [name: string, property: Property]

function appendTriggers(properties: readonly NamedProperty[]): NamedProperty[] {
  const triggers = properties.flatMap(([name, property]): NamedProperty[] =>
    property.kind === 'leadsTo' && property.from !== null
      ? [[triggerNameOf(name), { kind: 'sometimes', sentence: property.sentence, parts: { '': property.from } }]]
      : [],
  )
  return [...properties, ...triggers]
}
