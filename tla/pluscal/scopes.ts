/**
 * Looks up the variables and procedures that statements name, and gives clashing declarations distinct names in the translation.
 *
 * A routine is a procedure, a process, or the body of an algorithm without processes.
 */
import { suggest } from '../../core/names.ts'
import { type Expression, isBare } from '../syntax/tree.ts'
import {
  type Algorithm,
  algorithmError,
  listLabels,
  listStatements,
  type NameBinding,
  type Named,
  type ProcedureCall,
  type Routine,
  splitTarget,
} from './tree.ts'

export function localsOf({ parameters, variables }: Routine): readonly NameBinding[] {
  return [...parameters, ...variables]
}

/** Returns the variable that `name` denotes in a routine. As in the official translator, those of other routines are visible too. */
export function findVariable({ variables, routines }: Algorithm, routine: Routine | null, name: string): NameBinding | undefined {
  // Of several clashing variables, the one that is found first here keeps its name in the translation.
  const others = listLocalsByKind(routines).flat().reverse()
  return [...(routine ? localsOf(routine) : []), ...variables, ...others.map(([variable]) => variable)].find((one) => one.name === name)
}

/**
 * Returns the declaration of the variable that an assignment changes.
 * @throws UserError if the target is not a variable of the algorithm, or a component of one
 */
export function findAssignedVariable(algorithm: Algorithm, routine: Routine, target: Expression): NameBinding {
  const { root } = splitTarget(target)
  if (!isBare(root)) throw algorithmError(root.place, 'this expression is assigned to; only a variable or a component of one can be')
  const variable = findVariable(algorithm, routine, root.name)
  if (variable !== undefined) return variable
  throw algorithmError(root.place, `${root.name} is assigned to, but is not a variable of the algorithm; declare it after "variables"`)
}

/**
 * Returns the procedure that a call names.
 * @throws UserError if there is no such procedure, or it has another number of parameters
 */
export function findProcedure({ routines }: Algorithm, { name, args, place }: ProcedureCall): Routine {
  const procedures = routines.filter(({ kind }) => kind === 'procedure')
  const namesOf = (all: readonly Named[]): string[] => all.map((one) => one.name)
  const procedure = procedures.find((one) => one.name === name)
  if (procedure === undefined) throw algorithmError(place, `${name} is not a procedure${suggest(name, namesOf(procedures))}`)
  if (args.length === procedure.parameters.length) return procedure
  throw algorithmError(place, `procedure ${name}(${namesOf(procedure.parameters).join(', ')}) is called with the wrong number of arguments`)
}

export function listCalls({ body }: Routine): ProcedureCall[] {
  return listStatements(body).filter((statement) => statement.kind === 'call')
}

/** Returns the procedures that the calls reach, directly or not. */
export function listCallees(algorithm: Algorithm, calls: readonly ProcedureCall[]): Routine[] {
  const callees = new Set(calls.map((call) => findProcedure(algorithm, call)))
  for (const callee of callees) for (const call of listCalls(callee)) callees.add(findProcedure(algorithm, call))
  return [...callees]
}

/**
 * Returns the variables of a procedure that a tail call to another procedure restores.
 *
 * The official translator restores no parameters. That matters only if an outer call of the same procedure resumes later, and would then
 * see the inner call's arguments. They are restored in that case alone, so that all other algorithms have the official state space.
 */
export function listRestoredByTailCall(algorithm: Algorithm, procedure: Routine): readonly NameBinding[] {
  const resuming = listCalls(procedure).filter(({ followedBy }) => followedBy?.kind !== 'return')
  return listCallees(algorithm, resuming).includes(procedure) ? localsOf(procedure) : procedure.variables
}

/** A declaration with the routine that contains it. */
type Owned<T> = readonly [declaration: T, owner: Routine | null]

function listLocalsByKind(routines: readonly Routine[]): Owned<NameBinding>[][] {
  const list = (kind: Routine['kind'], part: 'variables' | 'parameters'): Owned<NameBinding>[] =>
    routines.flatMap((routine) => (routine.kind === kind ? routine[part].map((one) => [one, routine] as const) : []))
  return [list('process', 'variables'), list('procedure', 'variables'), list('procedure', 'parameters')]
}

/**
 * Returns the name of each label, routine and variable in the translation. Properties refer to these names, so they are those that the
 * official translator chooses: global variables keep theirs, and the others are visited by kind. While one equals any other, it is extended
 * by `_`, then by the letters of its routine's name, then by the number of its kind.
 *
 * @throws UserError if one scope declares a name twice
 */
export function chooseNames({ variables, routines }: Algorithm): ReadonlyMap<Named, string> {
  const ofKind = (kind: Routine['kind']): Routine[] => routines.filter((routine) => routine.kind === kind)
  for (const scope of [variables, ofKind('procedure'), ...routines.flatMap((routine) => [localsOf(routine), listLabels(routine.body)])]) {
    const repeated = scope.find(({ name }, i) => scope.findIndex((other) => other.name === name) < i)
    if (repeated) throw algorithmError(repeated.place, `${repeated.name} is declared twice; rename one`)
  }
  const kinds: Owned<Named>[][] = [
    routines.flatMap((routine) => listLabels(routine.body).map((label) => [label, routine] as const)),
    ofKind('procedure').map((routine) => [routine, null]),
    ofKind('process').map((routine) => [routine, null]),
    ...listLocalsByKind(routines),
  ]
  const names = new Map([...variables, ...kinds.flat().map(([one]) => one)].map((one) => [one, one.name]))
  for (const [kind, declarations] of kinds.entries())
    for (const [declaration, owner] of declarations) {
      names.delete(declaration)
      const taken = new Set(names.values())
      const suffix = [...`_${owner?.name ?? ''}`]
      let { name } = declaration
      while (taken.has(name)) name += suffix.shift() ?? kind + 1
      names.set(declaration, name)
    }
  return names
}
