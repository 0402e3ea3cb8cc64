/** Chooses what to check in a specification that has no configuration. */
import type { Caveats } from '../core/caveats.ts'
import { UserError } from '../core/errors.ts'
import { createGap } from '../core/gaps.ts'
import { Diagnostics } from './diagnostics.ts'
import { defaultInitValue } from './pluscal/tree.ts'
import { ModuleResolver } from './resolve/modules.ts'
import type { SpecificationSource } from './resolve/program.ts'
import { sourceName } from './syntax/tree.ts'

export interface DefaultConfiguration {
  readonly text: string
  /** Tells the user what was assumed, and what was not checked. */
  readonly caveats: Caveats
}

/**
 * Returns a configuration that names the conventional behaviour, `Spec` or else `Init` and `Next`, and no properties.
 * @param missing the path of the configuration file that does not exist
 * @throws UserError if the specification has constants, or has variables but no conventional behaviour
 */
export function createDefaultConfiguration(source: SpecificationSource, missing: string): DefaultConfiguration {
  const { names, parameters } = new ModuleResolver(source, source.read, new Diagnostics(false)).resolveRoot(source.module)
  const isDefined = (name: string): boolean => names.get(name)?.kind === 'definition' && names.get(name)?.arities?.length === 0
  const hasVariables = [...parameters].some(({ kind }) => kind === 'variable')
  const conventional = isDefined('Spec')
    ? ['SPECIFICATION Spec']
    : isDefined('Init') && isDefined('Next')
      ? ['INIT Init', 'NEXT Next']
      : null
  const behaviour = hasVariables ? conventional : []
  const assignments = [...parameters].flatMap(({ kind, id, arities }) =>
    kind === 'constant' && sourceName(id) !== defaultInitValue ? [`${sourceName(id)} ${arities?.length ? '<-' : '='} ...`] : [],
  )
  if (behaviour === null || assignments.length > 0) {
    const reason = assignments.length > 0 ? 'has constants that need values' : 'defines neither Spec nor Init and Next'
    const statements = [
      ...(assignments.length > 0 ? ['CONSTANTS', ...assignments] : []),
      ...(behaviour ?? ['INIT ...', 'NEXT ...']),
      ...(hasVariables ? ['INVARIANT ...'] : []),
    ]
    throw new UserError('bad-file', `${missing}: file not found, and ${source.file} ${reason}; create it with: ${statements.join(' ')}`)
  }
  const text = behaviour.join(' ')
  if (!hasVariables)
    return { text, caveats: { untested: [`${missing} was not found, and the module has no variables, so only its ASSUMEs were checked.`] } }
  const cause = `${missing} was not found, so the check assumed ${behaviour.join(' and ')}, and no invariant or property was checked.`
  const remedy = `Create that file with \`${text} INVARIANT YourInvariant\`.`
  return { text, caveats: { gaps: [createGap('no-configuration', { cause, remedy })] } }
}
