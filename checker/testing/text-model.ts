/** Builds models from source text, as if they were in the user's file `/models/user.js`. */
import { compileFunction } from 'node:vm'
import * as counterpoint from '../index.ts'

/** Declared on the first line of every model. The keys of `A` are not sorted. */
export const prelude = `'use strict'; const A = { n: 0, id: 1 }, B = Object.freeze({ id: 2, n: 0 }); class Box { n = 0; up() { this.n++ } };`

/** Each action has its own line, from line 2 on, and the property follows. An action is either a literal, or the body of `then`. */
export function compileModel(state: string, actions: readonly string[], property: string = 'always(() => true)'): counterpoint.Model {
  const lines = [
    `${prelude} return defineModel({ name: 'm', about: '', state: () => ({ ${state} }), actions: (on) => ({`,
    ...actions.map((code, i) => `a${i}: on.action(${code.startsWith('{') ? code : `{ then(s) { ${code} } }`}),`),
    `}), properties: (on) => ({ p: on.${property} }) })`,
  ]
  return compileFunction(lines.join('\n'), Object.keys(counterpoint), { filename: '/models/user.js' })(...Object.values(counterpoint))
}
