/** Checks every instance and table of every model against its declared result. */
import isEqual from 'lodash/isEqual.js'
import { describe, expect, it } from 'vitest'
import { check, checkTable, type Instance, program, simulation } from '../checker/index.ts'
import { deadlockProperty } from '../checker/language/program.ts'
import { requireTables } from '../checker/table-plan.ts'
import { models } from './index.ts'
import { auditTable } from './testing/table-audit.ts'

describe('the catalogue', () => {
  it('has unique model names', () => {
    expect(new Set(models.map(({ name }) => name)).size).toBe(models.length)
  })

  it.each(models.filter(({ name }) => /^(raft|dynamo|replication|chubby|transactions)/.test(name)))(
    'describes the design and the scope of $name, which belongs to one of the five main families',
    (model) => {
      expect(program(model)).toMatchObject({ design: expect.stringMatching(/\w+ \w+/), scope: expect.stringMatching(/\w+ \w+/) })
    },
  )
})

describe.each(models)('$name', (model) => {
  it.each(model.instances.map((instance) => [titleOf(instance), instance] as const))(
    'matches its declared verdict and size: %s',
    (_title, { constants = {}, bugs = [], accept = [], expect: expected, distinct, generated, depth }) => {
      const result = check(model, { constants, bugs, accept, strategy: 'bfs' })
      const violated = result.violations[0]
      expect(violated?.property ?? result.verdict).toBe(expected)
      if (expected === 'holds') expect(result.gaps.map(({ name }) => name)).toEqual(accept)
      if (distinct !== undefined) expect(result.distinct).toBe(distinct)
      if (generated !== undefined) expect(result.generated).toBe(generated)
      if (depth !== undefined) expect(violated?.depth ?? result.depth).toBe(depth)
    },
  )

  it.each(Object.keys(model.tables))('table %s matches the verdicts of the checker', (name) => {
    const { cells, gaps } = checkTable(model, name)
    expect(gaps).toEqual([])
    for (const { row, column, word, expected } of cells) expect(word, `${row}, ${column}`).toBe(expected)
  })

  it.each(Object.keys(model.tables))('positive cells of table %s also hold for other workloads', (name) => {
    const { tried, broken } = auditTable(model, name)
    expect(tried).toBeGreaterThan(0)
    expect(broken).toEqual([])
  })

  it('declares only valid tables', () => {
    requireTables(model)
  })

  it('has an instance that holds, and declares a size or a violation depth for every instance', () => {
    expect(model.instances.map(({ expect: expected }) => expected)).toContain('holds')
    for (const instance of model.instances) {
      const requiredKeys = instance.expect === 'holds' ? ['depth', 'distinct', 'generated'] : ['depth']
      expect(Object.keys(instance), titleOf(instance)).toEqual(expect.arrayContaining(requiredKeys))
    }
  })

  it.each(Object.keys(model.bugs))("has instances with and without the bug %s at that bug's constants", (bug) => {
    const bugConstants = program(model, { bugs: [bug] }).constants
    const hasBugConstants = ({ constants = {}, bugs = [] }: Instance): boolean =>
      isEqual(program(model, { constants, bugs }).constants, bugConstants)
    const matching = model.instances.filter(hasBugConstants)
    expect(matching.map(({ bugs }) => bugs)).toContainEqual([bug])
    expect(matching.filter(({ bugs = [] }) => bugs.length === 0).map(({ expect: expected }) => expected)).toContain('holds')
  })

  it('describes every property with a sentence', () => {
    for (const [name, { sentence }] of program(model).properties) expect(sentence, name).toMatch(/\w+ \w+/)
  })

  it.each(Object.keys(model.bugs))('bug %s has a description and names an existing property', (bug) => {
    const { violates = '', about } = model.bugs[bug] ?? { about: '' }
    const { properties, done } = program(model, { bugs: [bug] })
    expect([...properties.keys(), ...(done === null ? [] : [deadlockProperty])]).toContain(violates)
    expect(about).toMatch(/\w+ \w+/)
  })

  it('has an initial state with an enabled action', () => {
    const run = simulation(program(model))
    const [first] = run.initialStates()
    expect(first && run.transitions(first).length).toBeGreaterThan(0)
  })
})

/** Returns an instance's constants, bugs and expected verdict as a test title. */
function titleOf({ constants = {}, bugs = [], expect: expected }: Instance): string {
  const values = Object.entries(constants).map(([name, value]) => `${name}=${value}`)
  return [...values, ...bugs.map((bug) => `bug ${bug}`), expected].join(' ')
}
