/**
 * Generators of model source fragments. Models are generated as text, so that a failing one can be pasted into a file. `$e` and `$x` are
 * placeholders for the `each` and `over` arguments converted to numbers, and `$X` for the unconverted `over` argument.
 */
import fc from 'fast-check'

export type Code = fc.Arbitrary<string>

export const slotNames = [
  'n',
  'mode',
  'rec',
  'list',
  'rows',
  'map',
  'any',
  'num',
  'node',
  'bag',
  'bags',
  'queue',
  'queues',
  'set',
  'sets',
  'net',
] as const
export type SlotName = (typeof slotNames)[number]

/** A template tag that fills its holes from arbitraries. */
export function code(parts: TemplateStringsArray, ...holes: Code[]): Code {
  return fc.tuple(...holes).map((texts) => parts.reduce((all, part, i) => `${all}${texts[i - 1]}${part}`))
}

export function oneOf<T>(...choices: fc.Arbitrary<T>[]): fc.Arbitrary<T> {
  return fc.oneof(...choices)
}

export const text = (...choices: string[]): Code => fc.constantFrom(...choices)

/** Generates an index below `count`, usually that of the acting process. */
export function index(count: number, e: Code): Code {
  return fc.oneof(
    { weight: 4, arbitrary: text(`$e % ${count}`) },
    { weight: 2, arbitrary: text('0', '1') },
    { weight: 1, arbitrary: code`(${e}) % ${text(String(count))}` },
  )
}

/** Generates a small number to store. */
export function small(e: Code): Code {
  return oneOf(code`(${e}) % c.m`, code`(${e} + 1) % c.m`, text('1', '$e % c.m', '$x % c.m'))
}

/** Generates messages and collection elements, including equal records with different key orders. */
export function elements(e: Code, withRec: boolean): Code {
  const v = small(e)
  const plain = [v, code`{ k: ${v}, v: 0 }`, code`{ v: 0, k: ${v} }`, code`[${v}]`, text("'p'", 'null', '$X')]
  return withRec ? oneOf(...plain, text('s.rec.b')) : oneOf(...plain)
}

/** Generates a pattern for `where` that matches some or all of the record elements. */
export function pattern(e: Code): Code {
  return oneOf(text('{ v: 0 }'), code`{ k: ${small(e)} }`)
}
