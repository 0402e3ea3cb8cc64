/** Expands `--sweep` and `--seeds` into one check for each combination of their values. */
import { UserError } from '../../core/errors.ts'
import { assigned } from '../commands/command.ts'
import { type CheckRequest, quoted } from '../output/reproduce.ts'

/** A larger sweep is almost certainly a typo, such as `1..1000000` for `1..10`. */
const requestsMax = 10_000

export interface Sweep {
  /** Each entry is `name=from..to` or `name=value,value`. */
  readonly sweep?: readonly string[]
  /** A range `from..to`, or a list of values. */
  readonly seeds?: string
}

/**
 * Returns one request for each combination. The seed varies fastest, then the last constant.
 * @throws UserError `bad-option`
 */
export function requestsOf(request: CheckRequest, { sweep = [], seeds }: Sweep): readonly CheckRequest[] {
  const { constants = {}, strategy = 'bfs' } = request
  const swept = Object.entries(assigned(sweep, '--sweep', 'nodes=3..5')).map(([name, text]) => {
    if (Object.hasOwn(constants, name))
      throw new UserError('bad-option', `constant ${name} is set by --set and --sweep; remove one of them`)
    return { name, values: valuesOf(text, `--sweep ${name}=`) }
  })
  if (seeds !== undefined && strategy !== 'random' && strategy !== 'pct')
    throw new UserError('bad-option', '--seeds is for random walks; add --strategy random or --strategy pct')
  const all = [...swept.map(({ values }) => values), ...(seeds === undefined ? [] : [valuesOf(seeds, '--seeds ')])]
  const count = all.reduce((product, values) => product * values.length, 1)
  if (count > requestsMax) throw new UserError('bad-option', `--sweep and --seeds ask for ${count} checks; ask for at most ${requestsMax}`)
  let requests: readonly CheckRequest[] = [request]
  for (const { name, values } of swept)
    requests = requests.flatMap((each) => values.map((value) => ({ ...each, constants: { ...each.constants, [name]: value } })))
  if (seeds === undefined) return requests
  return requests.flatMap((each) => valuesOf(seeds, '--seeds ').map((seed) => ({ ...each, seed: Number(seed) })))
}

function valuesOf(text: string, option: string): readonly string[] {
  const [, from, to] = /^(-?\d+)\.\.(-?\d+)$/.exec(text) ?? []
  if (from === undefined || to === undefined) {
    const values = listed(text).map((value) => value.trim())
    if (values.every((value) => value !== '' && !value.includes('..'))) return [...new Set(values)]
    throw new UserError('bad-option', `${option}${quoted(text)}: expected a range such as 3..5, or values such as 3,5`)
  }
  const [first, last] = [Number(from), Number(to)]
  if (first > last) throw new UserError('bad-option', `${option}${text}: the range is empty; write ${last}..${first}`)
  if (last - first >= requestsMax) throw new UserError('bad-option', `${option}${text}: the range has more than ${requestsMax} values`)
  return Array.from({ length: last - first + 1 }, (_, i) => `${first + i}`)
}

/** Splits at commas, except inside the braces of a TLA+ set. */
function listed(text: string): readonly string[] {
  const values: string[] = []
  for (const piece of text.split(',')) {
    const last = values.at(-1) ?? ''
    values.push(last.split('{').length > last.split('}').length ? `${values.pop()},${piece}` : piece)
  }
  return values
}
