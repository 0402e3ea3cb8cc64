/** Runs a generator to completion, discarding what it yields, and returns its result. */
export function finish<Result>(run: Generator<unknown, Result, undefined>): Result {
  let slice = run.next()
  while (!slice.done) slice = run.next()
  return slice.value
}
