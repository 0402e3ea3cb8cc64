import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { isUserError } from '../../checker/index.ts'
import { effort } from '../../core/testing/effort.ts'
import { election } from '../testing/models.ts'
import { pathOf } from '../testing/paths.ts'
import { type TraceDocument, writeTrace } from './format.ts'
import { readTrace } from './read-trace.ts'

const trace = pathOf(election, { property: 'oneLeader' }, [
  ['timeout', 0],
  ['timeout', 2],
])

/** Returns the error message from reading `text`, and asserts that it is a single line. */
function readError(text: string): string {
  try {
    readTrace(text, 'trace.json')
  } catch (error) {
    expect(isUserError(error) && error.code).toBe('bad-trace')
    expect((error as Error).message).not.toContain('\n')
    return (error as Error).message
  }
  throw new Error('was read')
}

/** Serializes the trace with one field replaced. */
function withField(name: string, value: unknown): string {
  return JSON.stringify({ ...trace, [name]: value })
}

describe('a trace document', () => {
  it('round-trips through writeTrace and readTrace', () => {
    expect(readTrace(writeTrace(trace), 'x')).toEqual(trace)
    const extended = { ...trace, file: '../my-model.ts', part: 'one' }
    expect(readTrace(writeTrace(extended), 'x')).toEqual(extended)
  })

  it('round-trips arbitrary JSON values', { tags: 'slow' }, () => {
    const json = fc.jsonValue({ maxDepth: 2 }).map((value) => JSON.parse(JSON.stringify(value)) as never)
    // A model cannot have a slot named `__proto__`.
    const name = fc.string().filter((text) => text !== '__proto__')
    const documents = fc.record({
      message: fc.string({ unit: 'binary' }),
      seed: fc.option(fc.integer()),
      constants: fc.dictionary(name, fc.oneof(fc.integer(), fc.boolean(), fc.string())),
      initial: fc.dictionary(name, json),
      steps: fc.array(fc.record({ action: fc.string(), args: fc.array(json), process: fc.option(fc.nat()) })),
    })
    fc.assert(
      fc.property(documents, (fields) => {
        const document: TraceDocument = { ...trace, ...fields }
        const text = writeTrace(document)
        expect(readTrace(text, 'x')).toEqual(JSON.parse(JSON.stringify(document)))
      }),
      { numRuns: effort(50) },
    )
  })

  it('is written with one line per step', () => {
    expect(writeTrace(trace)).toMatchInlineSnapshot(`
      "{
        "schema": 1,
        "model": "election",
        "constants": {"nodes":3,"order":"unordered","drops":0,"duplicates":0,"partitions":0,"padding":0},
        "bugs": [],
        "strategy": "bfs",
        "seed": null,
        "property": "oneLeader",
        "kind": "always",
        "message": "something that is not so",
        "initial": {
          "server[0]": {"role":"follower","term":0,"votedFor":null,"votes":[]},
          "server[1]": {"role":"follower","term":0,"votedFor":null,"votes":[]},
          "server[2]": {"role":"follower","term":0,"votedFor":null,"votes":[]},
          "net.inbox[0]": [],
          "net.inbox[1]": [],
          "net.inbox[2]": []
        },
        "steps": [
          {"action":"timeout","args":[0],"process":0},
          {"action":"timeout","args":[2],"process":2}
        ]
      }
      "
    `)
  })

  it('drops unknown fields when read', () => {
    expect(readTrace(withField('later', 1), 'x')).toEqual(trace)
  })
})

describe('readTrace', () => {
  it('rejects invalid JSON and reports the position', () => {
    expect(readError('{"schema": 1,\n  "model": }')).toMatch(/^trace\.json: .*not valid JSON \(.*\); write the trace again/)
    expect(readError(writeTrace(trace).slice(0, 300))).toMatch(/^trace\.json: .*not valid JSON/)
    expect(readError('{"a": 1,\n x}')).toContain('line 2, column 2: not valid JSON')
    expect(readError('')).toContain('not valid JSON')
  })

  it.each(['[]', 'null', '3', '"text"', '{}', '{"#meta": {}, "vars": [], "states": []}'])(
    'rejects JSON that is not a trace: %s',
    (text) => {
      expect(readError(text)).toBe(
        'trace.json: not a Counterpoint trace: "schema" is missing; write one with counterpoint check MODEL --out FILE',
      )
    },
  )

  it('rejects an unsupported schema version', () => {
    expect(readError(withField('schema', 3))).toBe(
      'trace.json: schema: expected 1 or 2, found 3; read it with the Counterpoint version that wrote it, or check the model again',
    )
    expect(readError(withField('schema', 'itf'))).toContain('schema: expected 1 or 2, found "itf"')
  })

  it('reports the path of a missing or invalid field', () => {
    const remedy = '; write the trace again with counterpoint check MODEL --out FILE'
    expect(readError(withField('model', undefined))).toBe(`trace.json: model: missing (expected string)${remedy}`)
    expect(readError(withField('constants', { nodes: [3] }))).toContain('trace.json: constants.nodes: ')
    expect(readError(withField('kind', 'never'))).toBe(
      `trace.json: kind: expected one of "always"|"sometimes"|"step"|"deadlock"|"path"|"eventually"|"leadsTo"|"alwaysEventually"|"stabilizes"|"remains"|"temporal"${remedy}`,
    )
    const steps = [...trace.steps.slice(1), { action: 'timeout', args: [1], process: 'one' }]
    expect(readError(withField('steps', steps))).toBe(`trace.json: steps[1].process: expected number, received string${remedy}`)
    expect(readError(withField('steps', [{ action: 'timeout', process: 1 }]))).toBe(
      `trace.json: steps[0].args: missing (expected array)${remedy}`,
    )
    expect(readError(withField('steps', [null]))).toContain('steps[0]: expected object, received null')
  })
})

describe('the nesting of a trace', () => {
  const header = { schema: 2, model: 'm', constants: {}, bugs: [], strategy: 'bfs', seed: null, property: 'p', kind: 'always', message: '' }
  const writeNested = (open: string, close: string, levels: number): string =>
    JSON.stringify({ ...header, initial: { x: '@' }, steps: [] }).replace('"@"', `${open.repeat(levels)}0${close.repeat(levels)}`)

  it('may be that of the deepest value of a state', () => {
    expect(readTrace(writeNested('{"~map":[[0,', ']]}', 500), 'trace.json').initial).toHaveProperty('x')
  })

  it.each([
    ['[', ']'],
    ['{"~map":[', ']}'],
  ])('is refused with a path at 10,000 levels of %s', (open, close) => {
    expect(() => readTrace(writeNested(open, close, 10_000), 'trace.json')).toThrow(/^trace.json: initial.x\S+: found values nested more/)
  })
})
