/** Every public function must reject unknown options: in JavaScript, a misspelled one would otherwise change the verdict silently. */
import { describe, expect, it } from 'vitest'
import { parseAst } from 'vitest/node'
import * as checker from '../checker/index.ts'
import * as assertions from './assert.ts'
import * as drivers from './drivers.ts'
import * as fastCheck from './fast-check.ts'
import * as histories from './histories.ts'
import * as properties from './properties.ts'
import * as races from './races.ts'
import * as traces from './traces.ts'
import './vitest.ts'
import { election } from '../traces/testing/models.ts'

type Called = (...args: readonly unknown[]) => unknown

interface Parameter {
  readonly type: string
  readonly name?: string
  readonly left?: Parameter
}

const functionsWithOptions = Object.entries({
  ...checker,
  ...properties,
  ...traces,
  ...histories,
  ...drivers,
  ...fastCheck,
  ...races,
}).flatMap(([name, exported]) => {
  if (typeof exported !== 'function') return []
  const at = parametersOf(exported).findIndex((parameter) => /^(options|definition|shape|reading|kind)$/.test(parameter))
  return at < 0 ? [] : [[name, exported as Called, at] as const]
})

describe('an unknown option', () => {
  it.each(functionsWithOptions)('is rejected by %s', async (_, exported, at) => {
    const given = [...Array.from({ length: at }, () => ({})), { nonsense: true }]
    const call = async (): Promise<unknown> => {
      const result = isClass(exported) ? Reflect.construct(exported, given) : Reflect.apply(exported, {}, given)
      // A generator runs only when it is advanced.
      return (result as Partial<Iterator<unknown>> | undefined)?.next?.() ?? result
    }
    await expect(call).rejects.toThrow('unknown option "nonsense"')
  })

  it('is tested on the main entry points', () => {
    expect(functionsWithOptions.map(([name]) => name)).toEqual(
      expect.arrayContaining(['check', 'verify', 'defineSpec', 'LinearizabilityStream', 'fuzz', 'checkRaces']),
    )
  })

  it('is rejected by assertions', () => {
    expect(() => assertions.assertHolds(election, { maxState: 5 } as never)).toThrow('unknown option "maxState"')
    expect(() => assertions.assertSerializable([], { sav: 'h.edn' } as never)).toThrow('unknown option "sav"')
  })

  it('is rejected by matchers, with a spelling suggestion', () => {
    const given = (options: object) => options as never
    const history: readonly properties.HistoryEvent<properties.Value>[] = []
    for (const [name, call] of Object.entries({
      maxStates: () => expect(election).toHold(given({ maxState: 5 })),
      constants: () => expect(election).toBreak('p', given({ constant: {} })),
      hidden: () => expect([]).toBeExplainedBy(election, given({ hiden: ['drop'] })),
      total: () => expect(history).toKeepInvariant('bank', given({ totl: 5 })),
      initial: () => expect(history).toBeLinearizable(properties.register, given({ inital: 0 })),
    }))
      expect(call).toThrow(new RegExp(`unknown option ".+"; did you mean "${name}"\\?$`))
  })
})

function isClass(exported: Called): boolean {
  return String(exported).startsWith('class')
}

function parametersOf(exported: unknown): string[] {
  const [statement] = parseAst(`(${exported})`).body as unknown as readonly { readonly expression: Expression }[]
  const { expression } = statement as { readonly expression: Expression }
  const maker = Array.isArray(expression.body) ? undefined : expression.body.body.find(({ kind }) => kind === 'constructor')?.value
  return (expression.params ?? maker?.params ?? []).map(({ name, left }) => name ?? left?.name ?? '')
}

interface Expression {
  readonly params?: readonly Parameter[]
  readonly body: { readonly body: readonly { readonly kind?: string; readonly value?: Expression }[] }
}
