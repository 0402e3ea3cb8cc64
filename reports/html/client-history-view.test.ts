import { expect, it } from 'vitest'
import { cell, check, defineModel, type Model, monitor, type Trace } from '../../checker/index.ts'
import { transactions } from '../../models/transactions/transactions.ts'
import { transactions as transactionMonitor } from '../../properties/in-models/transactions.ts'
import type { IsolationLevel } from '../../properties/index.ts'
import { replay } from '../../traces/document/replay.ts'
import { type Drawable, drawable, selfContained, storedDrawable } from '../../traces/drawing/drawable.ts'
import { clientHistoryViews } from './client-history-view.ts'

function drawViolation(model: Model, constants = {}): Drawable {
  return drawable(replay(model, check(model, { constants, properties: ['isolated'] }).violations[0]?.trace as Trace))
}

it("draws a model's write skew as a cycle between the transactions of the trace, also without the model", () => {
  const drawn = drawViolation(transactions, { control: 'mvcc-read-committed', check: 'serializable' })
  const views = clientHistoryViews(drawn)
  expect(views).toMatchObject([
    {
      kind: 'transactions',
      verdict: 'not serializable',
      actor: 'transaction',
      transactions: [
        { name: 'T0', process: '0', steps: { call: 1, return: 6 } },
        { name: 'T1', process: '1', steps: { call: 4, return: 8 } },
      ],
      edges: [{ kind: 'rw' }, { kind: 'rw' }],
    },
  ])
  expect(clientHistoryViews(storedDrawable(selfContained(drawn)) as Drawable)).toEqual(views)
})

type Event = readonly [name: 'begin' | 'read' | 'write' | 'commit' | 'info', client: number, key?: string, value?: number | null]

/** Returns a model that records one event in each step. */
function defineScript(level: IsolationLevel, events: readonly Event[]): Model {
  return defineModel({
    name: 'script',
    about: 'Clients run a fixed script',
    state: () => ({ done: cell(0), seen: monitor(transactionMonitor(level)) }),
    actions: (on) => ({
      record: on.action({
        when: (s) => s.done < events.length,
        then: (s) => {
          const [name, client, key = '', value = null] = events[s.done++] as Event
          if (name === 'read' || name === 'write') s.seen[name](client, key, value)
          else s.seen[name](client)
        },
      }),
    }),
    properties: (on) => ({ isolated: on.always('the transactions are isolated', (s) => s.seen.explain('isolated') ?? true) }),
  })
}

it('explains real-time order by steps, and keeps crashed and running transactions apart', () => {
  // biome-ignore format: one transaction a line
  const events: Event[] = [
    ['begin', 0], ['info', 0],
    ['begin', 0], ['write', 0, 'x', 1], ['commit', 0],
    ['begin', 2], ['read', 2, 'x', 9],
    ['begin', 1], ['read', 1, 'x', null], ['commit', 1],
  ]
  expect(clientHistoryViews(drawViolation(defineScript('strict-serializable', events)))).toMatchObject([
    {
      actor: 'client',
      explanation: expect.arrayContaining([expect.stringMatching(/ended \(step 5\) before T\d began \(step 8\)/)]),
      transactions: [{ status: 'unknown' }, { status: 'committed' }, { status: 'running' }, { status: 'committed' }],
    },
  ])
})
