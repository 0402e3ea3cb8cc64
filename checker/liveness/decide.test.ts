import { describe, expect, it } from 'vitest'
import { LimitReached } from '../../core/budget.ts'
import { finish } from '../../core/generators.ts'
import { Machine } from '../engine/machine.ts'
import { Space } from '../engine/space.ts'
import { StatePropertyChecker } from '../engine/state-properties.ts'
import { type CheckOptions, type CheckResult, cell, cells, check, choose, defineModel, ids, type Model, network } from '../index.ts'
import { program } from '../language/program.ts'
import { CacheLimiter } from '../search/cache-limiter.ts'
import { Findings } from '../search/findings.ts'
import { bfs } from '../strategies/bfs.ts'
import { limits } from '../strategies/limits.ts'
import { decideLiveness, type Liveness } from './decide.ts'

/** A client that repeatedly sends requests to a server. The server toggles between busy and idle, and can answer only while idle. */
function requestModel(fair: 'weak' | 'strong' | undefined): Model {
  return defineModel({
    name: 'answering',
    about: '',
    state: () => ({ asked: cell(false as boolean), busy: cell(false as boolean) }),
    actions: (on) => ({
      ask: on.action({
        when: (s) => !s.asked,
        then: (s) => {
          s.asked = true
        },
      }),
      toggle: on.action({
        fair: 'weak',
        then: (s) => {
          s.busy = !s.busy
        },
      }),
      answer: on.action({
        ...(fair !== undefined && { fair }),
        when: (s) => s.asked && !s.busy,
        then: (s) => {
          s.asked = false
        },
      }),
    }),
    properties: (on) => ({
      answered: on.leadsTo(
        'who asks is answered',
        (s) => s.asked,
        (s) => !s.asked,
      ),
    }),
  })
}

/** Node 0 sends one piece of news to node 1 over a faulty network. */
function newsModel(options: { heals?: boolean; drops?: number; partitions?: number; fair?: 'weak' | 'strong'; again?: boolean }): Model {
  const { fair, again, ...faults } = options
  return defineModel({
    name: 'telling',
    about: '',
    state: () => ({ told: cells(2, (i) => i === 0), sent: cell(false as boolean), net: network<'news'>({ nodes: 2, ...faults }) }),
    actions: (on) => ({
      tell: on.action({
        fair: 'weak',
        when: (s) => (again === true ? !s.told[1] && s.net.pending(1).length === 0 : !s.sent),
        then: (s) => {
          s.sent = true
          s.net.send(0, 1, 'news')
        },
      }),
      receive: on.receive('net', {
        ...(fair !== undefined && { fair }),
        then: (s, to) => {
          s.told[to] = true
        },
      }),
    }),
    properties: (on) => ({ known: on.stabilizes('everybody knows for good', (s) => s.told.every((knows) => knows)) }),
  })
}

function verdict(model: Model, options: CheckOptions = {}): string | undefined {
  return Object.values(check(model, options).properties)[0]?.verdict
}

describe('fairness', () => {
  it('forces an intermittently enabled action only when it is strong', () => {
    expect(verdict(requestModel(undefined))).toBe('violated')
    expect(verdict(requestModel('weak'))).toBe('violated')
    expect(verdict(requestModel('strong'))).toBe('holds')
  })

  it("with 'each' forces the delivery of every message, unlike strong fairness of the inbox", () => {
    const two = (fair: 'strong' | 'each'): Model =>
      defineModel({
        name: 'two',
        about: '',
        state: () => ({
          got: cell(false as boolean),
          net: network<string>({ nodes: 2, initial: [{ from: 0, to: 1, message: 'urgent' }] }),
        }),
        actions: (on) => ({
          chat: on.action({
            fair: 'weak',
            when: (s) => s.net.pending(1).every(({ message }) => message !== 'chat'),
            then: (s) => s.net.send(0, 1, 'chat'),
          }),
          receive: on.receive('net', {
            fair,
            then: (s, _, message) => {
              s.got ||= message === 'urgent'
            },
          }),
        }),
        properties: (on) => ({ arrives: on.eventually('the urgent message arrives', (s) => s.got) }),
      })
    expect(verdict(two('strong'))).toBe('violated')
    expect(verdict(two('each'))).toBe('holds')
  })

  it("with 'process' forces some step of the process, but no particular one", () => {
    const worker = (fair: 'weak' | 'process'): Model =>
      defineModel({
        name: 'worker',
        about: '',
        state: () => ({ at: cell<'rest' | 'left' | 'right'>('rest'), worked: cell(false as boolean) }),
        actions: (on) => ({
          left: on.action({
            fair,
            when: (s) => s.at !== 'left',
            then: (s) => {
              s.at = 'left'
            },
          }),
          right: on.action({
            fair,
            when: (s) => s.at !== 'right',
            then: (s) => {
              s.at = 'right'
            },
          }),
          work: on.action({
            fair,
            when: (s) => !s.worked,
            then: (s) => {
              s.worked = true
            },
          }),
        }),
        properties: (on) => ({
          moves: on.eventually('it does something', (s) => s.at !== 'rest' || s.worked),
          works: on.eventually('it works', (s) => s.worked),
        }),
      })
    const verdicts = (model: Model): unknown =>
      Object.values(check(model, { maxViolations: 9 }).properties).map((property) => property.verdict)
    expect(verdicts(worker('weak'))).toEqual(['holds', 'holds'])
    expect(verdicts(worker('process'))).toEqual(['holds', 'violated'])
  })

  it('on steps forces a step that satisfies the condition, by any action', () => {
    const drawing = (fair: 'weak' | 'strong' | null): Model =>
      defineModel({
        name: 'drawing',
        about: '',
        state: () => ({ lot: cells(2, 0), isClosed: cell(false as boolean) }),
        actions: (on) => ({
          draw: on.action({
            fair: 'strong',
            when: (s) => !s.isClosed && s.lot[0] === s.lot[1],
            then: (s) => {
              s.lot[0] = choose([0, 1])
              s.lot[1] = choose([0, 1])
            },
          }),
          close: on.action({
            fair: 'weak',
            when: (s) => s.lot[0] === s.lot[1],
            then: (s) => {
              s.isClosed = !s.isClosed
            },
          }),
        }),
        fair: () => (fair === null ? {} : { luck: { [fair]: (_: unknown, { lot }: { lot: readonly number[] }) => lot[0] !== lot[1] } }),
        properties: (on) => ({ decided: on.eventually('the lots differ', (s) => s.lot[0] !== s.lot[1]) }),
      })
    const verdictOf = (fair: 'weak' | 'strong' | null, options?: CheckOptions): unknown =>
      check(drawing(fair), options).properties['decided']?.verdict
    expect([verdictOf(null), verdictOf('weak'), verdictOf('strong')]).toEqual(['violated', 'violated', 'holds'])
    expect(verdictOf('strong', { fairness: false })).toBe('violated')
  })

  it('is respected by the lasso, whose loop visits a state that disables the weakly fair action', () => {
    const { trace } = check(requestModel('weak')).properties['answered'] as CheckResult['properties'][string]
    expect(trace?.steps.map(({ action }) => action)).toEqual(['ask', 'toggle', 'toggle'])
    expect(trace?.loop).toBe(1)
  })

  it('lets an execution stutter anywhere when it is turned off', () => {
    const { properties } = check(requestModel('strong'), { fairness: false })
    expect(properties['answered']).toMatchObject({ verdict: 'violated', trace: { loop: 1, steps: [{ action: 'ask' }], fairness: false } })
  })

  it('has no effect on an action that does not change the state', () => {
    const idle = defineModel({
      name: 'idle',
      about: '',
      state: () => ({ n: cell(0) }),
      actions: (on) => ({
        rest: on.action({ fair: 'strong', then: () => {} }),
        go: on.action({
          when: (s) => s.n === 0,
          then: (s) => {
            s.n = 1
          },
        }),
      }),
      properties: (on) => ({ goes: on.eventually('it goes', (s) => s.n === 1) }),
    })
    expect(verdict(idle)).toBe('violated')
  })

  it('applies to each static argument separately', () => {
    const two = (fair: 'weak' | undefined): Model =>
      defineModel({
        name: 'two',
        about: '',
        state: () => ({ on: cells(2, false as boolean) }),
        actions: (on) => ({
          turn: on.action({
            each: ids(2),
            ...(fair !== undefined && { fair }),
            then: (s, i) => {
              s.on[i] = !s.on[i]
            },
          }),
        }),
        properties: (on) => ({ second: on.alwaysEventually('the second is on', (s) => s.on[1]) }),
      })
    expect(verdict(two('weak'))).toBe('holds')
    expect(verdict(two(undefined))).toBe('violated')
  })
})

describe('a network', () => {
  it('may delay a message forever unless delivery is fair', () => {
    expect(verdict(newsModel({}))).toBe('violated')
    expect(verdict(newsModel({ fair: 'weak' }))).toBe('holds')
  })

  it('may drop messages, which retransmission overcomes within the drop budget', () => {
    expect(verdict(newsModel({ fair: 'weak', drops: 2 }))).toBe('violated')
    expect(verdict(newsModel({ fair: 'weak', drops: 2, again: true }))).toBe('holds')
  })

  it('may stay partitioned forever unless it heals', () => {
    expect(verdict(newsModel({ fair: 'weak', partitions: 2 }))).toBe('violated')
    expect(verdict(newsModel({ fair: 'weak', partitions: 2, heals: true }))).toBe('holds')
  })
})

describe('each kind of property', () => {
  // The only execution is 0, 1, 2, 3, 2, 3, ...
  const rho = defineModel({
    name: 'rho',
    about: '',
    state: () => ({ n: cell(0) }),
    actions: (on) => ({
      go: on.action({
        fair: 'weak',
        then: (s) => {
          s.n = s.n === 3 ? 2 : s.n + 1
        },
      }),
    }),
    properties: (on) => ({
      reaches: on.eventually('1 is reached', (s) => s.n === 1),
      misses: on.eventually('4 is reached', (s) => s.n === 4),
      follows: on.leadsTo(
        'after 1 comes 3',
        (s) => s.n === 1,
        (s) => s.n === 3,
      ),
      precedes: on.leadsTo(
        'after 3 comes 1',
        (s) => s.n === 3,
        (s) => s.n === 1,
      ),
      idles: on.leadsTo(
        'after 7 comes 1',
        (s) => s.n === 7,
        (s) => s.n === 1,
      ),
      recurs: on.alwaysEventually('3 comes again', (s) => s.n === 3),
      passes: on.alwaysEventually('1 comes again', (s) => s.n === 1),
      settles: on.stabilizes('at 2 or more for good', (s) => s.n >= 2),
      wavers: on.stabilizes('at 2 for good', (s) => s.n === 2),
    }),
  })

  it('has its temporal-logic meaning', () => {
    const { properties, verdict: whole, unasked, violations } = check(rho)
    const said = Object.entries(properties).map(([name, { verdict: each, message }]) => `${name} ${each}: ${message}`)
    expect(said).toEqual([
      'reaches holds: null',
      'misses violated: no state of this execution satisfies it',
      'follows holds: null',
      'precedes violated: triggered after step 3, never satisfied afterwards',
      'idles holds: null',
      'recurs holds: null',
      'passes violated: last true after step 1',
      'settles holds: null',
      'wavers violated: false infinitely often, first after step 3',
    ])
    expect(whole).toBe('violated')
    expect(unasked).toEqual(['idles'])
    expect(violations).toHaveLength(1)
    expect(check(rho, { maxViolations: 3 }).violations.map(({ property }) => property)).toEqual(['misses', 'precedes', 'passes'])
  })

  it.each(['random', 'pct'] as const)('is either refuted or left inconclusive by %s walks', (strategy) => {
    const { properties, verdict: whole, violations, walks } = check(rho, { strategy, walks: 50 })
    expect(whole).toBe('violated')
    expect(walks).toBeLessThan(50)
    expect(violations).toMatchObject([{ property: 'misses', trace: { strategy, seed: 1, loop: expect.any(Number) } }])
    const { reaches } = properties
    expect(reaches).toMatchObject({
      verdict: 'inconclusive',
      message: 'undecided: the walks found no counterexample; use bfs or dfs to decide liveness',
    })
  })

  it('is inconclusive at the state limit, with a message that names the limit', () => {
    const { properties, verdict: whole } = check(rho, { maxStates: 2 })
    expect(whole).toBe('inconclusive')
    expect(properties['reaches']).toMatchObject({
      verdict: 'inconclusive',
      message: 'undecided: proving liveness needs the full state space, and the search reached its limit on states',
    })
  })
})

describe('a limit reached during liveness checking', () => {
  it('leaves liveness inconclusive and preserves the safety verdicts', { tags: 'slow' }, () => {
    // Liveness predicates are first evaluated while the graph is built, so the abort happens after the search.
    const controller = new AbortController()
    const model = defineModel({
      name: 'long',
      about: '',
      state: () => ({ digit: cells(5, 0) }),
      actions: (on) => ({
        turn: on.action({
          each: ids(5),
          then: (s, i) => {
            s.digit[i] = (s.digit[i] + 1) % 8
          },
        }),
      }),
      properties: (on) => ({
        small: on.always('digits', (s) => s.digit.every((d) => d < 8)),
        turns: on.eventually('it gets to 1', (s) => {
          controller.abort()
          return s.digit[0] === 1
        }),
      }),
    })
    const result = check(model, { signal: controller.signal })
    expect(result.limit).toBe('interrupted')
    expect(result.properties['small']?.verdict).toBe('holds')
    expect(result.properties['turns']).toMatchObject({ verdict: 'inconclusive' })
    expect(result.verdict).toBe('inconclusive')
  })
})

describe('running out of memory', () => {
  it.each([1, 2, 3])('at allocation %d of liveness checking leaves the property undecided', (failing) => {
    const machine = new Machine(program(requestModel('strong')), { checkPurity: true, memoize: true })
    const bounds = limits({})
    const space = new Space(machine, () => {})
    const findings = new Findings(1, () => {})
    const initial = machine.initialStates()
    finish(initial.search())
    const checker = new StatePropertyChecker(machine)
    const search = { space, checker, findings, limits: bounds, caches: new CacheLimiter(space, checker, bounds), done: null, initial }
    const exploration = finish(bfs(search))
    let allocations = 0
    const reserve = (): void => {
      if (++allocations === failing) throw new LimitReached('memory')
    }
    const run = (): Liveness => finish(decideLiveness({ ...search, limits: { ...bounds, reserve } }, exploration))
    expect(run()).toMatchObject({ limit: 'memory', decided: new Map() })
    expect(run()).toMatchObject({ limit: null, decided: new Map([['answered', null]]) })
  })
})

describe('an invalid model', () => {
  const broken = (fair: unknown, test: unknown): Model =>
    defineModel({
      name: 'broken',
      about: '',
      state: () => ({ n: cell(0) }),
      actions: (on) => ({ go: on.action({ fair: fair as 'weak', then: () => {} }) }),
      properties: (on) => ({ p: on.eventually('p', test as () => boolean) }),
    })

  it('is rejected for an unknown fairness, or a predicate that is not a function or returns a string', () => {
    expect(() => check(broken('wek', () => true))).toThrow(
      "actions of model broken: fair must be 'weak', 'strong', 'each' or 'process', not \"wek\"",
    )
    expect(() => check(broken('weak', true))).toThrow(
      'properties of model broken: on.eventually needs a description followed by a function of the state',
    )
    expect(() => check(broken('weak', () => 'yes'))).toThrow('property p of model broken: it returned a string; return true or false')
  })
})
