/**
 * A Stryker plugin that rejects the mutants outside the option `sample`. Stryker selects mutants only by source range, which includes
 * all that are nested in a sampled one. It lists the rejected mutants as errors, and leaves them out of the score.
 */
import { resolve } from 'node:path'

export function identifyMutant({ fileName, location: { start, end }, replacement }) {
  return [resolve(fileName), start.line, start.column, end.line, end.column, replacement].join()
}

function createChecker({ sample }) {
  const checkMutant = (mutant) =>
    sample.includes(identifyMutant(mutant)) ? { status: 'passed' } : { status: 'compileError', reason: 'not sampled' }
  return { async init() {}, check: async (mutants) => Object.fromEntries(mutants.map((mutant) => [mutant.id, checkMutant(mutant)])) }
}
createChecker.inject = ['options']

export const strykerPlugins = [{ kind: 'Checker', name: 'sample', factory: createChecker }]
