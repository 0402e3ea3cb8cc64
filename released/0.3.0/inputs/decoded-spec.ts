import { defineSpec } from 'counterpoint/histories'

interface Row {
  readonly who: number
  readonly request: readonly [string, number]
  readonly reply: number
  readonly span: readonly [number, number]
}

export default defineSpec({
  name: 'sum',
  initial: 0,
  operations: { add: (sum, input) => ({ state: sum + Number(input), returns: sum + Number(input) }) },
  partition: () => null,
  decode: ({ who, request: [f, input], reply, span: [start, end] }: Row) => ({ process: who, f, input, output: reply, start, end }),
})
