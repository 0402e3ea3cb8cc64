/** Parses TLC configuration files, which name the formulas to check and give values to constants. */
import { UserError } from '../../core/errors.ts'
import { suggest } from '../../core/names.ts'
import { modelValue, setOf, type TlaValue, valueDepthMax } from '../values/value.ts'
import { Cursor } from './cursor.ts'
import { placeText, tokenize } from './tokens.ts'
import type { SourcePlace } from './tree.ts'

/** The value that a configuration gives to a name. `module` is set by the prefix `[Module]`, and selects a definition of that module. */
export type ConfiguredValue = { readonly module: string | null } & (
  | { readonly kind: 'value'; readonly value: TlaValue }
  /** A substitution: `name <- other`. */
  | { readonly kind: 'operator'; readonly name: string }
  /** One case of an operator: `name(1, 2) = value`. */
  | { readonly kind: 'case'; readonly args: readonly TlaValue[]; readonly value: TlaValue }
)

export interface ConfiguredConstant {
  /** The name of a constant or a definition, with any instances before it, as in `I!Limit`. */
  readonly name: string
  readonly place: SourcePlace
  readonly value: ConfiguredValue
}

export interface TlcConfiguration {
  readonly specification: string | null
  readonly init: string | null
  readonly next: string | null
  readonly constants: readonly ConfiguredConstant[]
  readonly invariants: readonly string[]
  readonly properties: readonly string[]
  readonly constraints: readonly string[]
  readonly actionConstraints: readonly string[]
  readonly symmetry: string | null
  readonly view: string | null
  readonly alias: string | null
  readonly postconditions: readonly string[]
  /** The predicates of `_POSSIBLE`, each of which some state or step must satisfy. */
  readonly possible: readonly string[]
  /** The formula of `_PERIODIC`, which TLC evaluates whenever it reports progress. */
  readonly periodic: string | null
  readonly checkDeadlock: boolean
  /** The location of each name in a statement other than CONSTANT. */
  readonly places: ReadonlyMap<string, SourcePlace>
  /** The text of the configuration. */
  readonly text: string
}

const singleStatements = {
  SPECIFICATION: 'specification',
  INIT: 'init',
  NEXT: 'next',
  SYMMETRY: 'symmetry',
  VIEW: 'view',
  ALIAS: 'alias',
  _PERIODIC: 'periodic',
} as const
const listStatements = {
  INVARIANT: 'invariants',
  INVARIANTS: 'invariants',
  PROPERTY: 'properties',
  PROPERTIES: 'properties',
  CONSTRAINT: 'constraints',
  CONSTRAINTS: 'constraints',
  ACTION_CONSTRAINT: 'actionConstraints',
  ACTION_CONSTRAINTS: 'actionConstraints',
  POSTCONDITION: 'postconditions',
  POSTCONDITIONS: 'postconditions',
  _POSSIBLE: 'possible',
} as const
const statements = [...Object.keys(singleStatements), ...Object.keys(listStatements), 'CONSTANT', 'CONSTANTS', 'CHECK_DEADLOCK']

export function parseConfiguration(text: string, file: string): TlcConfiguration {
  // Specifying Systems spells this keyword with a hyphen.
  return { ...new ConfigurationParser(tokenize(text.replace(/\bACTION-CONSTRAINT/g, 'ACTION_CONSTRAINT'), file)).configuration(), text }
}

/** Parses a value in the syntax of configurations: a number, string, Boolean or model value, or a set of these. */
export function parseConstant(text: string, where: string): TlaValue {
  const parser = new ConfigurationParser(tokenize(text, where))
  const value = parser.value()
  return parser.token.kind === 'end' ? value : parser.fail('the end of the value')
}

class ConfigurationParser extends Cursor {
  configuration(): Omit<TlcConfiguration, 'text'> {
    const singles: Record<(typeof singleStatements)[keyof typeof singleStatements], string | null> = {
      specification: null,
      init: null,
      next: null,
      symmetry: null,
      view: null,
      alias: null,
      periodic: null,
    }
    const lists: Record<(typeof listStatements)[keyof typeof listStatements], string[]> = {
      invariants: [],
      properties: [],
      constraints: [],
      actionConstraints: [],
      postconditions: [],
      possible: [],
    }
    const constants: ConfiguredConstant[] = []
    const places = new Map<string, SourcePlace>()
    const formulaName = (): string => {
      places.set(this.token.text, this.place)
      return this.#name()
    }
    let checkDeadlock = true
    while (this.token.kind !== 'end') {
      const { place } = this
      const statement = this.token.text
      // The lexer reads # as the operator /=.
      if (statement === '/=') reject(place, 'expected a statement; a comment begins with \\*, not with #')
      if (!this.skip(...statements)) reject(place, `unknown statement ${statement}${suggest(statement, statements)}`)
      if (statement in singleStatements) {
        const key = singleStatements[statement as keyof typeof singleStatements]
        if (singles[key] !== null) reject(place, `${statement} appears twice; remove one`)
        singles[key] = formulaName()
      } else if (statement in listStatements) {
        while (this.#isName) lists[listStatements[statement as keyof typeof listStatements]].push(formulaName())
      } else if (statement === 'CHECK_DEADLOCK') {
        checkDeadlock = this.skip('TRUE')
        if (!checkDeadlock && !this.skip('FALSE')) this.fail('TRUE or FALSE')
      } else while (this.#isName || this.#isSymbol) constants.push(this.#constant(constants))
    }
    return { ...singles, ...lists, constants, checkDeadlock, places }
  }

  get #isName(): boolean {
    return this.token.kind === 'word' && !statements.includes(this.token.text)
  }

  /** Whether the current token is an operator symbol that is being replaced, as in `++ <- Add`. */
  get #isSymbol(): boolean {
    return this.token.kind === 'symbol' && this.peek(1).text === '<-'
  }

  #name(): string {
    return this.#isName ? this.word() : this.fail('a name')
  }

  #operatorName(): string {
    return this.token.kind === 'symbol' ? (this.tokens[this.at++]?.text as string) : this.#name()
  }

  #constant(earlier: readonly ConfiguredConstant[]): ConfiguredConstant {
    const { place } = this
    let name = this.#operatorName()
    while (this.skip('!')) name += `!${this.#operatorName()}`
    const args = this.skip('(') ? this.list(() => this.value()) : []
    if (args.length > 0) this.take(')')
    const isOperator = args.length === 0 && this.skip('<-')
    if (!isOperator) this.take('=')
    const module = this.skip('[') ? this.#name() : null
    if (module !== null) this.take(']')
    const value: ConfiguredValue = isOperator
      ? { kind: 'operator', name: this.#operatorName(), module }
      : args.length > 0
        ? { kind: 'case', args, value: this.value(), module }
        : { kind: 'value', value: this.value(), module }
    const conflicts = (other: ConfiguredValue): boolean =>
      other.module === module && (other.kind !== 'case' || args.every((arg, i) => arg === other.args[i]))
    if (earlier.some((other) => other.name === name && conflicts(other.value)))
      reject(place, `${name} is assigned twice; remove one assignment`)
    return { name, place, value }
  }

  /** @param depth the number of sets around the value */
  value(depth = 0): TlaValue {
    const { kind, text } = this.token
    if (kind === 'number' || kind === 'string') {
      this.at++
      return kind === 'number' ? Number(text) : text
    }
    if (this.skip('-')) return this.token.kind === 'number' ? -(this.value() as number) : this.fail('a number')
    if (this.skip('{')) {
      if (depth === valueDepthMax) reject(this.place, `this set is nested more than ${valueDepthMax} levels deep`)
      const elements: TlaValue[] = []
      while (!this.skip('}')) {
        elements.push(this.value(depth + 1))
        this.skip(',')
      }
      return setOf(elements)
    }
    const name = this.#name()
    return name === 'TRUE' || name === 'FALSE' ? name === 'TRUE' : modelValue(name)
  }
}

function reject(place: SourcePlace, message: string): never {
  throw new UserError('bad-file', `${placeText(place)}: ${message}`)
}
