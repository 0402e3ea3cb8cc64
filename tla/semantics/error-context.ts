/** Adds the values of variables to evaluation errors. */
import { throwIfHalted } from '../../core/halt.ts'
import { type Expression, sourceName } from '../syntax/tree.ts'
import { textOf } from '../values/value.ts'
import type { CompileContext } from './context.ts'
import type { Mode, Scope } from './scope.ts'

const textMax = 200

/** Returns a suffix such as `, where x = 1` for the variables, arguments and bound names in `expressions`. Empty if there are none. */
export function describeBindings(compiler: CompileContext, expressions: readonly Expression[], scope: Scope, mode: Mode): string {
  const texts = new Map<string, string>()
  const visit = (node: unknown): void => {
    if (typeof node !== 'object' || node === null) return
    const e = node as Expression
    if (e.kind === 'name' && e.path.length === 0 && ['variable', 'local', 'late', 'value'].includes(scope.get(e.name)?.kind ?? '')) {
      try {
        const text = textOf(compiler.code(e, scope, mode).run())
        const name = sourceName(e.name)
        if (text !== name) texts.set(name, `${name} = ${text.length > textMax ? `${text.slice(0, textMax)} …` : text}`)
      } catch {
        throwIfHalted()
        // Omit a name that cannot be evaluated here.
      }
    } else for (const part of Object.values(node)) visit(part)
  }
  visit(expressions)
  return texts.size === 0 ? '' : `, where ${[...texts.values()].join(', ')}`
}
