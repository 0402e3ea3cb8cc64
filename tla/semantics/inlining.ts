/**
 * Bounds the cost of inlining. Arguments are passed by name, so each call has its own copy of the operator's body, and operators that each
 * call their predecessor twice would take exponential time. A call of a large operator is therefore compiled only when it first runs.
 *
 * The size of an operator is the number of expressions in its body when all calls are inlined. It is measured while a call is compiled.
 */
import { poll } from '../../core/halt.ts'
import type { Operator } from './scope.ts'

/**
 * The largest operator that is inlined at once. Few handwritten ones exceed the limit `ahead` of the search. A deferred call inlines less,
 * because the search may reach many such calls.
 */
export const inlinedSizeMax = { ahead: 20_000, deferred: 100 } as const
/** The largest operator for which JavaScript is generated. The generator cannot defer a call. */
const generatedSizeMax = 200_000

/** The state of inlining in one specification. */
export class Inlining {
  readonly #sizes: WeakMap<Operator, number> = new WeakMap()
  /** The size so far of the innermost body that is being compiled. */
  #size = 0
  #sizeMax: number = inlinedSizeMax.ahead

  countExpression(): void {
    this.#size++
  }

  /** Returns whether a call of the operator should be deferred. The first call never is. */
  isLarge(operator: Operator): boolean {
    return (this.#sizes.get(operator) ?? 0) > this.#sizeMax
  }

  isTooLargeToGenerate(operator: Operator): boolean {
    return (this.#sizes.get(operator) ?? 0) > generatedSizeMax
  }

  /** Calls `compile`, which compiles the operator's body, and records its size. */
  inline<T>(operator: Operator, compile: () => T): T {
    const outer = this.#size
    this.#size = 0
    try {
      return compile()
    } finally {
      this.#sizes.set(operator, Math.max(this.#size, this.#sizes.get(operator) ?? 0))
      this.#size += outer
    }
  }

  /** Returns a function that compiles a call when it first runs, and then runs it. */
  defer<T>(operator: Operator, compile: () => () => T): () => T {
    this.#size += this.#sizes.get(operator) ?? 0
    return runCopies([], () => {
      const outer = [this.#size, this.#sizeMax] as const
      this.#sizeMax = inlinedSizeMax.deferred
      try {
        return compile()
      } finally {
        ;[this.#size, this.#sizeMax] = outer
      }
    })
  }
}

/**
 * Returns a function that runs code which is compiled on demand. No enclosing recursion knows the locals of such code, or saves them, so
 * each re-entrant execution has its own copy.
 * @param copies the copies that are compiled already
 */
export function runCopies<T>(copies: (() => T)[], compileCopy: () => () => T): () => T {
  let running = 0
  return () => {
    poll()
    copies[running] ??= compileCopy()
    const run = copies[running++] as () => T
    try {
      return run()
    } finally {
      running--
    }
  }
}
