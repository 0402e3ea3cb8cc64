/**
 * Recursive operators that speak of the next state. Others are given the values of their arguments. These need the expressions, since `a'` is not
 * a matter of what `a` is now: each call is the body with the arguments in it, as for any other operator, and is compiled when it is first reached.
 */
import type { Compiler } from './expressions.ts'
import type { Binding, Operator } from './scope.ts'

const known = new WeakMap<Operator, boolean>()
/** Those that are being looked at, and those whose bodies are being compiled for a call. */
const asked = new Set<Operator>()
const entered = new Set<Operator>()

/** Whether an operator primes a variable or one of its arguments, itself or by others. */
export function speaksOfNext(compiler: Compiler, operator: Operator): boolean {
  const answer = known.get(operator)
  if (answer !== undefined || asked.has(operator)) return answer === true
  let isPrimed = false
  const primed = (): void => {
    isPrimed = true
  }
  const parameters = operator.parameters.map(({ name, arity }): [string, Binding] => {
    const slot = compiler.machine.newSlot()
    return [name, arity === 0 ? { kind: 'local', slot, primed } : { kind: 'callable', slot, arity }]
  })
  asked.add(operator)
  try {
    const isSo = compiler.code(operator.body, operator.scope.with(parameters), 'now').level === 2 || isPrimed
    // It may do so by one of those that are still being looked at.
    if (isSo || asked.size === 1) known.set(operator, isSo)
    return isSo
  } finally {
    asked.delete(operator)
  }
}

/** What runs a call. One within a call of the same operator is compiled when it first runs, since there may be no end of them. */
export function unrolled<T>(compiler: Compiler, operator: Operator, compile: () => () => T): () => T {
  const { isEnabling } = compiler
  const made = (): (() => T) => {
    const wasEnabling = compiler.isEnabling
    compiler.isEnabling = isEnabling
    entered.add(operator)
    try {
      return compile()
    } finally {
      entered.delete(operator)
      compiler.isEnabling = wasEnabling
    }
  }
  let run = entered.has(operator) ? null : made()
  return () => {
    run ??= made()
    return run()
  }
}
