/**
 * Exports a trace in the Informal Trace Format (ITF) of Apalache and Quint; see Apalache's ADR 015. Each slot or slot family becomes a
 * variable. An extra variable, `action`, holds the step that produced the state. Underscores are appended to its name if the model already
 * uses it. The sentence of a narrated step is the `description` in its state's `#meta`.
 */
import type { Json, State } from '../../checker/index.ts'
import { type Drawable, drawable } from '../drawing/drawable.ts'
import { displayArguments } from '../drawing/execution.ts'
import { withoutInternalArguments, withoutInternalState } from '../drawing/internal-state.ts'
import { literal } from '../drawing/literal.ts'
import { expandReferences, parseContents } from '../drawing/tagged-values.ts'
import { type Replay, stepText } from './replay.ts'

/** Serializes a trace as an ITF document. */
export function traceItf(replayed: Replay | Drawable): string {
  const { trace, execution } = drawable(replayed)
  const { plain, stored = execution, internal } = execution
  const { slots, states } = plain === undefined ? execution : withoutInternalState(stored, internal)
  const customEncoding =
    'simulation' in replayed && replayed.program.itf !== null ? { of: replayed.program.itf, view: replayed.simulation.view } : null
  const variables =
    customEncoding === null
      ? [...new Set(slots.map(({ family }) => family))]
      : Object.keys(customEncoding.of(customEncoding.view(states[0] as State)))
  let actionName = 'action'
  while (variables.includes(actionName)) actionName += '_'
  const stateOf = (state: State, i: number): object => {
    const taken = trace.steps[i - 1]
    const step = taken && withoutInternalArguments(taken, execution.internal)
    const slotValues = (): [string, unknown][] =>
      variables.map((variable) => {
        const members = slots.flatMap(({ family, index, type }, at) => {
          if (family !== variable) return []
          const value = itfValue(expandReferences(state[at] as Json, state))
          return [{ index, value: type === 'set' ? { '#set': value } : value }]
        })
        const [only] = members
        const isFamily = members.length > 1 || only?.index !== null
        return [variable, isFamily ? { '#map': members.map(({ index, value }) => [itfValue(index), value]) } : only?.value]
      })
    const values = customEncoding === null ? Object.fromEntries(slotValues()) : customEncoding.of(customEncoding.view(state))
    return {
      '#meta': { index: i, description: execution.steps[i - 1]?.sentence },
      [actionName]:
        step === undefined ? 'init' : stepText({ ...step, args: displayArguments(execution, step.args) }, Number.POSITIVE_INFINITY),
      ...values,
    }
  }
  const document = {
    '#meta': {
      format: 'ITF',
      'format-description': 'https://apalache-mc.org/docs/adr/015adr-trace.html',
      source: trace.driver?.name ?? trace.model,
      description: `${trace.property}: ${trace.message}`,
    },
    vars: [actionName, ...variables],
    ...(trace.loop === undefined ? {} : { loop: trace.loop }),
    states: states.map(stateOf),
  }
  return `${JSON.stringify(document, null, 1)}\n`
}

/** Encodes a value of a state for ITF, which has no fractions, null or references, and reserves field names that start with `#`. */
function itfValue(value: Json): unknown {
  const parsed = parseContents(value)
  switch (parsed.kind) {
    case 'primitive':
      return itfPrimitive(parsed.value)
    case 'literal':
      return /^-?\d+n$/.test(parsed.text) ? { '#bigint': parsed.text.slice(0, -1) } : { '#unserializable': parsed.text }
    case 'date':
      return parsed.text
    case 'reference':
      return { '#unserializable': literal(value) }
    case 'record':
      return Object.fromEntries(parsed.properties.map(([name, part]) => [name.startsWith('#') ? `_${name}` : name, itfValue(part)]))
    case 'array':
      return parsed.elements.map(itfValue)
    default:
      return { [`#${parsed.kind}`]: parsed.elements.map(itfValue) }
  }
}

function itfPrimitive(value: Json): unknown {
  if (typeof value === 'number')
    return Number.isInteger(value) ? { '#bigint': String(BigInt(value)) } : { '#unserializable': String(value) }
  return value ?? { tag: 'None', value: { '#tup': [] } }
}
