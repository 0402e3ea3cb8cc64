/** Enforces the labelling rules of Lamport, A PlusCal User's Manual, section 3.7, or adds the labels that they require. */
import { findAssignedVariable, findProcedure, localsOf } from './scopes.ts'
import type { TranslatorOptions } from './source.ts'
import {
  type Algorithm,
  type AlgorithmStatement,
  algorithmError,
  endsStep,
  listLabels,
  listStatements,
  type NameBinding,
  type Routine,
  type StatementBlock,
} from './tree.ts'

/**
 * Returns the algorithm with every required label, and with `followedBy` set in its calls. Labels are added if the options ask for that,
 * or if the algorithm has neither processes nor labels.
 *
 * @param expanded an algorithm without macro calls
 * @throws UserError if a label is missing or misplaced
 */
export function completeLabels(expanded: Algorithm, options: TranslatorOptions): Algorithm {
  const algorithm = { ...expanded, routines: expanded.routines.map((routine) => ({ ...routine, body: joinCalls(routine.body) })) }
  const written = algorithm.routines.flatMap(({ body }) => listLabels(body))
  const implicit = written.find(({ name }) => name === 'Done' || name === 'Error')
  if (implicit) throw algorithmError(implicit.place, `the label ${implicit.name} is reserved; rename it`)
  const mayAdd = options.label || (written.length === 0 && algorithm.routines.some(({ kind }) => kind === 'main'))
  let count = 0
  const createName = (): string => {
    const name = `${options.labelRoot}${++count}`
    return written.some((label) => label.name === name) ? createName() : name
  }

  /**
   * Returns a block with the labels that the rules require.
   * @param assigned the variables that the current step may have assigned. Updated to those at the end of the block.
   */
  const labelBlock = (routine: Routine, block: StatementBlock, assigned: Set<NameBinding>, isInWith: boolean): StatementBlock => {
    const assignedAtEntry = new Set(assigned)
    let previous: AlgorithmStatement | undefined
    return block.map((statement) => {
      const { kind, place } = statement
      let { label } = statement
      if (label && isInWith) throw algorithmError(label.place, 'a with statement cannot contain a label; move the label out of it')
      // A label cannot go inside a `with`, so a conflict with any of its assignments puts one before it.
      // The official translator adds one even if the other assignment precedes the block and belongs to an earlier step.
      const isOuterWith = kind === 'with' && !isInWith
      const conflicts = (variable: NameBinding): boolean =>
        assigned.has(variable) || (isOuterWith && mayAdd && assignedAtEntry.has(variable))
      const parts = isOuterWith ? listStatements(statement.blocks?.[0] ?? []) : [statement]
      const repeated = parts.flatMap((part) => listAssigned(algorithm, routine, part)).find(conflicts)
      const reason = explainLabel(statement, previous, block === routine.body, repeated)
      if (label === undefined && reason !== null) {
        const problem = `this statement needs a label, because ${reason}`
        if (isInWith) throw algorithmError(place, `${problem}, but a with statement cannot contain one; move the statement out of it`)
        if (!mayAdd) throw algorithmError(place, `${problem}; add one, or have labels added with the comment "PlusCal options (-label)"`)
        label = { name: createName(), place, modifier: null }
      }
      if (label) assigned.clear()
      const before = [...assigned]
      const blocks = (statement.blocks ?? []).map((inner) => {
        const inside = new Set(before)
        const labelled = labelBlock(routine, inner, inside, isInWith || kind === 'with')
        // The body of a loop ends its step, so the statement after the loop continues only the test.
        if (kind !== 'while') for (const variable of inside) assigned.add(variable)
        return labelled
      })
      for (const variable of listAssigned(algorithm, routine, statement)) assigned.add(variable)
      previous = { ...statement, ...(label && { label }), blocks }
      return previous
    })
  }
  // The official translator numbers the labels of processes first, then those of procedures, then those of a main body.
  const order = algorithm.routines.toSorted((a, b) => Number(b.kind === 'process') - Number(a.kind === 'process'))
  const bodies = new Map(order.map((routine) => [routine, labelBlock(routine, routine.body, new Set(), false)]))
  return { ...algorithm, routines: algorithm.routines.map((routine) => ({ ...routine, body: bodies.get(routine) as StatementBlock })) }
}

/** Returns why a statement needs a label, or null if it needs none. */
function explainLabel(
  { kind }: AlgorithmStatement,
  previous: AlgorithmStatement | undefined,
  isBody: boolean,
  repeated?: NameBinding,
): string | null {
  if (previous === undefined && isBody) return 'it is the first of its process, procedure or algorithm'
  if (kind === 'while') return 'it is a while loop'
  if (previous !== undefined && previous.kind !== 'while' && endsStep(previous))
    return `it follows the ${previous.kind} at line ${previous.place.line}${previous.blocks?.length ? ', which contains a label, goto, call or return' : ''}`
  return repeated ? `it assigns to ${repeated.name} a second time in one step` : null
}

/** Returns the variables that a statement assigns, not counting nested statements. */
function listAssigned(algorithm: Algorithm, routine: Routine, statement: AlgorithmStatement): readonly NameBinding[] {
  if (statement.kind === 'assign') return statement.assignments.map(({ target }) => findAssignedVariable(algorithm, routine, target))
  if (statement.kind === 'return') return localsOf(routine)
  if (statement.kind !== 'call') return []
  const restored = statement.followedBy?.kind === 'return' ? localsOf(routine) : []
  return [...localsOf(findProcedure(algorithm, statement)), ...restored]
}

/** Moves an unlabelled `return` or `goto` into the call that precedes it. */
function joinCalls(block: StatementBlock): StatementBlock {
  const isJoined = (i: number): boolean =>
    block[i - 1]?.kind === 'call' && block[i]?.label === undefined && ['return', 'goto'].includes(block[i]?.kind ?? '')
  return block.flatMap((statement, i) => {
    if (isJoined(i)) return []
    return isJoined(i + 1) ? { ...statement, followedBy: block[i + 1] } : { ...statement, blocks: (statement.blocks ?? []).map(joinCalls) }
  }) as StatementBlock
}
