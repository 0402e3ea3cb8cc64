import { expect, it } from 'vitest'
import { defineSpec, type HistoryEvent, verify } from './index.ts'

it('gives an operation the default of its argument if the history has none', () => {
  const spec = defineSpec({
    name: 'total',
    initial: 0,
    operations: { add: (total, amount = 1 as never) => ({ state: total + amount }), read: (total) => ({ returns: total }) },
  })
  const history: HistoryEvent[] = [
    { index: 0, process: 0, type: 'invoke', f: 'add', value: null },
    { index: 1, process: 0, type: 'ok', f: 'add', value: null },
    { index: 2, process: 0, type: 'invoke', f: 'read', value: null },
    { index: 3, process: 0, type: 'ok', f: 'read', value: 1 },
  ]
  expect(verify(history, spec).verdict).toBe('holds')
})
