import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { verifyFile } from '../../histories/verdicts/verify-file.ts'
import { verifyTransactionsFile } from '../../histories/verdicts/verify-transactions.ts'
import { verifyWorkloadFile } from '../../histories/verdicts/verify-workload.ts'
import { defineSpec, isolationLevels, levelNames, queue, type Spec } from '../../properties/index.ts'
import type { HistoryObject, HistoryView, ReportDocument, TransactionsView } from './document.ts'
import { buildOrderEntries } from './order-entries.ts'
import { verdictReport } from './verdict-report.ts'

const folder = mkdtempSync(join(tmpdir(), 'verdict-report-'))
afterAll(() => rmSync(folder, { recursive: true }))
const example = (name: string): string => resolve(import.meta.dirname, '../../examples', name)

type Event = readonly [process: number, type: string, f: string, value: string]

function file(name: string, events: readonly Event[]): string {
  const path = join(folder, name)
  writeFileSync(
    path,
    events.map(([process, type, f, value]) => `{:process ${process}, :type :${type}, :f :${f}, :value ${value}}\n`).join(''),
  )
  return path
}

const done = (process: number, f: string, input: string, output = input): Event[] => [
  [process, 'invoke', f, input],
  [process, 'ok', f, output],
]

const reportOf = (...options: Parameters<typeof verifyFile>): ReportDocument => verdictReport(verifyFile(...options), 'counterpoint verify')

function historyOf({ views: [view] }: ReportDocument): HistoryView {
  if (view?.kind !== 'history') throw new Error('the first view is no history')
  return view
}

function objectOf(report: ReportDocument): HistoryObject {
  const [object] = historyOf(report).objects
  if (object === undefined) throw new Error('there is no object')
  return object
}

/** Formats each entry of an order, as in `1 write 1: null -> 1`. */
function orderTexts({ order, operations }: HistoryObject): (string | undefined)[] {
  return (order?.places ?? []).map(
    ({ id, position, before, after }) => `${position} ${operations.find((one) => one.id === id)?.text}: ${before} -> ${after}`,
  )
}

it('draws the keys of one partition as one object', () => {
  const path = join(folder, 'partition.jsonl')
  const calls = [
    ['add', 'a', 1],
    ['add', 'b', 2],
    ['read', 'a', 3],
  ] as const
  const events = calls.flatMap(([f, key, value]) =>
    ['invoke', 'ok'].map((type) => ({ process: 0, type, f, key, value: f === 'read' && type === 'invoke' ? null : value })),
  )
  writeFileSync(path, events.map((event) => JSON.stringify(event)).join('\n'))
  const operations = { add: (sum: number, n: number) => ({ state: sum + n }), read: (sum: number) => ({ returns: sum }) }
  const spec = defineSpec({ name: 'total', initial: 0, operations, partition: () => null }) as unknown as Spec
  const { objects } = historyOf(reportOf(path, { spec }))
  expect(objects.map(({ name, order }) => [name, order?.places.map(({ after }) => after)])).toEqual([[null, ['1', '3', '3']]])
})

describe('the summary of a history report', () => {
  it.each<[headline: string, rule: string, Parameters<typeof verifyFile>]>([
    [
      'the read by process 3 returned 1, when only 3 was possible',
      'Not linearizable: stale read: process 3 read 1, but process 0 had already overwritten 1 with 3 before the read started',
      [example('stale-read.edn')],
    ],
    [
      'the read by process 3 returned 1, when only 3 was possible',
      '2 of 3 levels are violated: linearizable, regular',
      [example('stale-read.edn'), { levels: ['linearizable', 'sequential', 'regular'] }],
    ],
    ['no order explains that the read by process 3 returned 1', 'Not linearizable:', [example('stale-read.edn'), { stream: true }]],
    ['sequentially consistent, in all 5 operations', 'an order of the operations', [example('stale-read.edn'), { levels: ['sequential'] }]],
    [
      'all 2 applicable levels hold, in all 5 operations',
      'sequential, pram',
      [example('stale-read.edn'), { levels: ['sequential', 'pram'] }],
    ],
  ])('describes the violation or the amount checked: %s', (headline, rule, options) => {
    const { opening } = reportOf(...options).header
    expect(opening?.headline).toBe(headline)
    expect([opening?.rule?.name ?? '', opening?.rule?.text].join(' ').trim()).toContain(rule)
    expect(opening?.what).toBe('history of 5 operations, checked as cas-register')
  })

  it('does not present unchecked operations as passing', () => {
    const open = reportOf(file('only-calls.edn', [[0, 'invoke', 'read', 'nil']])).header
    expect([open.tone, open.opening?.headline]).toEqual(['unsure', 'unknown whether linearizable'])
    const nil = [...done(0, 'write', '1'), ...done(1, 'read', 'nil'), ...done(1, 'read', 'nil', '1')]
    expect(reportOf(file('nil.edn', nil)).header.opening?.about).toEqual(['Not checked: 1 read of nil, whose results are unknown.'])
  })

  it('keeps the differing parts when it shortens long results', () => {
    const [long, other] = [`"${'a'.repeat(99)}b${'c'.repeat(99)}"`, `"${'a'.repeat(99)}d${'c'.repeat(99)}"`]
    const events = [...done(0, 'write', long), ...done(0, 'write', other), ...done(1, 'read', 'nil', long)]
    const { headline = '' } = reportOf(file('long.edn', events)).header.opening ?? {}
    expect(headline).toMatch(/returned …a+bc+…c+, when only …a+dc+…c+ was possible$/)
    expect(headline.length).toBeLessThan(200)
  })

  it('omits the allowed results if they depend on an assumed initial value', () => {
    const path = file('start.edn', [...done(0, 'read', 'nil', '7'), ...done(0, 'write', '1'), ...done(1, 'read', 'nil', '8')])
    expect(reportOf(path).header.opening?.headline).not.toContain('possible')
    expect(reportOf(path, { initial: 7 }).header.opening?.headline).toBe('the read by process 1 returned 8, when only 1 was possible')
  })
})

describe('the report of a history', () => {
  it('escapes bidirectional override characters', () => {
    const report = reportOf(file('turned.edn', [...done(0, 'write', '1'), ...done(1, 'read', 'nil', '"\u202egnirts"')]))
    expect(historyOf(report).sentence).toContain('"\\u{202e}gnirts"')
    expect(historyOf(report).sentence).not.toContain('\u202e')
  })

  it('contains the longest linearization, its states and the failing operation', () => {
    const report = reportOf(example('stale-read.edn'))
    const object = objectOf(report)
    expect(report.header).toMatchObject({ tone: 'bad', sentence: 'not linearizable' })
    expect(historyOf(report).sentence).toContain('process 3 read 1')
    expect(orderTexts(object)).toEqual(['1 write 1: null -> 1', '2 write 3: 1 -> 3', '3 read → 3: 3 -> 3'])
    expect(object.order).toMatchObject({ isWhole: false, length: 3 })
    const failing = object.operations.find(({ id }) => id === object.failing)
    expect(failing).toMatchObject({ text: 'read → 1', process: '3', call: 7, return: 8, callTime: 16_000_000, isCore: true })
    expect(object.possible).toEqual(['3'])
    expect(object.operations.find(({ text }) => text.startsWith('cas'))).toMatchObject({ return: null, isCore: false })
  })

  it('contains the full order for each key if the history is linearizable', () => {
    const report = reportOf(
      file('queues.edn', [...done(0, 'enqueue', '[:a 1]'), ...done(1, 'enqueue', '[:b 2]'), ...done(0, 'dequeue', '[:a nil]', '[:a 1]')]),
      { spec: queue as unknown as Spec, independent: true },
    )
    expect(report.header).toMatchObject({ tone: 'good', sentence: 'linearizable' })
    expect(historyOf(report).objects.map((object) => [object.name, object.order?.isWhole, orderTexts(object)])).toEqual([
      [':a', true, ['1 enqueue 1: [] -> [1]', '2 dequeue → 1: [1] -> []']],
      [':b', true, ['1 enqueue 2: [] -> [2]']],
    ])
  })

  it('lists the failing key first and has no order for the others', () => {
    const events = [...done(0, 'write', '[:a 1]'), ...done(0, 'write', '[:b 1]'), ...done(1, 'read', '[:b nil]', '[:b 7]')]
    const { objects, notes } = historyOf(reportOf(file('keys.edn', events), { independent: true }))
    expect(objects.map(({ name, failing, order }) => [name, failing !== null, order !== null])).toEqual([
      [':b', true, expect.any(Boolean)],
      [':a', false, false],
    ])
    expect(notes.join(' ')).toContain('One of 2 keys fails')
  })

  it('keeps the operations around the failure of a large history, with a note', { tags: 'slow' }, () => {
    const many = Array.from({ length: 24_000 }, (_, i) => done(i % 3, 'write', String(i))).flat()
    const report = reportOf(file('many.edn', [...many, ...done(4, 'read', 'nil', '5')]))
    const { operations, failing, order } = objectOf(report)
    expect(operations).toHaveLength(20_000)
    expect(operations.map(({ id }) => id)).toContain(failing)
    expect(operations.filter(({ isCore }) => isCore).map(({ text }) => text)).toContain('write 5')
    expect(historyOf(report).notes.join(' ')).toContain('This page shows 20,000 of 24,001 operations')
    // Positions count the omitted operations too.
    expect(order?.places.at(-1)?.position).toBe(order?.length)
    for (const { id, position, after } of order?.places ?? []) expect([position, after]).toEqual([id + 1, String(id)])
  })

  it("contains only the violation's operations if the history was streamed, with a note", () => {
    const report = reportOf(example('stale-read.edn'), { stream: true })
    expect(objectOf(report).operations.map(({ text }) => text)).toEqual(['write 1', 'write 3', 'read → 1'])
    expect(objectOf(report).order).toBeNull()
    expect(historyOf(report).notes.join(' ')).toContain(
      'only the operations of the violation are shown. Use --no-stream to keep all of them.',
    )
    const good = reportOf(file('good.edn', done(0, 'write', '1')), { stream: true })
    expect(historyOf(good)).toMatchObject({ objects: [], notes: [expect.stringContaining('nothing to draw')] })
  })

  it('contains both abbreviated and full keys and values of transactions', () => {
    const [key, value] = ['k'.repeat(200), 'v'.repeat(200)]
    const skew = (own: string): Event[] =>
      done(own === 'a' ? 1 : 2, 'txn', `[[:r "${key}a" nil] [:r "${key}b" nil] [:w "${key}${own}" "${value}${own}"]]`)
    const [one, two] = [skew('a'), skew('b')]
    const path = file('long-values.edn', [one[0], two[0], one[1], two[1]] as Event[])
    const { views } = verdictReport(verifyTransactionsFile(path, { levels: ['serializable'] }), '')
    const [first] = (views[0] as TransactionsView).transactions
    expect(first?.operations[2]).toMatch(/^write .{1,30} .{1,30}$/)
    expect(first?.whole?.[2]).toBe(`write ${key}a ${value}a`)
  })

  it('reports that nothing was checked if no operation completed', () => {
    const open = file('open.edn', [[0, 'invoke', 'read', 'nil']])
    expect(historyOf(reportOf(open)).sentence).toBe('nothing was checked: no completed operation can reveal a violation')
    const txn = verifyTransactionsFile(file('open-txn.edn', [[0, 'invoke', 'txn', '[[:w :x 1]]']]))
    expect(verdictReport(txn, '').views).toMatchObject([{ sentence: 'nothing was checked: no transaction committed' }])
  })

  it('has a view per violated level, or a single view if all hold', () => {
    const report = reportOf(example('stale-read.edn'), { levels: levelNames })
    expect(report.views.map((view) => (view.kind === 'history' ? [view.level, view.tone] : []))).toEqual(
      ['linearizable', 'regular', 'eventual', 'no-lost-writes'].map((level) => [level, 'bad']),
    )
    expect(report.header.facts).toContainEqual({ name: 'violated', value: 'linearizable, regular, eventual, no-lost-writes' })
    const good = reportOf(file('one.edn', [...done(0, 'write', '1'), ...done(0, 'read', 'nil', '1')]), { levels: levelNames })
    expect(good.views).toHaveLength(1)
    expect(good.header.tone).toBe('good')
  })

  it('has an order that ignores real time for sequential consistency', () => {
    const stale = [...done(0, 'write', '1'), ...done(0, 'write', '2'), ...done(1, 'read', 'nil', '1')]
    const object = objectOf(reportOf(file('sequential.edn', stale), { levels: ['sequential'] }))
    expect(orderTexts(object)).toEqual(['1 write 1: null -> 1', '2 read → 1: 1 -> 1', '3 write 2: 1 -> 2'])
  })

  it('has no states from the first operation that the specification rejects', () => {
    const events = [...done(0, 'write', '1'), ...done(0, 'write', '2'), ...done(1, 'read', 'nil', '1'), ...done(0, 'write', '3')]
    const { operations, spec } = verifyFile(file('order.edn', events))
    expect(buildOrderEntries(operations ?? [], spec, null).map(({ after }) => after)).toEqual(['1', '2', null, null])
  })
})

describe('the report of transactions', () => {
  const viewOf = (report: ReportDocument, i = 0): TransactionsView => {
    const view = report.views[i]
    if (view?.kind !== 'transactions') throw new Error('it is no view of transactions')
    return view
  }

  it('contains the cycle, with the reason and operations of each edge', () => {
    const report = verdictReport(verifyTransactionsFile(example('write-skew.edn'), { levels: ['serializable'] }), 'counterpoint verify')
    const { transactions, edges, sentence, explanation, hasTimes } = viewOf(report)
    expect(report.header.sentence).toBe('not serializable')
    expect({ sentence, hasTimes }).toEqual({ sentence: 'write-skew (A5B). T1 must come before T2, and T2 before T1', hasTimes: true })
    expect(explanation.at(-1)).toContain('a contradiction')
    const byId = new Map(transactions.map((one) => [one.id, one]))
    const proof = edges.filter(({ isProof }) => isProof)
    expect(proof.map(({ from, to, kind, key }) => [byId.get(from)?.name, byId.get(to)?.name, kind, key])).toEqual([
      ['T1', 'T2', 'rw', ':bob'],
      ['T2', 'T1', 'rw', ':alice'],
    ])
    for (const { from, to, key, fromOperation, toOperation, reason } of proof) {
      expect(byId.get(from)?.operations[fromOperation ?? -1]).toContain(`read ${key}`)
      expect(byId.get(to)?.operations[toOperation ?? -1]).toContain(`write ${key}`)
      expect(reason).toContain(String(key))
    }
    for (const { from, to } of edges) expect([byId.has(from), byId.has(to)]).toEqual([true, true])
  })

  it('has views only for directly violated levels', () => {
    const found = verifyTransactionsFile(example('write-skew.edn'), { levels: isolationLevels })
    const report = verdictReport(found, 'counterpoint verify')
    const levels = report.views.map((_, i) => viewOf(report, i).level)
    expect(levels.length).toBeGreaterThan(0)
    expect(levels.length).toBeLessThanOrEqual(4)
    const kinds = new Map(found.result.levels.map(({ level, because }) => [level as string, because.kind]))
    for (const level of levels) expect(kinds.get(level)).not.toBe('implied')
  })

  it('keeps the 2,000 transactions nearest to the cycle, with a note', { tags: 'slow' }, () => {
    const txn = (process: number, steps: string, result = steps): Event[] => done(process, 'txn', steps, result)
    const fill = (from: number): Event[] => Array.from({ length: 1500 }, (_, i) => txn(9, `[[:w ${from + i} 1]]`)).flat()
    const skew: Event[] = [
      [0, 'invoke', 'txn', '[[:r :x nil] [:w :y 1]]'],
      [1, 'invoke', 'txn', '[[:r :y nil] [:w :x 1]]'],
      [0, 'ok', 'txn', '[[:r :x nil] [:w :y 1]]'],
      [1, 'ok', 'txn', '[[:r :y nil] [:w :x 1]]'],
    ]
    const report = verdictReport(verifyTransactionsFile(file('many-txn.edn', [...fill(0), ...skew, ...fill(5000)])), 'counterpoint verify')
    const { transactions, notes } = viewOf(report)
    expect(transactions).toHaveLength(2000)
    expect(transactions.filter(({ name }) => name !== null)).toHaveLength(2)
    const calls = transactions.map(({ call }) => call)
    expect(calls).toEqual([...calls].sort((a, b) => a - b))
    // The cycle is in the middle of the selection.
    expect(transactions.findIndex(({ name }) => name !== null)).toBeGreaterThan(990)
    expect(transactions.findIndex(({ name }) => name !== null)).toBeLessThan(1010)
    expect(notes.join(' ')).toContain('This page shows 2,000 of 3,002 transactions')
  })

  it('orders transactions per session if the history has no times, with a note', () => {
    const path = join(folder, 'plume.txt')
    writeFileSync(path, 'w(1,1,0,0)\nr(1,1,1,0)\nw(2,1,1,1)\n')
    const { hasTimes, notes, transactions } = viewOf(verdictReport(verifyTransactionsFile(path), 'counterpoint verify'))
    expect(hasTimes).toBe(false)
    expect(notes.join(' ')).toContain('only the order within a lane')
    const ofProcess = (wanted: string): unknown[] =>
      transactions.flatMap(({ process, call, operations }) => (process === wanted ? [[call, ...operations]] : []))
    expect([ofProcess('0'), ofProcess('1')]).toEqual([
      [[0, 'write 1 1']],
      [
        [0, 'read 1 1'],
        [2, 'write 2 1'],
      ],
    ])
  })
})

describe('the report of a workload', () => {
  it('contains each finding with its events', () => {
    const path = file('set.edn', [...done(0, 'add', '2'), ...done(1, 'read', 'nil', '[]')])
    const found = verifyWorkloadFile(path, { model: 'set' })
    const report = verdictReport(found, 'counterpoint verify')
    expect(report.header).toMatchObject({ tone: 'bad', sentence: 'the set invariant is violated' })
    const [view] = report.views
    expect(view).toMatchObject({
      kind: 'findings',
      findings: found.decision.findings.map(({ name, sentence }) => ({ name, sentence })),
    })
    expect(view?.kind === 'findings' && view.findings[0]?.events.map(({ text }) => text).join()).toContain('add 2')
  })
})
