/** Generates small register histories, and applies one damage to them. */
import fc from 'fast-check'

/** The fields of one event. */
export type Fields = Readonly<Record<string, string | number | null>>

/** One step of a client: its operation, how that completes, and whether a read is stale. */
const step = fc.record({
  process: fc.nat(2),
  f: fc.constantFrom('write', 'read'),
  end: fc.constantFrom('ok', 'ok', 'ok', 'ok', 'info', 'fail'),
  isStale: fc.boolean(),
})

/**
 * Generates the events of clients that share one register. Each step invokes an operation, or completes the client's open one. A read
 * returns the latest value, or the previous one if it is stale.
 */
export const histories: fc.Arbitrary<readonly Fields[]> = fc.array(step, { minLength: 8, maxLength: 14 }).map((steps) => {
  const events: Fields[] = []
  const open = new Map<number, Fields>()
  const crashed = new Set<number>()
  const values: (number | null)[] = [null, null]
  for (const { process, f, end, isStale } of steps) {
    if (crashed.has(process)) continue
    const call = open.get(process)
    const at = { time: 10 * events.length }
    if (call === undefined) {
      const called = { process, type: 'invoke', f, value: f === 'write' ? values.length : null, ...at }
      if (f === 'write') values.push(values.length)
      open.set(process, called)
      events.push(called)
      continue
    }
    open.delete(process)
    if (end === 'info') crashed.add(process)
    const read = values.at(isStale ? -2 : -1) as number | null
    events.push({ ...call, type: end, value: call['f'] === 'read' && end === 'ok' ? read : (call['value'] as number | null), ...at })
  }
  return events
})

const otherNames: Readonly<Record<string, readonly string[]>> = {
  process: ['client', 'Process', 'x'],
  type: ['kind', 'tpye', 'x'],
  f: ['op', 'F', 'x'],
  value: ['val', 'result', 'x'],
  time: ['ts', 'tiem', 'x'],
  key: ['k', 'Key', 'x'],
}

/** A change to one line or field. `line`, `to` and `field` are reduced modulo the number of choices. */
export interface Damage {
  readonly kind: 'none' | 'drop line' | 'move line' | 'drop field' | 'rename field' | 'move field'
  readonly line: number
  readonly to: number
  readonly field: number
  readonly name: number
}

export const damages: fc.Arbitrary<Damage> = fc.record({
  kind: fc.constantFrom<Damage['kind'][]>('none', 'drop line', 'move line', 'drop field', 'rename field', 'move field'),
  line: fc.nat(),
  to: fc.nat(),
  field: fc.nat(),
  name: fc.nat(2),
})

export function applyDamage(events: readonly Fields[], { kind, line, to, field, name }: Damage): Fields[] {
  const result = [...events]
  const at = line % events.length
  const event = events[at] as Fields
  const fields = Object.keys(event)
  const chosen = fields[field % fields.length] as string
  const { [chosen]: value = null, ...rest } = event
  switch (kind) {
    case 'none':
      return result
    case 'drop line':
      return result.toSpliced(at, 1)
    case 'move line':
      return result.toSpliced(at, 1).toSpliced(to % events.length, 0, event)
    case 'drop field':
      return result.with(at, rest)
    case 'rename field':
      return result.with(at, { ...rest, [otherNames[chosen]?.[name] ?? 'x']: value })
    case 'move field': {
      const other = to % events.length
      return other === at ? result : result.with(at, rest).with(other, { ...(events[other] as Fields), [chosen]: value })
    }
  }
}
