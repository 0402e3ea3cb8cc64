/** The expected documents follow the format of TLC's output for similar specifications. */
import { describe, expect, it } from 'vitest'
import { check, defineModel, type Trace } from '../checker/index.ts'
import { cell } from '../checker/language/slots.ts'
import { replay } from '../traces/document/replay.ts'
import { traceTlc } from '../traces/document/tlc.ts'
import { specification } from './testing/specification.ts'

const counting = String.raw`CONSTANT Node, a, b
VARIABLES turn, seen
Init == turn = 0 /\ seen = [n \in Node |-> {}]
Add(n, d) ==
  /\ turn < 2
  /\ turn' = turn + d
  /\ seen' = [seen EXCEPT ![n] = @ \cup {turn}]
Next == (\E n \in Node : Add(n, 1)) \/ (turn = 2 /\ turn' = 1 /\ UNCHANGED seen)
Spec == Init /\ [][Next]_<<turn, seen>>
Fair == Spec /\ WF_<<turn, seen>>(Next)
Small == turn < 2
Ends == <>(turn = 9)`

function written(configuration: string): unknown {
  const model = specification(counting, `CONSTANTS Node = {a, b} a = a b = b CHECK_DEADLOCK FALSE ${configuration}`)
  const [violation] = check(model).violations
  return JSON.parse(traceTlc(replay(model, violation?.trace as Trace)))
}

const add = (n: string): object => ({
  name: 'Add',
  location: { beginLine: 7, beginColumn: 3, endLine: 9, endColumn: 47, module: 'Test' },
  context: { n, d: 1 },
  parameters: ['n', 'd'],
})
const start = [1, { turn: 0, seen: { a: [], b: [] } }]

describe('a trace for TLC', () => {
  it('has numbered states and the source location of each action', () => {
    const [second, third] = [
      [2, { turn: 1, seen: { a: [0], b: [] } }],
      [3, { turn: 2, seen: { a: [0, 1], b: [] } }],
    ]
    expect(written('SPECIFICATION Spec INVARIANT Small')).toEqual({
      counterexample: {
        action: [
          [start, add('a'), second],
          [second, add('a'), third],
        ],
        state: [start, second, third],
      },
      vars: ['turn', 'seen'],
    })
  })

  it('ends with a step back to an earlier state for a lasso', () => {
    const { counterexample } = written('SPECIFICATION Fair PROPERTY Ends') as {
      counterexample: { action: unknown[][]; state: unknown[][] }
    }
    const { action, state } = counterexample
    expect(action).toHaveLength(state.length)
    expect(action.at(-1)?.[0]).toEqual(state.at(-1))
    expect(state).toContainEqual(action.at(-1)?.[2])
  })

  it('uses UnnamedAction for stuttering in the initial state', () => {
    const unnamed = {
      name: 'UnnamedAction',
      location: { beginLine: 0, beginColumn: 0, endLine: 0, endColumn: 0, module: '--TLA+ BUILTINS--' },
    }
    expect(written('SPECIFICATION Spec PROPERTY Ends')).toMatchObject({
      counterexample: { action: [[start, unnamed, start]], state: [start] },
    })
  })

  it('is rejected for a model that is not a TLA+ specification', () => {
    const model = defineModel({
      name: 'switch',
      about: 'A switch',
      state: () => ({ on: cell(false) }),
      actions: (on) => ({
        press: on.action({
          then: (s) => {
            s.on = true
          },
        }),
      }),
      properties: (on) => ({ off: on.always((s) => !s.on) }),
    })
    const [violation] = check(model).violations
    expect(() => traceTlc(replay(model, violation?.trace as Trace))).toThrow(
      "exporting to TLC requires the trace's original TLA+ specification",
    )
  })
})
