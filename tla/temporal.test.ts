import { describe, expect, it } from 'vitest'
import { check, type Model } from '../checker/index.ts'
import { replay } from '../traces/document/replay.ts'
import { specification } from './testing/specification.ts'

/** x counts 0, 1, 2. From 2 it either starts again or moves to 3, where it stays. */
const cycle = `VARIABLE x
Init == x \\in {0, 1}
Up == x < 2 /\\ x' = x + 1
Reset == x = 2 /\\ x' = 0
Leave == x = 2 /\\ x' = 3
Next == Up \\/ Reset \\/ Leave
Safe == Init /\\ [][Next]_x
Fair == Safe /\\ WF_x(Next)
Often(n) == []<>(x = n)
Either(F, G) == F \\/ G
Twice(Op(_), F) == Op(Op(F))
RECURSIVE InOrder(_)
InOrder(s) == IF s = <<>> THEN TRUE ELSE <>(x = Head(s) /\\ InOrder(Tail(s)))
RECURSIVE Endless(_)
Endless(n) == <>(x = n /\\ Endless(n + 1))
`

function modelWith(spec: string, property: string): Model {
  return specification(`${cycle}S == ${spec}\nP == ${property}`, 'SPECIFICATION S PROPERTY P CHECK_DEADLOCK FALSE')
}

describe('general temporal formulas', () => {
  it.each([
    ['Fair', 'Often(0) => Often(2)', 'holds'],
    ['Fair', 'Often(0) => Often(3)', 'violated'],
    ['Fair', 'Often(0) <=> ~<>(x = 3)', 'holds'],
    ['Safe', 'Often(0) <=> ~<>(x = 3)', 'violated'],
    ['Fair', 'Either(Often(1), <>[](x = 3))', 'holds'],
    ['Fair', '\\E n \\in 0..3 : <>[](x = n)', 'violated'],
    ['Safe', '\\E n \\in 0..3 : Often(n)', 'holds'],
    ['Safe', '[](x = 3 => [](x > 2))', 'holds'],
    ['Safe', '[](x = 2 => [](x > 1))', 'violated'],
    ['Fair', '(x = 2) ~> ([](x = 3) \\/ x = 0)', 'holds'],
    ['Fair', '(x = 2) ~> [](x = 3)', 'violated'],
    ['Fair', '<><<Up>>_x', 'holds'],
    ['Fair', '<><<Reset>>_x', 'violated'],
    ['Fair', '~[][Reset]_x', 'holds'],
    ['Fair', '<>[][Up \\/ Reset]_x', 'holds'],
    ['Fair', '<>[][Up]_x', 'violated'],
    ['Safe', 'WF_x(Up) /\\ SF_x(Leave) => <>(x = 3)', 'holds'],
    ['Safe', 'WF_x(Next) /\\ WF_x(Leave) => <>(x = 3)', 'violated'],
    ['Fair', 'IF <>(x = 3) THEN <>[](x = 3) ELSE Often(0)', 'holds'],
    ['Fair', 'CASE x = 0 -> <>(x = 1) [] x = 1 -> <>(x = 2)', 'holds'],
    ['Fair', 'CASE x = 0 -> <>(x = 1) [] OTHER -> <>(x = 0)', 'violated'],
    ['Fair', '[](LET Done == [](x = 3) IN x = 3 => Done)', 'holds'],
    ['Fair', 'x = 1 => Often(1)', 'violated'],
    ['Fair', 'x = 1 => (x = 0 ~> x = 2)', 'holds'],
    ['Fair', 'InOrder(<<1, 2>>)', 'holds'],
    ['Fair', 'InOrder(<<1, 2, 1>>)', 'violated'],
    ['Fair', 'Twice(LAMBDA F : ~F, <>(x = 2))', 'holds'],
    ['Fair', 'Twice(LAMBDA F : []F, <>(x = 2))', 'violated'],
    ['Safe /\\ <>(x = 3)', '<>[](x = 3)', 'holds'],
    ['Safe /\\ Often(0)', '<>(x = 3)', 'violated'],
    ['Safe /\\ (x = 1 => WF_x(Next))', 'x = 1 => <>(x = 2)', 'holds'],
    ['Safe /\\ (x = 1 => WF_x(Next))', '<>(x = 2)', 'violated'],
    ['Safe /\\ <>(x = 7)', '<>(x = 8)', 'inconclusive'],
  ])('with %s, checking %s: %s', (spec, property, verdict) => {
    const model = modelWith(spec, property)
    const result = check(model)
    expect(result.verdict).toBe(verdict)
    for (const { trace } of result.violations) expect(() => replay(model, JSON.parse(JSON.stringify(trace)))).not.toThrow()
  })

  it('ignores the premises of a specification if fairness is off', () => {
    expect(check(modelWith('Safe /\\ <>(x = 3)', '<>(x = 2)'), { fairness: false }).verdict).toBe('violated')
  })

  it.each([
    ['Safe /\\ [](x < 3)', '<>(x = 2)', 'S cannot have a conjunct []P'],
    ['Safe', 'Endless(0)', 'end its recursion by a constant condition'],
    ['Safe', '\\E n \\in 0..x : <>(x = n)', 'must range over a small constant set'],
    ['Safe', '<>(x = 1) -+-> <>(x = 2)', '-+-> cannot be checked'],
    ['Safe', '\\EE y : <>(x = y)', 'cannot be checked'],
    ['Safe', 'CASE x = 0 -> <>(x = 1)', 'no CASE arm is true'],
  ])('with %s, rejects %s', (spec, property, message) => {
    expect(() => check(modelWith(spec, property))).toThrow(message)
  })
})
