import { describe, expect, test, vi } from 'vitest'
import { cell, check, choose, defineModel, disk, ids, type Model, network } from '../../checker/index.ts'
import { raft } from '../../models/index.ts'
import { writeTrace } from '../document/format.ts'
import { traceItf } from '../document/itf.ts'
import { traceMermaid } from '../document/mermaid.ts'
import { readTrace } from '../document/read-trace.ts'
import { replay } from '../document/replay.ts'
import { loadStarter } from '../systems/testing/starters.ts'
import { drawable, selfContained, storedDrawable } from './drawable.ts'
import { showReplay } from './show.ts'

function findViolation(model: Model, bugs: string[] = []) {
  const [violation] = check(model, { bugs }).violations
  if (violation === undefined) throw new Error('the model has no violation')
  return replay(model, violation.trace)
}

/** A primary copies one entry to two backups. `say` sees the result of every function that describes the model. */
function defineBackups(say: <T>(result: T) => T = (result) => result) {
  return defineModel({
    name: 'backups',
    about: '',
    state: () => ({
      logs: ids(3).map((): number[] => []),
      net: network<Set<number>>({ nodes: 3, drops: 1, narrate: (entries) => say(`entry ${[...entries]}`) }),
    }),
    roles: () => ({ server: 3 }),
    display: (s) => say({ server: s.logs.map((log, i) => ({ role: i === 0 ? 'primary' : 'backup', log, unused: null })) }),
    actions: (on) => ({
      append: on.action({
        each: [0],
        when: (s) => s.logs[0]?.length === 0,
        then: (s, i) => {
          const entry = choose([7])
          s.logs[i]?.push(entry)
          s.net.broadcast(i, new Set([entry]))
        },
        narrate: (before, after, i, entry) => say(`server ${i} appends ${entry}: ${before.logs[i]?.length} to ${after.logs[i]?.length}`),
      }),
      store: on.receive('net', {
        then: (s, to, entries) => s.logs[to]?.push(...entries),
        narrate: (_, __, to, entries, from) => say(`server ${to} stores ${[...entries]} from server ${from}`),
      }),
    }),
    properties: (on) => ({
      agree: on.always('idle backups agree', (s) => s.net.size > 0 || s.logs[1]?.length === s.logs[2]?.length || 'a backup is behind'),
    }),
  })
}

describe('a narrated trace', () => {
  test('shows sentences, labels and the display in place of raw state', () => {
    expect(showReplay(findViolation(defineBackups()))).toMatchInlineSnapshot(`
      "backups · 3 steps by breadth-first search

      initially  server 0: role primary
                 server 1, 2: role backup

            s0 s1 s2
            │  │  │
         1  ●╌►│╌►│  server 0 appends 7: 0 to 1
         2  ├─►●  │  server 1 stores 7 from server 0
         3  ├╌╌┼╌╳│  entry 7 from server 0 to 2 is lost  (0 more allowed)
      ✗ a backup is behind
        agree requires: idle backups agree

      finally    role     log
      server 0   primary  [7]
      server 1   backup   [7]
      server 2   backup

      s server   ● acts   ╌ sends   ─ receives   ╳ crash or loss
      "
    `)
  })

  test('adds the raw changes and states if verbose', () => {
    const text = showReplay(findViolation(defineBackups()), { verbose: true })
    expect(text).toMatch(/server 0 appends 7.*\n.*append\(0, 7\)\n.*logs.*7/)
    expect(text).toContain('logs[0..2]: []')
  })

  test('is drawn alike from its file, without the model', () => {
    const replayed = findViolation(defineBackups())
    const stored = storedDrawable(readTrace(writeTrace(selfContained(replayed)), 'trace.json'))
    expect(stored && showReplay(stored)).toBe(showReplay(replayed))
  })

  test('exports its sentences to Mermaid and ITF', () => {
    const replayed = findViolation(defineBackups())
    expect(traceMermaid(replayed)).toMatch(
      /1 server 0 appends 7.*n0->>n1: entry 7.*3 entry 7 from server 0 to 2 is lost.*server 0: role primary, log \[7\].*a backup is behind/s,
    )
    expect(JSON.parse(traceItf(replayed)).states[1]).toMatchObject({
      '#meta': { description: 'server 0 appends 7: 0 to 1' },
      action: 'append(0, 7)',
    })
  })

  test('replaces the names of actions in the table of a replay, and explains the deciding operation of a target', () => {
    const replayed = findViolation(defineBackups())
    const rows = ['append(0, 7)', 'RPUSH log 7'].map((text, i) => ({ of: i + 1, text, model: 'ok', real: 'ok', isAllowed: true }))
    const real = { target: 'store', scenario: 'agree', verdict: 'prevented', reason: 'refused', at: 2, rows, seconds: 0 } as const
    expect(showReplay({ ...replayed, trace: { ...replayed.trace, real } })).toMatch(
      /1 {2}server 0 appends 7: 0 to 1 +ok +ok\n +2 {2}RPUSH log 7 .*\n\nstep 2 in the model: server 1 stores 7 from server 0\n✓ prevented/,
    )
  })

  test('escapes control characters and markup', () => {
    const text = '<b>\u001b[2J\nend'
    const replayed = findViolation(
      defineBackups((result) => (typeof result === 'string' ? text : { [text]: [{ [text]: text }, { [text]: [text] }] }) as never),
    )
    for (const drawn of [showReplay(replayed), traceMermaid(replayed)]) {
      expect(drawn).not.toContain('\u001b')
      expect(drawn).not.toMatch(/^end/m)
    }
    expect(traceMermaid(replayed)).not.toContain('<b>')
  })

  test.each([
    ['throws', () => JSON.parse('{'), /threw/],
    ['returns the wrong type', () => 7, /it returned a number/],
  ])('falls back to raw state and reports each function once if it %s', (_, say, error) => {
    const replayed = findViolation(defineBackups(say as never))
    expect(drawable(replayed).execution.narrationErrors).toEqual(Array(4).fill(expect.stringMatching(error)))
    expect(traceMermaid(replayed)).toContain('narrate')
    expect(showReplay(replayed, { width: 200 })).toMatch(/server 0: append \(7\).*✗ a backup is behind.*narrate of action append/s)
  })
})

describe('narrate', () => {
  test.each(['bfs', 'dfs', 'swarm', 'simulate'] as const)('is not called by the strategy %s', (strategy) => {
    const say = vi.fn((result) => result)
    expect(check(defineBackups(say), { strategy }).verdict).toBe('violated')
    expect(say).not.toHaveBeenCalled()
  })

  test('receives the object that over listed, and cannot change the trace', () => {
    class Job {
      isDone = false
    }
    const model = defineModel({
      name: 'jobs',
      about: '',
      state: () => ({ jobs: [new Job()] }),
      display: (s) => ({ queue: { length: s.jobs.length } }),
      actions: (on) => ({
        finish: on.action({
          over: (s) => s.jobs,
          then: (_, job) => Object.assign(job, { isDone: true }),
          narrate: (before, after, job) => `${job instanceof Job} ${job === before.jobs[0]} ${(after.jobs as Job[]).pop()?.isDone}`,
        }),
      }),
      properties: (on) => ({ open: on.always((s) => s.jobs[0]?.isDone === false) }),
    })
    const { steps, displays } = drawable(findViolation(model)).execution
    expect(steps[0]?.sentence).toBe('true true true')
    expect(displays?.[1]).toEqual([{ name: 'queue', fields: { length: '1' } }])
  })

  test.each([
    [true, [undefined]],
    [false, ['the record is durable', 'node 0 loses power']],
  ])('describes a step only if no crash interrupts it (interrupted: %s)', (isInterrupted, sentences) => {
    const model = defineModel({
      name: 'log',
      about: '',
      state: () => ({ disk: disk({ initial: { log: [] } }), at: cell('idle'), crashedAt: cell('') }),
      actions: (on) => ({
        save: on.action({
          when: (s) => s.at === 'idle',
          then: (s) => {
            s.at = 'syncing'
            s.disk.append('log', 1)
            s.disk.sync('log')
            s.at = 'done'
          },
          narrate: () => 'the record is durable',
        }),
        crash: on.crash('disk', {
          then: (s) => {
            s.crashedAt = s.at
          },
          narrate: (_, __, node) => `node ${node} loses power`,
        }),
      }),
      properties: (on) => ({ safe: on.always((s) => s.crashedAt !== (isInterrupted ? 'syncing' : 'done')) }),
    })
    expect(drawable(findViolation(model)).execution.steps.map(({ sentence }) => sentence)).toEqual(sentences)
  })
})

test("a step shows the file and line of its action in a user's model, but not in a bundled one", async () => {
  expect(showReplay(findViolation(await loadStarter('raft'), ['elected-by-half']))).toMatch(/ \[raft-model\.ts:\d+\]$/m)
  expect(showReplay(findViolation(raft, ['vote-not-persisted']))).not.toContain('.ts:')
})
