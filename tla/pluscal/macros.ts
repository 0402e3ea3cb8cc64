/** Replaces macro calls by the statements of the macro. As the language defines, names in a macro have the meaning of the call site. */
import { suggest } from '../../core/names.ts'
import type { Expression } from '../syntax/tree.ts'
import { type Replacements, renameBoundNames, substitute } from './substitute.ts'
import { type Algorithm, type AlgorithmStatement, algorithmError, listStatements, type Macro, type StatementBlock } from './tree.ts'

/**
 * Replaces every macro call in an algorithm by the macro's statements.
 * @throws UserError if a macro is unknown, recursive, or contains a label
 */
export function expandMacros(algorithm: Algorithm): Algorithm {
  const { macros, routines } = algorithm
  for (const macro of macros) {
    const { name, place, body } = macro
    if (macros.find((other) => other.name === name) !== macro) throw algorithmError(place, `macro ${name} is defined twice; rename one`)
    const labelled = listStatements(body).find(({ label }) => label !== undefined)
    if (labelled) throw algorithmError(labelled.place, `macro ${name} cannot contain a label; make it a procedure`)
  }
  /**
   * Expands the macro calls in a block and its nested blocks.
   * @param active the macros that are being expanded
   */
  const expand = (block: StatementBlock, active: readonly Macro[]): StatementBlock =>
    block.flatMap((statement) => {
      if (statement.kind !== 'macro') return { ...statement, blocks: (statement.blocks ?? []).map((inner) => expand(inner, active)) }
      const { name, args, place, label } = statement
      const macro = macros.find((one) => one.name === name)
      if (macro === undefined) {
        const isProcedure = routines.some((routine) => routine.kind === 'procedure' && routine.name === name)
        const names = macros.map((one) => one.name)
        throw algorithmError(place, `${name} is not a macro${isProcedure ? `; write call ${name}(...)` : suggest(name, names)}`)
      }
      if (active.includes(macro)) throw algorithmError(place, `macro ${name} calls itself; make it a procedure`)
      if (args.length !== macro.parameters.length)
        throw algorithmError(place, `macro ${name}(${macro.parameters.join(', ')}) is called with the wrong number of arguments`)
      const replace: Replacements = (parameter) => args[macro.parameters.indexOf(parameter)]
      const body = macro.body.map((inner) => mapExpressions(inner, (e) => substitute(renameBoundNames(e, replace), replace)))
      return expand(body, [...active, macro]).map((inner, i) => (i === 0 && label ? { ...inner, label } : inner))
    })
  return { ...algorithm, routines: routines.map((routine) => ({ ...routine, body: expand(routine.body, []) })) }
}

function mapExpressions(statement: AlgorithmStatement, map: (e: Expression) => Expression): AlgorithmStatement {
  const mapped = { ...statement, blocks: (statement.blocks ?? []).map((block) => block.map((inner) => mapExpressions(inner, map))) }
  if ('value' in mapped) return { ...mapped, value: map(mapped.value) }
  if ('args' in mapped) return { ...mapped, args: mapped.args.map(map) }
  if (mapped.kind === 'with') return { ...mapped, binding: { ...mapped.binding, value: map(mapped.binding.value) } }
  if (mapped.kind !== 'assign') return mapped
  return { ...mapped, assignments: mapped.assignments.map(({ target, value }) => ({ target: map(target), value: map(value) })) }
}
