/** Converts between values and the TLA+ text that represents them in model states. */
import { invariant } from '../../core/invariant.ts'
import { FunctionValue, functionOf, ListedSet, modelValue, sequence, setOf, type TlaValue, textOf, weakenValues } from './value.ts'

const byText = new Map<string, TlaValue>()

export function storedText(value: TlaValue): string {
  const text = textOf(value)
  if (value instanceof ListedSet || value instanceof FunctionValue) {
    if (value.isStored) return text
    value.isStored = true
  }
  byText.set(text, value)
  return text
}

export function storedValue(text: string): TlaValue {
  const cached = byText.get(text)
  if (cached !== undefined) return cached
  // The value was stored by another process, as happens in a resumed search.
  const value = parseValueText(text)
  byText.set(text, value)
  return value
}

/** Stops keeping stored values alive. Their texts remain valid, because `storedValue` parses a text that it does not know. */
export function releaseStoredValues(): void {
  byText.clear()
  weakenValues()
}

const token = /"(?:[^"\\]|\\.)*"|<<|>>|\|->|:>|@@|[[\]{}(),]|[^\s[\]{}(),>]+/g

/** Parses the output of `textOf`. */
export function parseValueText(text: string): TlaValue {
  const tokens = text.match(token) ?? []
  let at = 0
  const next = (): string => {
    const found = tokens[at++]
    invariant(found !== undefined, 'a stored value must not be truncated')
    return found
  }
  const until = <T>(end: string, member: () => T): T[] => {
    const members: T[] = []
    for (; tokens[at] !== end; members.push(member())) if (members.length > 0) at++
    at++
    return members
  }
  const entry = (argument: TlaValue): [TlaValue, TlaValue] => {
    at++
    return [argument, value()]
  }
  const value = (): TlaValue => {
    const first = next()
    if (first === '{') return setOf(until('}', value))
    if (first === '<<') return sequence(until('>>', value))
    if (first === '[') return functionOf(until(']', () => entry(next())))
    if (first === '(') return functionOf(until(')', () => entry(value())))
    if (first === 'TRUE' || first === 'FALSE') return first === 'TRUE'
    return /^(".*|-?\d+)$/s.test(first) ? (JSON.parse(first) as string | number) : modelValue(first)
  }
  return value()
}
