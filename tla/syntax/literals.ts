/** Parses the values and paths that logs write in TLA+ notation. */
import { UserError } from '../../core/errors.ts'
import { functionOf, modelValue, sequence, setOf, TlaEvaluationError, type TlaValue } from '../values/value.ts'
import { Cursor } from './cursor.ts'
import { tokenize } from './tokens.ts'

/** Parses a value as TLC prints it, in any spacing and order. A name is a model value. Returns `null` for any other text. */
export function parseLiteral(text: string): TlaValue | null {
  return parseWhole(text, (parser) => parser.value())
}

/** Parses a variable with applications and field selections, such as `queue[1].key`. Returns `null` for any other text. */
export function parsePath(text: string): { readonly variable: string; readonly path: readonly TlaValue[] } | null {
  return parseWhole(text, (parser) => ({ variable: parser.word(), path: parser.selectors() }))
}

function parseWhole<T>(text: string, read: (parser: LiteralParser) => T): T | null {
  // The lexer drops the backslash of an escape that TLA+ lacks, which would give another string.
  if (text.match(/\\./gs)?.some((pair) => !/["\\tnfr]$/.test(pair))) return null
  try {
    const parser = new LiteralParser(tokenize(text, 'value'))
    const found = parser.parse(() => read(parser))
    return parser.token.kind === 'end' ? found : null
  } catch (error) {
    if (error instanceof UserError || error instanceof TlaEvaluationError) return null
    throw error
  }
}

class LiteralParser extends Cursor {
  value(): TlaValue {
    const first = this.#operand()
    if (!this.skip(':>')) return first
    const entries: [TlaValue, TlaValue][] = [[first, this.#operand()]]
    while (this.skip('@@')) entries.push(this.#entry(this.#operand(), ':>', () => this.#operand()))
    return this.#function(entries)
  }

  selectors(): TlaValue[] {
    const path: TlaValue[] = []
    for (;;) {
      if (this.skip('.')) path.push(this.word())
      else if (this.skip('[')) {
        const args = this.list(() => this.value())
        this.take(']')
        path.push(args.length === 1 ? (args[0] as TlaValue) : sequence(args))
      } else return path
    }
  }

  #operand(): TlaValue {
    const { kind, text } = this.token
    if (kind === 'number' || kind === 'string') {
      this.at++
      return kind === 'number' ? Number(text) : text
    }
    if (this.skip('-')) return this.token.kind === 'number' ? 0 - (this.#operand() as number) : this.fail('a number')
    if (this.skip('{')) return setOf(this.#until('}', () => this.value()))
    if (this.skip('<<')) return sequence(this.#until('>>', () => this.value()))
    if (this.skip('[')) return this.#function(this.#until(']', () => this.#entry(this.word(), '|->', () => this.value())))
    if (this.skip('(')) {
      const value = this.value()
      this.take(')')
      return value
    }
    const name = this.word()
    return name === 'TRUE' || name === 'FALSE' ? name === 'TRUE' : modelValue(name)
  }

  #until<T>(end: string, read: () => T): T[] {
    const members = this.is(end) ? [] : this.list(read)
    this.take(end)
    return members
  }

  #entry(argument: TlaValue, arrow: string, read: () => TlaValue): [TlaValue, TlaValue] {
    this.take(arrow)
    return [argument, read()]
  }

  #function(entries: readonly (readonly [TlaValue, TlaValue])[]): TlaValue {
    const value = functionOf(entries)
    return value.values.length === entries.length ? value : this.fail('distinct arguments')
  }
}
