import { describe, expect, it } from 'vitest'
import { seeded } from '../../core/random.ts'
import { effort } from '../../core/testing/effort.ts'
import { growOnlySet, log, type Spec, set, type Value, type VerifiedHistory, type VerifyOptions, verify } from '../index.ts'
import { type CollectionDesign, type CollectionWorkload, simulateCollection } from '../testing/collection-simulator.ts'
import { parseLitmus } from '../testing/litmus-notation.ts'
import type { SessionLevel } from './names.ts'
import { realTimeAssumption } from './write-order.ts'

const orders = ['real-time', 'sequential'] as const

function check(level: SessionLevel, text: string, options: VerifyOptions = {}): VerifiedHistory {
  return verify(parseLitmus(text), text.includes('append') ? log : set, { level, accept: ['unread-updates'], ...options })
}

/** A rule, a history that breaks it, and a similar history that obeys it. */
type Rule = readonly [title: string, violated: string, holds: string]

const rules: Readonly<Record<SessionLevel, readonly Rule[]>> = {
  'read-your-writes': [
    ['needs only the own elements', 'A add 1; B add 2; B r -> [1]', 'A add 1; B add 2; B r -> [2]'],
    ['needs only acknowledged elements', 'A add 1; A add 2; A r -> [1]', 'A add 1; A add 2 !; A r -> [1]'],
    ['forbids the element of a failed addition', 'A add 1 !; A r -> [1]; A r -> [1]', 'A add 1 ?; B r -> [1]; B r -> [1]'],
    ['treats each key separately', 'A add.x 1; A r.x -> []', 'A add.x 1; A r.y -> []'],
    ['applies to lookups', 'A add 1; A contains 1 -> false', 'A add 1; A contains 2 -> false'],
    ['applies to removals', 'A add 1; A remove 1; A r -> [1]', 'A add 1; A remove 1; B add 1; A r -> [1]'],
    ['lets a removal explain a missing element', 'A add 1; B remove 1 -> false; A r -> []', 'A add 1; B remove 1 ?; A r -> []'],
    ['does not let an older removal do so', 'B remove 1; B add 2; A r -> [2]; A add 1; A r -> [2]', 'A add 1; B remove 1; A r -> []'],
    ['counts copies in a log', 'A append 7; A append 7; A r -> [7]', 'A append 7; B append 7; A r -> [7]'],
    [
      'counts the copies of overlapping appends',
      'A append 7 @0-5; A/2 append 7 @1-2; A r -> [7]',
      'A append 7 @0-5; A/2 append 7 @1-2; A/2 r -> [7] @3-4',
    ],
    ['ignores surplus copies', 'A append 7; A append 8; A r -> [7,7]', 'A append 7; A append 8; A r -> [7,8,7]'],
  ],
  'monotonic-reads': [
    ['forbids an element to vanish', 'A add 1; B r -> [1]; B r -> []', 'A add 1; B r -> [1]; C r -> []; C r -> []'],
    ['counts a repeated or timed-out addition', 'A add 1 ?; C add 1; B r -> [1]; B r -> []', 'A add 1 ?; C add 1; B r -> []; B r -> [1]'],
    [
      'forbids a removed element to return',
      'A add 1; C remove 1 ?; B r -> [1]; B r -> []; B r -> [1]',
      'A add 1; C remove 1 ?; B r -> [1]; B r -> []; A add 1; B r -> [1]',
    ],
    ['counts copies in a log', 'A append 7; C append 7; D append 7; B r -> [7,7]; B r -> [7]', 'A append 7; B r -> [7]; B r -> [7]'],
  ],
  'monotonic-writes': [
    ['needs the earlier elements of an author', 'A add 1; A add 2; B r -> [2]', 'A add 1; C add 2; A r -> []; B r -> [2]'],
    ['allows a replica that lacks both', 'A add 1; A add 2; B r -> [1,2]; B r -> [2]', 'A add 1; A add 2; B r -> [1,2]; B r -> []'],
    ['spans keys', 'A add.x 1; A add.y 2; B r.y -> [2]; B r.x -> []', 'A add.x 1; A add.y 2; B r.x -> []; B r.y -> [2]'],
    ['applies to removals', 'A add 1; A remove 1; A add 2; B r -> [1,2]', 'A add 1; A add 2; A remove 1; B r -> [2]'],
    ['counts only acknowledged earlier updates', 'A add 1; A add 2 ?; B r -> [2]', 'A add 1 !; A add 2; B r -> [2]; B r -> [2]'],
    ['orders a log', 'A append 7; A append 8; B r -> [7]; B r -> [8,7]', 'A append 7; C append 8; B r -> [7]; B r -> [8,7]'],
    ['tries each author of an element', 'A add 1; A add 2; B r -> [2]', 'A add 1; A add 2; C add 2; B r -> [2]'],
  ],
  'writes-follow-reads': [
    ['needs what an author had read', 'A add 1; B r -> [1]; B add 2; C r -> [2]', 'A add 1; B add 2; B r -> [1]; C r -> [2]'],
    [
      'counts a repeated element',
      'A add 1; D add 1; B r -> [1]; B add 2; C r -> [2]',
      'A add 1; D add 1; B r -> [1]; B add 2; C r -> [1,2]',
    ],
    [
      'follows a chain of authors',
      'A add.x 1; B r.x -> [1]; B add.y 2; C r.y -> [2]; C add.z 3; D r.z -> [3]; D r.x -> []',
      'A add.x 1; B r.x -> [1]; B add.y 2; C r.y -> []; C add.z 3; D r.z -> [3]; D r.x -> []',
    ],
    ['orders a log', 'A append 7; B r -> [7]; B append 8; C r -> [8,7]', 'A append 7; B r -> []; B append 8; C r -> [8,7]'],
  ],
}
const levels = Object.keys(rules) as SessionLevel[]

describe.each(levels)('%s for sets and logs', (level) => {
  it.each(rules[level])('%s', (_, violated, holds) => {
    for (const versions of orders)
      expect([violated, holds].map((text) => check(level, text, { versions }).verdict)).toEqual(['violated', 'holds'])
  })

  it('is violated by a read that no update can have preceded', () => {
    expect(check(level, 'A r -> [1]; B add 1').verdict).toBe('violated')
    expect(check(level, 'A r -> [1]; A r -> []', { initial: [1] }).verdict).toBe('violated')
    expect(check(level, 'A r -> [1]; A add 2; B r -> [2]; B add 1', { versions: 'sequential' }).summary).toContain('causal cycle')
  })

  it('holds for reads by offset only if the log is linearizable', () => {
    expect(check(level, 'A append 7; A r -> [7]; A get 0 -> 7').verdict).toBe('holds')
    expect(check(level, 'A append 7; A r -> [7]; A get 0 -> null').verdict).toBe('unknown')
  })

  it('does not apply without reads, or to a custom specification', () => {
    expect(check(level, 'A insert 1 -> true; A insert 1 -> true').verdict).toBe('inapplicable')
    const custom = { ...growOnlySet, operations: { ...growOnlySet.operations } }
    expect(verify(parseLitmus('A add 1; A r -> []'), custom, { level }).verdict).toBe('inapplicable')
  })
})

it('is unknown if every author of an element has a missing dependency', () => {
  expect(check('monotonic-writes', 'A add 1; A add 3; B add 2; B add 3; C r -> [3]').verdict).toBe('unknown')
})

it('lets a removal miss an addition that it did not observe only in causal order', () => {
  const text = 'A add 1; B remove 1; B r -> [1]'
  expect(check('read-your-writes', text).summary).toContain(realTimeAssumption)
  expect(check('read-your-writes', text, { versions: 'sequential' }).verdict).toBe('holds')
})

it.each<readonly [SessionLevel, string, string]>([
  ['read-your-writes', 'A add.s 1; A r.s -> []', 'stale read: process A did not find 1 in s, after it had added 1'],
  [
    'monotonic-reads',
    'A add.s 1; B r.s -> [1]; B r.s -> []',
    'non-monotonic read: process B did not find 1 in s, after an earlier read of its own had shown it there',
  ],
  [
    'monotonic-writes',
    'A append.s 7; A append.s 8; B r.s -> [8,7]',
    'reordered writes: process B found 7 after 8 in s, but process A appended 7, and then appended 8',
  ],
  [
    'writes-follow-reads',
    'A add.s 1; B r.s -> [1]; B add.s 2; C r.s -> [2]',
    'causality violation: process C did not find 1 in s, although it saw that process B added 2, and process B had first observed that process A added 1',
  ],
])('explains a violation of %s with the operations that prove it', (level, text, sentence) => {
  expect(check(level, text).decision).toMatchObject({ sentence, core: { length: text.split(';').length } })
})

interface Step {
  readonly client: string
  readonly f: string
  /** The number of later steps that begin before this one returns. */
  readonly overlaps: number
  /** The argument of an update, or the result of a read. */
  readonly value: number | readonly number[]
}

function applyUpdates(updates: readonly Step[], isLog: boolean): number[] {
  const elements = updates.reduce<number[]>((kept, { f, value }) => {
    const others = isLog ? kept : kept.filter((element) => element !== value)
    return f === 'remove' ? others : [...others, value as number]
  }, [])
  return elements.sort()
}

/** Searches for the updates that each read saw, such that they produce its result and meet the definition of Terry et al. 1994. */
function isExplainable(steps: readonly Step[], level: SessionLevel, isLog: boolean, views = new Map<Step, readonly Step[]>()): boolean {
  const read = steps.find((step) => step.f === 'r' && !views.has(step))
  if (read === undefined) return true
  const pastOf = (step: Step): Step[] =>
    steps.slice(0, steps.indexOf(step)).filter(({ client, overlaps }, i) => client === step.client && i + overlaps < steps.indexOf(step))
  const writtenBefore = (step: Step): Step[] => pastOf(step).filter(({ f }) => f !== 'r')
  const seenBefore = (step: Step): Step[] => pastOf(step).flatMap((earlier) => views.get(earlier) ?? [])
  const updates = steps.slice(0, steps.indexOf(read)).filter(({ f }) => f !== 'r')
  return Array.from({ length: 2 ** updates.length }, (_, mask) => updates.filter((_, i) => (mask >> i) & 1)).some((view) => {
    const needed = {
      'read-your-writes': writtenBefore(read),
      'monotonic-reads': seenBefore(read),
      'monotonic-writes': view.flatMap(writtenBefore),
      'writes-follow-reads': view.flatMap(seenBefore),
    }[level]
    if (`${applyUpdates(view, isLog)}` !== `${read.value}` || !needed.every((update) => view.includes(update))) return false
    return isExplainable(steps, level, isLog, new Map([...views, [read, view]]))
  })
}

it.each(levels)('%s agrees with a search for what each read saw, unless it is unknown', { tags: 'slow' }, (level) => {
  const random = seeded(1)
  const verdicts = new Set<string>()
  for (let run = 0; run < effort(500); run++) {
    const isLog = run % 3 === 0
    const isParallel = run % 2 === 0
    const steps: Step[] = []
    for (let i = 0; i < 9; i++) {
      const client = 'ABC'[random(isParallel ? 2 : 3)] as string
      const overlaps = isParallel ? random(4) : 0
      const seen = steps.filter(({ f }) => f !== 'r' && random(3) > 0)
      if (i === 8 || (i > 0 && random(2) === 0)) steps.push({ client, overlaps, f: 'r', value: applyUpdates(seen, isLog) })
      else
        steps.push({
          client,
          overlaps,
          f: isLog ? 'append' : random(3) === 0 ? 'remove' : 'add',
          value: isLog ? 10 + Math.floor(i / 2) : random(3),
        })
    }
    // The search assumes that updates take effect in the listed order, so a step must return before the next update of its elements.
    for (const [i, step] of steps.entries()) {
      const isRival = ({ f, value }: Step): boolean => f !== 'r' && (step.f === 'r' || value === step.value)
      const next = steps.slice(i + 1).findIndex(isRival)
      if (next >= 0) steps[i] = { ...step, overlaps: Math.min(step.overlaps, next) }
    }
    // The entries of a log never decrease, so a sorted result lists them in the order in which they were appended.
    const text = steps
      .map(
        ({ client, f, value, overlaps }, i) =>
          `${client}/${i} ${f} ${f === 'r' ? `-> [${value}]` : value} @${2 * i}-${2 * (i + overlaps) + 1}`,
      )
      .join('; ')
    const { verdict } = check(level, text)
    verdicts.add(verdict)
    if (verdict !== 'unknown') expect(verdict, text).toBe(isExplainable(steps, level, isLog) ? 'holds' : 'violated')
  }
  expect([...verdicts]).toEqual(expect.arrayContaining(['holds', 'violated']))
})

const designs: readonly CollectionDesign[] = (['sticky', 'random'] as const).flatMap((routing) =>
  (['causal', 'fifo', 'unordered'] as const).map((delivery) => ({ routing, delivery })),
)

/** Each workload with whether a read identifies the updates that it observed, so that every broken run is visible to the clients. */
const workloads: readonly (readonly [string, Spec<readonly Value[]>, CollectionWorkload, isTransparent: boolean])[] = [
  ['a set', growOnlySet, { updates: ['add'], hasFaults: true }, true],
  ['a log', log, { updates: ['append'], hasFaults: true }, true],
  ['a set with repeated elements', growOnlySet, { updates: ['add'], values: 12 }, false],
  ['a log with repeated entries', log, { updates: ['append'], values: 12, hasFaults: true }, false],
  ['a set with removals', set, { updates: ['add', 'add', 'remove'], values: 8, hasFaults: true }, false],
]

describe.each(workloads)('simulated replicas of %s', (_, spec, workload, isTransparent) => {
  const runs = designs.flatMap((design) => Array.from({ length: effort(15) }, (_, seed) => simulateCollection(design, workload, seed)))

  it.each(levels)('get no false alarm for %s, and their bugs are found', { tags: 'slow' }, (level) => {
    for (const versions of orders) {
      const verdictsOf = (isBroken: boolean): string[] =>
        runs.filter(({ broken }) => broken.has(level) === isBroken).map(({ history }) => verify(history, spec, { level, versions }).verdict)
      const [healthy, faulty] = [verdictsOf(false), verdictsOf(true)]
      const share = (verdicts: readonly string[], verdict: string): number => verdicts.filter((v) => v === verdict).length / verdicts.length
      expect(healthy).not.toContain('violated')
      expect(share(healthy, 'holds')).toBeGreaterThanOrEqual(isTransparent ? 1 : 0.7)
      // A dependency on a repeated or removed element is often invisible. The search above covers the cases that clients can see.
      const hasDependencies = level === 'monotonic-writes' || level === 'writes-follow-reads'
      if (isTransparent || !hasDependencies) expect(share(faulty, 'violated')).toBeGreaterThanOrEqual(isTransparent ? 1 : 0.6)
    }
  })

  it('pass eventual unless one is stuck, if one client reads each in turn', () => {
    const verdictsOf = (stuckReplica: number): string[] =>
      Array.from({ length: effort(15) }, (_, seed) => {
        const { history } = simulateCollection(
          { routing: 'sticky', delivery: 'unordered' },
          { ...workload, hasFaults: false },
          seed,
          stuckReplica,
        )
        return verify(history, spec, { level: 'eventual' }).verdict
      })
    expect(new Set(verdictsOf(-1))).toEqual(new Set(['holds']))
    expect(verdictsOf(1)).not.toContain('holds')
  })
})
