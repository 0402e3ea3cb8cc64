/** TLC's configuration files: which parts of a module are checked, and the values of its constants. */
import { UserError } from '../../core/errors.ts'
import { suggest } from '../../core/names.ts'
import { modelValue, setOf, type TlaValue } from '../values/value.ts'
import { placeText, type Token, tokensOf } from './tokens.ts'

/** In one module only where it says so. */
export type ConfiguredValue =
  | { readonly kind: 'value'; readonly value: TlaValue; readonly module: string | null }
  /** `name <- other` */
  | { readonly kind: 'operator'; readonly name: string; readonly module: string | null }

export interface TlcConfiguration {
  readonly specification: string | null
  readonly init: string | null
  readonly next: string | null
  readonly constants: readonly { readonly name: string; readonly value: ConfiguredValue }[]
  readonly invariants: readonly string[]
  readonly properties: readonly string[]
  readonly constraints: readonly string[]
  readonly actionConstraints: readonly string[]
  readonly symmetry: string | null
  readonly view: string | null
  readonly alias: string | null
  readonly postcondition: string | null
  readonly checkDeadlock: boolean
}

const single = {
  SPECIFICATION: 'specification',
  INIT: 'init',
  NEXT: 'next',
  SYMMETRY: 'symmetry',
  VIEW: 'view',
  ALIAS: 'alias',
  POSTCONDITION: 'postcondition',
} as const
const many = {
  INVARIANT: 'invariants',
  INVARIANTS: 'invariants',
  PROPERTY: 'properties',
  PROPERTIES: 'properties',
  CONSTRAINT: 'constraints',
  CONSTRAINTS: 'constraints',
  ACTION_CONSTRAINT: 'actionConstraints',
  ACTION_CONSTRAINTS: 'actionConstraints',
} as const
const constants = ['CONSTANT', 'CONSTANTS']
const statements = [...Object.keys(single), ...Object.keys(many), ...constants, 'CHECK_DEADLOCK']

export function parseConfiguration(text: string, file: string): TlcConfiguration {
  // As Specifying Systems spells it.
  return reading(text.replace(/\bACTION-CONSTRAINT/g, 'ACTION_CONSTRAINT'), file).configuration()
}

/** A value as configurations have them: a number, a string, TRUE, a name that equals itself only, or a set of these. */
export function constantIn(text: string, where: string): TlaValue {
  return reading(text, where).constant()
}

function reading(text: string, file: string): { readonly configuration: () => TlcConfiguration; readonly constant: () => TlaValue } {
  const tokens = tokensOf(text, file)
  let at = 0
  const token = (): Token => tokens[at] as Token
  const refuse = (why: string): never => {
    throw new UserError('bad-file', `${placeText(token())}: ${why}`)
  }
  const fail = (expected: string): never => refuse(`expected ${expected}, found ${token().text}`)
  const word = (): string => (token().kind === 'word' && !statements.includes(token().text) ? (tokens[at++] as Token).text : fail('a name'))
  const skip = (sign: string): boolean => {
    const found = token().kind !== 'string' && token().text === sign
    if (found) at++
    return found
  }
  const take = (sign: string): void => {
    if (!skip(sign)) fail(sign)
  }
  const isName = (): boolean => token().kind === 'word' && !statements.includes(token().text)
  const value = (): TlaValue => {
    const { kind, text: written } = token()
    if (kind === 'number' || kind === 'string') {
      at++
      return kind === 'number' ? Number(written) : written
    }
    if (skip('-')) return token().kind === 'number' ? -(value() as number) : fail('a number')
    if (skip('{')) {
      const elements: TlaValue[] = []
      while (!skip('}')) {
        elements.push(value())
        skip(',')
      }
      return setOf(elements)
    }
    const name = word()
    return name === 'TRUE' || name === 'FALSE' ? name === 'TRUE' : modelValue(name)
  }
  const constant = (): TlaValue => {
    const given = value()
    return token().kind === 'end' ? given : fail('the end of the value')
  }
  const configuration = (): TlcConfiguration => {
    const result: { -readonly [K in keyof TlcConfiguration]: TlcConfiguration[K] } & {
      constants: TlcConfiguration['constants'][number][]
    } = {
      specification: null,
      init: null,
      next: null,
      constants: [],
      invariants: [],
      properties: [],
      constraints: [],
      actionConstraints: [],
      symmetry: null,
      view: null,
      alias: null,
      postcondition: null,
      checkDeadlock: true,
    }
    while (token().kind !== 'end') {
      const statement = token().text
      if (!statements.includes(statement)) refuse(`unknown statement ${statement}${suggest(statement, statements)}`)
      if (statement in single && result[single[statement as keyof typeof single]] !== null) refuse(`${statement} appears twice; remove one`)
      at++
      if (statement in single) result[single[statement as keyof typeof single]] = word()
      else if (statement in many) {
        const key = many[statement as keyof typeof many]
        while (isName()) result[key] = [...result[key], word()]
      } else if (statement === 'CHECK_DEADLOCK') {
        result.checkDeadlock = skip('TRUE')
        if (!result.checkDeadlock && !skip('FALSE')) fail('TRUE or FALSE')
      } else
        while (isName()) {
          const first = at
          const name = word()
          const isOperator = skip('<-')
          if (!isOperator) take('=')
          const module = skip('[') ? word() : null
          if (module !== null) take(']')
          const given: ConfiguredValue = isOperator ? { kind: 'operator', name: word(), module } : { kind: 'value', value: value(), module }
          if (result.constants.some((other) => other.name === name && other.value.module === module)) {
            at = first
            refuse(`${name} is assigned twice; remove one assignment`)
          }
          result.constants.push({ name, value: given })
        }
    }
    return result
  }
  return { configuration, constant }
}
