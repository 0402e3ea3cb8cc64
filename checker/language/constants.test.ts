import { describe, expect, it } from 'vitest'
import { UserError } from '../../core/errors.ts'
import { type ConstantDecls, describeConstants, guardedConstants, resolveConstants } from './constants.ts'

const decls = {
  nodes: 3,
  terms: { default: 2, min: 1, max: 5, about: 'how many terms' },
  least: { default: 0, min: -2 },
  fast: true,
  lossy: { default: false, about: 'messages may be lost' },
  order: { default: 'fifo', oneOf: ['fifo', 'unordered'] },
} as const satisfies ConstantDecls

const resolve = (overrides: Record<string, unknown>): Record<string, unknown> => resolveConstants('m', decls, overrides)
const defaults = { nodes: 3, terms: 2, least: 0, fast: true, lossy: false, order: 'fifo' }

describe('constants', () => {
  it('take their defaults without overrides', () => {
    expect(resolve({})).toEqual(defaults)
  })

  it('are described with their default, range and description', () => {
    expect(describeConstants(decls)).toEqual([
      { name: 'nodes', default: 3, range: 'at least 0', about: '' },
      { name: 'terms', default: 2, range: '1 to 5', about: 'how many terms' },
      { name: 'least', default: 0, range: 'at least -2', about: '' },
      { name: 'fast', default: true, range: 'true | false', about: '' },
      { name: 'lossy', default: false, range: 'true | false', about: 'messages may be lost' },
      { name: 'order', default: 'fifo', range: 'fifo | unordered', about: '' },
    ])
  })

  it.each<[string, Record<string, unknown>, Record<string, unknown>]>([
    ['a number', { nodes: 7 }, { nodes: 7 }],
    ['the ends of a range', { terms: 1, least: -2 }, { terms: 1, least: -2 }],
    ['the other end', { terms: 5 }, { terms: 5 }],
    ['a number as text', { nodes: '7', least: '-1' }, { nodes: 7, least: -1 }],
    ['a flag', { fast: false, lossy: true }, { fast: false, lossy: true }],
    ['a flag as TLA+ writes it', { fast: 'FALSE' }, { fast: false }],
    ['a flag as text', { fast: 'false', lossy: 'true' }, { fast: false, lossy: true }],
    ['a choice', { order: 'unordered' }, { order: 'unordered' }],
  ])('accept %s', (_, given, expected) => {
    expect(resolve(given)).toEqual({ ...defaults, ...expected })
  })

  it.each<[string, Record<string, unknown>, string]>([
    ['a number below the range', { terms: 0 }, 'model m: terms must be 1 to 5, got 0'],
    ['a number above the range', { terms: 6 }, 'model m: terms must be 1 to 5, got 6'],
    ['a negative number without a range', { nodes: -1 }, 'model m: nodes must be at least 0, got -1'],
    ['a fraction', { nodes: 1.5 }, 'model m: nodes must be at least 0, got 1.5'],
    ['text that is no number', { nodes: 'three' }, 'model m: nodes must be at least 0, got "three"'],
    ['empty text', { nodes: '' }, 'model m: nodes must be at least 0, got ""'],
    ['blank text', { nodes: ' ' }, 'model m: nodes must be at least 0, got " "'],
    ['a number with rubbish behind', { nodes: '3x' }, 'model m: nodes must be at least 0, got "3x"'],
    ['a flag for a number', { nodes: true }, 'model m: nodes must be at least 0, got true'],
    ['null for a number', { nodes: null }, 'model m: nodes must be at least 0, got null'],
    ['a list for a number', { nodes: [3] }, 'model m: nodes must be at least 0, got [3]'],
    ['undefined', { nodes: undefined }, 'model m: nodes must be at least 0, got undefined'],
    ['NaN', { nodes: Number.NaN }, 'model m: nodes must be at least 0, got NaN'],
    ['Infinity', { nodes: Number.POSITIVE_INFINITY }, 'model m: nodes must be at least 0, got Infinity'],
    ['a bigint', { nodes: 3n }, 'model m: nodes must be at least 0, got 3'],
    ['a number for a flag', { fast: 1 }, 'model m: fast must be true | false, got 1'],
    ['yes for a flag', { fast: 'yes' }, 'model m: fast must be true | false, got "yes"'],
    ['not one of the choices', { order: 'lifo' }, 'model m: order must be fifo | unordered, got "lifo"'],
    ['a number for a choice', { order: 0 }, 'model m: order must be fifo | unordered, got 0'],
  ])('reject %s', (_, given, message) => {
    expect(refusal(() => resolve(given), 'bad-constant')).toContain(message)
  })

  it('reject an unknown name, and suggest the nearest or list all', () => {
    expect(refusal(() => resolve({ node: 1 }), 'unknown-constant')).toBe('model m: unknown constant "node"; did you mean "nodes"?')
    expect(refusal(() => resolve({ somethingElse: 1 }), 'unknown-constant')).toContain('expected one of nodes, terms')
    expect(refusal(() => resolveConstants('m', {}, { x: 1 }), 'unknown-constant')).toContain('none are declared')
  })

  it.each(['toString', '__proto__', 'constructor'])('reject the inherited property name %s', (name) => {
    expect(refusal(() => resolve(JSON.parse(`{"${name}":1}`) as Record<string, unknown>), 'unknown-constant')).toContain(name)
  })

  it.each<[string, ConstantDecls]>([
    ['below the minimum', { n: { default: 0, min: 1 } }],
    ['above the maximum', { n: { default: 9, max: 3 } }],
    ['that is not one of the choices', { n: { default: 'c', oneOf: ['a', 'b'] } }],
  ])('reject a default %s', (_, wrong) => {
    expect(refusal(() => resolveConstants('m', wrong, {}))).toContain('n')
  })
})

describe('guarded constants', () => {
  it('return declared values, and reject other names with a suggestion', () => {
    const c = guardedConstants('m', { nodes: 3 }) as Record<string, unknown>
    expect(c['nodes']).toBe(3)
    expect({ ...c }).toEqual({ nodes: 3 })
    expect(refusal(() => c['node'], 'unknown-constant')).toBe('model m: its code reads the unknown constant "node"; did you mean "nodes"?')
    expect(refusal(() => c['toString'], 'unknown-constant')).toContain('toString')
  })

  it('can be passed to JSON.stringify', () => {
    expect(JSON.stringify(guardedConstants('m', { nodes: 3 }))).toBe('{"nodes":3}')
  })

  it('cannot be changed by the model', () => {
    const values = { nodes: 3 }
    const c = guardedConstants('m', values) as Record<string, unknown>
    expect(() => {
      c['nodes'] = 4
    }).toThrow()
    expect(values).toEqual({ nodes: 3 })
  })
})

function refusal(run: () => unknown, code?: string): string {
  try {
    run()
  } catch (error) {
    expect(error).toBeInstanceOf(UserError)
    if (code !== undefined) expect((error as UserError).code).toBe(code)
    return (error as UserError).message
  }
  throw new Error('nothing was refused')
}
