import { describe, expect, it } from 'vitest'
import { cell, cells, check, defineModel, type Json, type Trace } from '../../checker/index.ts'
import { peterson, raft, twoPhaseCommit } from '../../models/index.ts'
import { traceItf } from './itf.ts'
import { traceMermaid } from './mermaid.ts'
import { type Replay, replay } from './replay.ts'

function counterexample(model: Parameters<typeof check>[0], bug: string): Replay {
  const [violation] = check(model, { bugs: [bug] }).violations
  if (violation === undefined) throw new Error('the bug is not found')
  return replay(model, violation.trace)
}

describe('traceMermaid', () => {
  it('declares a participant per node and draws each message at the step that delivers it', { tags: 'slow' }, () => {
    const lines = traceMermaid(counterexample(raft, 'commit-on-half'))
      .split('\n')
      .map((line) => line.trim())
    expect(lines.slice(0, 4)).toEqual(['sequenceDiagram', ...[0, 1, 2].map((i) => `participant n${i} as server ${i}`)])
    const arrival = lines.findIndex((line) => line.startsWith('n0->>n1: RequestVote'))
    expect(lines[arrival + 1]).toMatch(/^Note over n1: \d+ server 1 votes for 0/)
    expect(lines.filter((line) => /^Note over n\d: /.test(line))).toHaveLength(counterexample(raft, 'commit-on-half').trace.steps.length)
  })

  it('marks the loop of a lasso', () => {
    const replayed = counterexample(peterson, 'after-you')
    const text = traceMermaid(replayed)
    expect(replayed.trace.loop).toBeDefined()
    expect(text.includes('loop forever') || text.includes('then stuttering forever')).toBe(true)
  })
})

/** Replays the one step of a model that stores `value`. */
function replayStoring(value: Json): Replay {
  const model = defineModel({
    name: 'store',
    about: 'Stores one value',
    state: () => ({ slot: cells<Json>(1, null) }),
    actions: (on) => ({
      put: on.action({
        each: [value],
        then: (s, given) => {
          s.slot[0] = given
        },
      }),
    }),
    properties: (on) => ({ empty: on.always('nothing is stored', (s) => s.slot[0] === null) }),
  })
  return replay(model, check(model).violations[0]?.trace as Trace)
}

it.each([
  ['style:7?a&lt=3', 'style#58;7?a#38;lt=3'],
  ['$$x$$', '#36;#36;x#36;#36;'],
  ['<b>;', '#60;b#62;#59;'],
])('Mermaid output escapes %s', (text, expected) => {
  expect(traceMermaid(replayStoring(text))).toContain(expected)
})

describe('traceItf', () => {
  it.each([
    [-3, { '#bigint': '-3' }],
    [1e22, { '#bigint': '10000000000000000000000' }],
    [0.5, { '#unserializable': '0.5' }],
  ])('writes the number %d in a form that ITF allows', (number, expected) => {
    expect(JSON.parse(traceItf(replayStoring(number))).states[1].slot).toEqual({ '#map': [[{ '#bigint': '0' }, expected]] })
  })

  it('writes every state with its action, encoding families as maps and integers as bigints', () => {
    const replayed = counterexample(raft, 'commit-on-half')
    const { vars, states } = JSON.parse(traceItf(replayed)) as { vars: string[]; states: Record<string, unknown>[] }
    expect(states).toHaveLength(replayed.trace.steps.length + 1)
    expect(states.every((state) => vars.every((name) => name in state))).toBe(true)
    expect(states[0]).toMatchObject({ action: 'init', '#meta': { index: 0 } })
    const server = states.at(-1)?.['server'] as { '#map': [unknown, { currentTerm: unknown }][] }
    expect(server['#map'][0]?.[1].currentTerm).toEqual({ '#bigint': expect.stringMatching(/^\d+$/) })
  })

  it('renames the action variable if the model has a slot named action', () => {
    const model = defineModel({
      name: 'valve',
      about: 'A valve',
      state: () => ({ action: cell('none') }),
      actions: (on) => ({
        open: on.action({
          when: (s) => s.action === 'none',
          then: (s) => {
            s.action = 'opened'
          },
        }),
      }),
      properties: (on) => ({ shut: on.always('the valve is shut', (s) => s.action === 'none') }),
    })
    const trace = check(model).violations[0]?.trace as Trace
    const { vars, states } = JSON.parse(traceItf(replay(model, trace))) as { vars: string[]; states: Record<string, unknown>[] }
    expect(vars).toEqual(['action_', 'action'])
    expect(states.map(({ action, action_ }) => [action, action_])).toEqual([
      ['none', 'init'],
      ['opened', 'open()'],
    ])
  })

  it('encodes set slots as #set', () => {
    const { properties } = check(twoPhaseCommit, {})
    const witness = Object.values(properties).find(({ trace }) => trace !== null)?.trace
    if (witness === undefined || witness === null) throw new Error('there is no witness')
    expect(traceItf(replay(twoPhaseCommit, witness))).toContain('"#set"')
  })
})
