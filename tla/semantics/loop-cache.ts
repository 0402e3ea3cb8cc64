/**
 * Memoizes quantifiers, comprehensions and CHOOSE by the values that they read from outside. A step changes few variables, so most loops
 * see the same inputs in many states, and a loop-invariant one sees them in each iteration of the enclosing loop.
 *
 * Each loop is cached for a trial period, and stays cached while its hits save more iterations than its lookups cost. Otherwise it runs
 * uncached for a pause that doubles with each failed trial.
 */
import { throwIfHalted } from '../../core/halt.ts'
import type { Expression } from '../syntax/tree.ts'
import { ResultCache } from '../values/caches.ts'
import { FunctionValue, isLazy, type Operand, type TlaValue } from '../values/value.ts'
import { inheritTestMark, iterations } from './code.ts'
import type { CompileContext } from './context.ts'
import { type FreeInput, findFreeInputs, type InputStep } from './free-inputs.ts'
import type { TlaMachine } from './machine.ts'
import type { Code, Scope } from './scope.ts'

interface LoopCachePolicy {
  /** The number of evaluations before the first trial. */
  firstPause: number
  /** The number of evaluations in a trial. */
  trialLength: number
  /** The cost of reading and hashing one input, in iterations. The table itself counts as two inputs. */
  inputCost: number
}

/** Tests change it to cache every loop or none. */
export const loopCachePolicy: LoopCachePolicy = { firstPause: 100, trialLength: 1000, inputCost: 0.5 }

/** @param code `e`, compiled for the current state */
export function cacheLoop(compiler: CompileContext, e: Expression, scope: Scope, code: Code): Code {
  const { machine } = compiler
  const compute = code.run
  let pause = loopCachePolicy.firstPause
  /** `undefined` until the loop is hot, and `null` if it cannot be cached. */
  let cache: LoopCache | null | undefined
  const run = (): Operand => {
    if (pause > 0) {
      pause--
      return compute()
    }
    if (cache === undefined) {
      const inputs = machine.hasSideEffects ? null : findFreeInputs(compiler, e, scope)
      cache = inputs && new LoopCache(machine, inputs, compute)
    }
    pause = cache === null ? pauseMax : cache.reviewTrial()
    return cache === null || pause > 0 ? compute() : cache.evaluate()
  }
  return { run: inheritTestMark(compute, run), level: code.level, from: code.from }
}

/** Small enough for V8 to store unboxed. */
const pauseMax = 2 ** 29

class LoopCache {
  readonly #machine: TlaMachine
  readonly #inputs: readonly FreeInput[]
  readonly #readsState: boolean
  readonly #compute: () => Operand
  readonly #results = new ResultCache()
  #nextPause = 4 * loopCachePolicy.trialLength
  #lookups = 0
  #hits = 0
  /** The iterations that the misses of this trial took. */
  #missCost = 0
  /** The mean cost of a miss in the latest trial that had one. */
  #meanCost = 0

  constructor(machine: TlaMachine, inputs: readonly FreeInput[], compute: () => Operand) {
    this.#machine = machine
    this.#inputs = inputs
    this.#readsState = inputs.some(({ isVariable }) => isVariable)
    this.#compute = compute
  }

  /** Returns the number of evaluations to run uncached, which is 0 unless a trial has just failed. */
  reviewTrial(): number {
    const lookups = this.#lookups
    if (lookups < loopCachePolicy.trialLength) return 0
    if (this.#hits < lookups) this.#meanCost = this.#missCost / (lookups - this.#hits)
    const pays = this.#hits * this.#meanCost >= lookups * (this.#inputs.length + 2) * loopCachePolicy.inputCost
    this.#lookups = 0
    this.#hits = 0
    this.#missCost = 0
    if (pays) return 0
    this.#nextPause = Math.min(2 * this.#nextPause, pauseMax)
    return this.#nextPause
  }

  evaluate(): Operand {
    const { store, defersFunction } = this.#machine
    // The transition cache requires the same reads from every evaluation, and works best with few.
    if (defersFunction || (this.#readsState && (store === null || store.isTracked))) return this.#compute()
    this.#lookups++
    const key = this.#readInputs()
    if (key === null) return this.#compute()
    const cached = this.#results.get(key)
    if (cached !== undefined) {
      this.#hits++
      return cached
    }
    const before = iterations.count
    const result = this.#compute()
    this.#missCost += iterations.count - before
    // A lazy result may read the state later.
    if (!isLazy(result)) this.#results.set(key, result)
    return result
  }

  /** Returns null if an input is lazy or has no value. The loop need not read such an input, so that is not an error. */
  #readInputs(): TlaValue[] | null {
    const inputs = this.#inputs
    const key = new Array<TlaValue>(inputs.length)
    for (let i = 0; i < inputs.length; i++) {
      const { isVariable, index, path } = inputs[i] as FreeInput
      const value = isVariable ? this.#readVariable(index, path) : this.#readLocal(index, path)
      if (value === null) return null
      key[i] = value
    }
    return key
  }

  #readVariable(variable: number, path: readonly InputStep[]): TlaValue | null {
    const args = new Array<TlaValue>(path.length)
    for (let i = 0; i < path.length; i++) {
      const argument = this.#readStep(path[i] as InputStep)
      if (argument === null) return null
      args[i] = argument
    }
    try {
      return args.length === 0 ? this.#machine.now(variable) : this.#machine.nowAt(variable, args)
    } catch {
      throwIfHalted()
      // An exception costs as much as thousands of iterations, so it ends the trial as a failure.
      this.#lookups = loopCachePolicy.trialLength
      this.#hits = 0
      return null
    }
  }

  #readLocal(slot: number, path: readonly InputStep[]): TlaValue | null {
    let value = this.#readSlot(slot)
    for (let i = 0; i < path.length; i++) {
      const argument = this.#readStep(path[i] as InputStep)
      if (argument === null || !(value instanceof FunctionValue)) return null
      const at: number = value.indexOf(argument)
      value = at < 0 ? null : (value.values[at] as TlaValue)
    }
    return value
  }

  #readStep({ slot, value }: InputStep): TlaValue | null {
    return slot === null ? value : this.#readSlot(slot)
  }

  #readSlot(slot: number): TlaValue | null {
    const value = this.#machine.locals[slot] as Operand | undefined
    return value === undefined || isLazy(value) ? null : value
  }
}
