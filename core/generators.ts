/** Runs a generator to completion, discarding what it yields, and returns its result. */
export function finish<Result>(run: Generator<unknown, Result, undefined>): Result {
  let slice = run.next()
  while (!slice.done) slice = run.next()
  return slice.value
}

/** Delegates to a generator, and calls `observe` with each value before yielding it. */
export function* observeYields<Y, R>(run: Generator<Y, R, void>, observe: (value: Y) => void): Generator<Y, R, void> {
  try {
    for (;;) {
      const step = run.next()
      if (step.done) return step.value
      observe(step.value)
      yield step.value
    }
  } finally {
    // Runs the generator's `finally` blocks if `observe` throws, or the caller abandons this one.
    run.return(undefined as R)
  }
}
