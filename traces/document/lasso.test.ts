import { describe, expect, it } from 'vitest'
import { type CheckOptions, cell, check, defineModel, isUserError, type Model } from '../../checker/index.ts'
import { peterson, tokenRing } from '../../models/index.ts'
import { showTrace } from '../drawing/show.ts'
import { type TraceDocument, writeTrace } from './format.ts'
import { minimize, minimizeFindings } from './minimize.ts'
import { readTrace } from './read-trace.ts'
import { replay } from './replay.ts'

function lasso(model: Model, property: string, options: CheckOptions): TraceDocument {
  return check(model, { ...options, properties: [property] }).properties[property]?.trace as TraceDocument
}

const politeness = lasso(peterson, 'process0GetsIn', { bugs: ['after-you'] })

function replayError(trace: TraceDocument): string {
  try {
    replay(peterson, trace)
  } catch (error) {
    expect(isUserError(error) && error.code).toBe('bad-trace')
    return (error as Error).message
  }
  throw new Error('fits')
}

describe('a lasso', () => {
  it('round-trips through a trace document and is verified by replay', () => {
    const read = readTrace(writeTrace(politeness), 'trace.json')
    expect(read).toEqual(politeness)
    expect(read.loop).toBe(4)
    expect(replay(peterson, read).finding).toEqual({
      property: 'process0GetsIn',
      kind: 'leadsTo',
      part: null,
      message: politeness.message,
    })
  })

  it('records in its document that fairness was disabled', () => {
    const stop = lasso(tokenRing, 'node1GetsIn', { fairness: false })
    const read = readTrace(writeTrace(stop), 'trace.json')
    expect(read).toMatchObject({ fairness: false, loop: 1 })
    expect(replay(tokenRing, read).finding?.property).toBe('node1GetsIn')
    const { fairness: _, ...fair } = read
    expect(replay(tokenRing, fair)).toMatchObject({
      finding: null,
      refused: 'it is unfair: pass(0) is weakly fair and enabled throughout the loop, but never taken',
    })
  })

  it('is not a counterexample if its last state differs from the start of its loop', () => {
    const open = { ...politeness, loop: 3 }
    expect(replay(peterson, open)).toMatchObject({ finding: null, refused: 'its last state differs from the state after step 3' })
  })

  it('is not a counterexample if it satisfies the property', () => {
    const { steps } = politeness
    const inside = [...steps.slice(0, 2), { action: 'enter', args: [0], process: 0 }]
    expect(replay(peterson, { ...politeness, fairness: false, steps: inside, loop: 3 })).toMatchObject({
      finding: null,
      refused: 'it satisfies the property',
    })
  })

  it('is rejected if its loop is missing, out of range or attached to a safety property', () => {
    const { loop: _, ...endless } = politeness
    expect(replayError(endless)).toBe('the trace has no loop, but a property of kind leadsTo requires one')
    expect(replayError({ ...politeness, loop: 7 })).toContain('loop: 7 exceeds the number of steps, 6')
    const { violations } = check(peterson, { bugs: ['turn-before-flag'], properties: ['mutualExclusion'] })
    expect(replayError({ ...(violations[0]?.trace as TraceDocument), loop: 0 })).toBe(
      'the trace has a loop, but its property is of kind always',
    )
  })

  it('is unchanged by minimization if it is already minimal', () => {
    expect(minimize(peterson, politeness)).toEqual({ ...politeness, part: null })
    const result = check(peterson, { bugs: ['after-you'], strategy: 'dfs', properties: ['process0GetsIn'] })
    const value = ([...drain(minimizeFindings(peterson, result))].at(-1) as { value: { result: typeof result } }).value.result
    expect(value.violations).toEqual(result.violations.map((violation) => ({ ...violation, trace: { ...violation.trace, part: null } })))
    expect(value.properties['process0GetsIn']?.message).toBe(politeness.message)
  })
})

describe('showTrace on a lasso', () => {
  it('brackets the steps of the loop', () => {
    const text = showTrace(peterson, politeness)
    expect(text).toContain('4 steps, then 2 steps repeated forever, by')
    expect(text.slice(text.indexOf('   4  '), text.indexOf('● acts'))).toMatchInlineSnapshot(`
      "   4  ┃     ●     process 1: yield
            ┃     ┃       at: flagged → waiting, turn: 0 → 1
      ╭  5  ●     ┃     process 0: withdraw
      │     ┃     ┃       at: waiting → withdrawn, flag: true → false
      │  6  ●     ┃     process 0: raise again
      │     ┃     ┃       at: withdrawn → waiting, flag: false → true
      ╰⟲ back to the state after step 4, forever
            The actions withdraw(1) and enter(1) are enabled, but more fairness would
            not make process0GetsIn hold.
      ✗ triggered after step 1, never satisfied afterwards: steps 5 to 6 repeat
        forever
        process0GetsIn requires: process 0 eventually enters after it has raised its
        flag

      loops from  process 0  process 1
      at          waiting    waiting
      flag        true       true
      turn: 1

      p process   "
    `)
  })

  it('reports stuttering in the initial state', () => {
    const idle = defineModel({
      name: 'idle',
      about: '',
      state: () => ({ n: cell(0) }),
      actions: (on) => ({ go: on.action({ when: (s) => s.n < 1, then: increment }) }),
      properties: (on) => ({ goes: on.eventually('it goes', (s) => s.n === 1) }),
    })
    expect(showTrace(idle, lasso(idle, 'goes', {}))).toMatchInlineSnapshot(`
      "idle · stuttering forever, by breadth-first search

      initially  n: 0

         ⟲  then stutters forever
            The action go is enabled, but not fair. If the real system must eventually
            take such a step, declare \`fair: 'weak'\`.
      ✗ no state of this execution satisfies it: no further progress
        goes requires: it goes

      "
    `)
  })

  it('explains why a lasso is no longer a counterexample', () => {
    const text = showTrace(peterson, { ...politeness, bugs: [], steps: politeness.steps.slice(0, 4) })
    expect(text.replaceAll(/\s+/g, ' ')).toContain(
      'is no longer violated forever, because it is unfair: enter(0) is weakly fair and enabled throughout the loop, but never taken',
    )
  })
})

function increment(s: { n: number }): void {
  s.n += 1
}

function* drain<T, R>(run: Generator<T, R, undefined>): Generator<IteratorResult<T, R>> {
  for (;;) {
    const next = run.next()
    yield next
    if (next.done) return
  }
}
