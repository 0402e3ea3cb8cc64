/**
 * Lists the modules that read the source text of a function. Such text may reject a program, open a gap or word a report, but only a
 * declaration or an experiment may excuse a difference. Add a module only if it keeps that rule, and parse with core/function-syntax.ts.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { sourceFolders } from '../core/package-folders.ts'

/** What each module does with the text. */
const readers: Readonly<Record<string, string>> = {
  'checker/language/calls/mistakes.ts': 'rejects a message that the callback of `every` returns, or opens a gap for it',
  'checker/language/processes.ts': 'rejects a step that returns a label by accident',
  'checker/outer/hidden-messages.ts': 'rejects a message that is used as a condition',
  'checker/outer/watch.ts': 'rejects a misspelt label',
  'checker/values/classes.ts': 'rejects a state with private fields',
  'cluster/intercept-reads.ts': 'tells a class from a function',
  'cluster/property-probe.ts': 'finds the fields that a property may read',
  'cluster/shared-variables.ts': 'finds the variables that nodes share',
  'core/function-syntax.ts': 'parses it',
  'core/outer-variables.ts': 'finds the captured variables, which are then watched',
  'core/parameters.ts': 'finds the declared parameters',
  'races/scheduler/runtime.ts': 'recognizes a fake `Date`',
  'reports/explorer/disabled-actions.ts': 'shows a guard',
  'runtime/real-time.ts': 'recognizes a fake `Date.now`',
  'runtime/timers.ts': "recognizes a promise's own `resolve`",
  'runtime/watch-calls.ts': "names the first parameter of one of Node's functions",
}

/** Matches the explicit forms, and `String` with the usual names of a function. */
const readsSource =
  /Function\.prototype\.toString|\[native code\\?\]|\bparseFunction\(|\bString\((\w+\.)?(callback|check|holder|predicate|setup|test|then|when)\)/

it('reads the source text of functions only in the listed modules', { tags: 'slow' }, () => {
  const files = sourceFolders
    .flatMap((folder) => readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((file) => `${folder}/${file}`))
    .filter((file) => /\.tsx?$/.test(file) && !/\.(test|embedded)\.tsx?$|\/testing\//.test(file))
  expect(files.filter((file) => readsSource.test(readFileSync(file, 'utf8')) && !(file in readers))).toEqual([])
})

it.each(['String(check)', 'Function.prototype.toString.call(f)', 'parseFunction(f)'])('recognizes %s', (code) => {
  expect(code).toMatch(readsSource)
})
