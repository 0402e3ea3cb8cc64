/** The syntax tree of PlusCal, which is the same for both of its syntaxes. Expressions are those of TLA+. */
import { UserError } from '../../core/errors.ts'
import { placeText } from '../syntax/tokens.ts'
import type { Expression, SourcePlace, Unit } from '../syntax/tree.ts'

export type FairnessStrength = 'weak' | 'strong'

export interface Named {
  readonly name: string
  readonly place: SourcePlace
}

export interface StepLabel extends Named {
  /** The label's fairness modifier. `+` asks for strong fairness of the step, and `-` for none. */
  readonly modifier: '+' | '-' | null
}

/** A binding `name = value` or `name \in value`: a variable's initial value, a process's identifiers, or the head of a `with`. */
export interface NameBinding extends Named {
  readonly relation: '=' | '\\in'
  readonly value: Expression
}

export interface Assignment {
  /** A variable, or a component such as `x[i].f`. */
  readonly target: Expression
  readonly value: Expression
}

/**
 * A PlusCal statement. `blocks` are the nested statement sequences: both branches of an `if`, the clauses of an `either`, or the body of a
 * `while` or `with`.
 */
export type AlgorithmStatement = {
  readonly place: SourcePlace
  readonly label?: StepLabel
  readonly blocks?: readonly StatementBlock[]
} & (
  | { readonly kind: 'assign'; readonly assignments: readonly Assignment[] }
  | { readonly kind: 'if' | 'await' | 'print' | 'assert'; readonly value: Expression }
  /** A loop. `isEndless` is true if the test is the single word TRUE. As in the official translator, further parentheses hide it. */
  | { readonly kind: 'while'; readonly value: Expression; readonly isEndless: boolean }
  | { readonly kind: 'with'; readonly binding: NameBinding }
  | { readonly kind: 'either' | 'skip' | 'return' }
  | { readonly kind: 'goto'; readonly target: string }
  | { readonly kind: 'macro'; readonly name: string; readonly args: readonly Expression[] }
  /** A procedure call. `followedBy` is an unlabelled `return` or `goto` directly after the call, which belongs to the same step. */
  | { readonly kind: 'call'; readonly name: string; readonly args: readonly Expression[]; readonly followedBy?: AlgorithmStatement }
)

export type ProcedureCall = Extract<AlgorithmStatement, { kind: 'call' }>

export type StatementBlock = readonly AlgorithmStatement[]

export interface Macro extends Named {
  readonly parameters: readonly string[]
  readonly body: StatementBlock
}

/** A procedure, a process, or the body of an algorithm without processes, whose name is empty. */
export interface Routine extends Named {
  readonly kind: 'procedure' | 'process' | 'main'
  /** The identifier, or set of identifiers, of a process. */
  readonly identity?: NameBinding
  readonly fairness: FairnessStrength | null
  readonly parameters: readonly NameBinding[]
  readonly variables: readonly NameBinding[]
  readonly body: StatementBlock
}

export interface Algorithm extends Named {
  /** Whether the algorithm is declared as `--fair algorithm`. */
  readonly isFair: boolean
  readonly variables: readonly NameBinding[]
  /** The `define` section. Its text begins with the indentation of its first line. */
  readonly definitions: { readonly units: readonly Unit[]; readonly text: string }
  readonly macros: readonly Macro[]
  /** The procedures, followed by the processes or the main body. */
  readonly routines: readonly Routine[]
}

/** The constant that a variable equals if it is declared without a value. */
export const defaultInitValue = 'defaultInitValue'

/** Returns the statements of a block at any depth, in source order. */
export function listStatements(block: StatementBlock): AlgorithmStatement[] {
  return block.flatMap((statement) => [
    statement,
    ...listStatements(statement.kind === 'call' && statement.followedBy ? [statement.followedBy] : (statement.blocks ?? []).flat()),
  ])
}

export function listLabels(block: StatementBlock): StepLabel[] {
  return listStatements(block).flatMap(({ label }) => label ?? [])
}

/** Returns true if a step can end inside the statement, because it is or contains a jump, or contains a label. */
export function endsStep(statement: AlgorithmStatement): boolean {
  const { kind, blocks = [] } = statement
  return ['goto', 'call', 'return'].includes(kind) || blocks.flat().some((inner) => inner.label !== undefined || endsStep(inner))
}

/** Splits the target `x[i].f` into the variable `x` and the path `i`, `"f"`. */
export function splitTarget(target: Expression): { readonly root: Expression; readonly path: readonly Expression[] } {
  if (target.kind !== 'apply') return { root: target, path: [] }
  const { root, path } = splitTarget(target.function)
  return { root, path: [...path, target.argument] }
}

/** Returns the names that a unit declares or defines. */
export function listNames(unit: Unit): readonly Named[] {
  if (unit.kind === 'local') return listNames(unit.definition)
  if (unit.kind === 'constants' || unit.kind === 'variables') return unit.names
  return 'name' in unit && unit.name !== null ? [{ name: unit.name, place: unit.place }] : []
}

export function placeOf(unit: Unit): SourcePlace {
  if ('place' in unit) return unit.place
  if ('names' in unit) return unit.names[0]?.place as SourcePlace
  return unit.kind === 'local' ? placeOf(unit.definition) : unit.kind === 'module' ? unit.module.place : unit.body.place
}

export function algorithmError(place: SourcePlace, message: string): UserError {
  return new UserError('bad-file', `${placeText(place)}: ${message}`)
}
