/**
 * Carries the message of a failed condition past `&&`, `every` and the like, for which a message would be true. The condition returns
 * `false`, and the predicate around it gets the message back.
 */

interface RunningPredicate {
  isRunning: boolean
  /** The message of the last condition that has failed in the predicate. */
  message: string | null
}

// Symbol.for: a user's model file may load a second copy of this module.
const key: unique symbol = Symbol.for('counterpoint.predicate') as never
const shared = globalThis as { [key]?: RunningPredicate }
shared[key] ??= { isRunning: false, message: null }
const predicate: RunningPredicate = shared[key]

/** Reports that a condition has failed. Returns `false` inside a predicate of `collectFailures`, and the message anywhere else. */
export function reportFailure(message: string): false | string {
  if (!predicate.isRunning) return message
  predicate.message = message
  return false
}

/**
 * Wraps a predicate, so that the conditions in it return `false` if they fail.
 * @param returnsMessage whether the message of the last failed condition replaces a result of `false`
 */
export function collectFailures<A, B>(test: (a: A, b: B) => unknown, returnsMessage: boolean): (a: A, b?: B) => unknown {
  return (a, b) => {
    const { isRunning, message } = predicate
    predicate.isRunning = true
    predicate.message = null
    try {
      const result = test(a, b as B)
      return result === false && returnsMessage ? (predicate.message ?? false) : result
    } finally {
      predicate.isRunning = isRunning
      predicate.message = message
    }
  }
}
