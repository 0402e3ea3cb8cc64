/** Structural diff of TLA+ values. States store them as text in TLA+ notation, and a trace must be drawable without its specification. */
import type { Json } from '../../core/json.ts'
import { visible } from '../../core/text/text.ts'
import { alignSequences } from './alignment.ts'
import { diff, maxPathLength, type ValueChange } from './diff.ts'

/** The length of the longest value that is shown whole, which is then easier to read than its changed parts. */
const maxWholeLength = 48

/** A set or a sequence with its elements, or a record or function with its values by path suffix, such as `.term` or `[n1]`. */
type Compound =
  | { readonly kind: 'set' | 'sequence'; readonly elements: readonly string[] }
  | { readonly kind: 'function'; readonly entries: ReadonlyMap<string, string> }

/** Like `diff`, for the values of a TLA+ slot. Reports the added and removed elements and the changed paths of a long value. */
export function diffTlaValues(before: Json, after: Json, path: string): ValueChange[] {
  return typeof before === 'string' && typeof after === 'string' ? diffTexts(before, after, path) : diff(before, after, path)
}

function diffTexts(before: string | undefined, after: string | undefined, path: string): ValueChange[] {
  if (before === after) return []
  const whole = [{ path, ...(before !== undefined && { before: toJson(before) }), ...(after !== undefined && { after: toJson(after) }) }]
  if (before === undefined || after === undefined || Math.max(before.length, after.length) <= maxWholeLength) return whole
  if (path.length > maxPathLength) return whole
  const [was, is] = [parseCompound(before), parseCompound(after)]
  if (was === null || is === null) return whole
  if (was.kind === 'set' && is.kind === 'set') {
    const [old, now] = [new Set(was.elements), new Set(is.elements)]
    return [
      ...was.elements.flatMap((element) => (now.has(element) ? [] : diffTexts(element, undefined, path))),
      ...is.elements.flatMap((element) => (old.has(element) ? [] : diffTexts(undefined, element, path))),
    ]
  }
  if (was.kind === 'set' || is.kind === 'set') return whole
  if (was.kind === 'sequence' && is.kind === 'sequence')
    return alignSequences(was.elements, is.elements).flatMap((edit) =>
      diffTexts(was.elements[edit.before ?? -1], is.elements[edit.after ?? -1], `${path}[${(edit.after ?? edit.before ?? 0) + 1}]`),
    )
  const [old, now] = [entriesOf(was), entriesOf(is)]
  return [...new Set([...old.keys(), ...now.keys()])].flatMap((key) => diffTexts(old.get(key), now.get(key), `${path}${visible(key)}`))
}

function entriesOf(value: Compound): ReadonlyMap<string, string> {
  return value.kind === 'function' ? value.entries : new Map(value.elements.map((element, i) => [`[${i + 1}]`, element]))
}

/** Converts the text of a TLA+ integer to a number, because `literal` would quote a string. Returns other text unchanged. */
function toJson(text: string): Json {
  return /^-?\d+$/.test(text) ? Number(text) : text
}

/** Splits the outermost level of a value. Returns `null` for a number, string, Boolean or model value. */
function parseCompound(text: string): Compound | null {
  if (text.startsWith('{')) return { kind: 'set', elements: splitOutermost(text.slice(1, -1), ', ') }
  if (text.startsWith('<<')) return { kind: 'sequence', elements: splitOutermost(text.slice(2, -2), ', ') }
  const isRecord = text.startsWith('[')
  if (!isRecord && !text.startsWith('(')) return null
  const entries = splitOutermost(text.slice(1, -1), isRecord ? ', ' : ' @@ ').map((entry) => {
    const [key = '', value = ''] = splitOutermost(entry, isRecord ? ' |-> ' : ' :> ')
    // A function whose arguments are all names is written as a record, so both notations must give the same path.
    const field = isRecord ? key : /^"(\w+)"$/.exec(key)?.[1]
    return [field === undefined ? `[${key}]` : `.${field}`, value] as const
  })
  return { kind: 'function', entries: new Map(entries) }
}

const stringOrPunctuation = /"(?:[^"\\]|\\.)*"|<<|>>|[[\]{}()]|, | @@ | \|-> | :> /g

/** Splits text at the separators that are outside all brackets and strings. */
function splitOutermost(text: string, separator: string): string[] {
  const parts: string[] = []
  let depth = 0
  let start = 0
  for (const { 0: token, index } of text.matchAll(stringOrPunctuation)) {
    if (['<<', '[', '{', '('].includes(token)) depth++
    else if (['>>', ']', '}', ')'].includes(token)) depth--
    else if (depth === 0 && token === separator) {
      parts.push(text.slice(start, index))
      start = index + token.length
    }
  }
  return text === '' ? [] : [...parts, text.slice(start)]
}
