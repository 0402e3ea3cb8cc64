/**
 * Translates the steps of a routine into actions. A step runs from one label to the next.
 *
 * Statements are translated in order, together with the set of variables that the step has assigned so far. Later expressions read those
 * variables primed. Each branch of an `if` or `either` leaves unchanged what only the others assign, and the action does so with the rest.
 */
import { suggest } from '../../core/names.ts'
import { type Expression, nameExpression, type SourcePlace } from '../syntax/tree.ts'
import { bind, infix, isTrue, junction, prime, subscript, text, tuple } from './formulas.ts'
import { findAssignedVariable, findProcedure, findVariable, listRestoredByTailCall, localsOf } from './scopes.ts'
import { substitute } from './substitute.ts'
import {
  type Algorithm,
  type AlgorithmStatement,
  algorithmError,
  endsStep,
  listLabels,
  type NameBinding,
  type Named,
  type ProcedureCall,
  type Routine,
  type StatementBlock,
  type StepLabel,
  splitTarget,
} from './tree.ts'

/** The translation context that all routines share. */
export interface Context {
  /** The algorithm to translate, with its macros expanded and its labels complete. */
  readonly algorithm: Algorithm
  readonly nameOf: (declaration: Named) => string
  /** All variables of the translation. It has no `pc` if every process is one endless step. */
  readonly variables: readonly string[]
  /** The variables that are functions of the process identifier. */
  readonly indexed: ReadonlySet<string>
}

/** The state of the translation at one point of a step. */
interface Point {
  /** The variables that the step has assigned so far. The statements of one control path share the set, and add to it. */
  readonly assigned: Set<string>
  /** The names that enclosing `with` statements bind. */
  readonly bound: readonly string[]
}

/** An assignment to the component `path` of a variable of the translation. The path excludes the process identifier. */
interface Update {
  readonly variable: string
  readonly path?: readonly Expression[]
  readonly value: Expression
}

/** Returns the identifier of the process that runs a routine: `self`, or that of a single process. */
export function selfOf({ identity, place }: Routine): Expression {
  return identity?.relation === '=' ? identity.value : nameExpression(place, 'self')
}

/**
 * Rewrites an expression of the algorithm in terms of the translation's variables.
 * @param routine the scope of the expression, or null for the global one
 * @param self the identifier of the process
 */
export function translateExpression(
  { algorithm, nameOf, indexed }: Context,
  e: Expression,
  routine: Routine | null,
  self: Expression | null,
  point?: Point,
): Expression {
  return substitute(e, (name, place) => {
    if (point?.bound.includes(name)) return undefined
    if (name === 'self') return self === null ? undefined : { ...self, place }
    const declaration = findVariable(algorithm, routine, name)
    if (declaration === undefined) return undefined
    const variable = nameExpression(place, nameOf(declaration))
    return subscript(point?.assigned.has(variable.name) ? prime(variable) : variable, indexed.has(variable.name) ? self : null)
  })
}

export class StepTranslator {
  readonly #context: Context
  readonly #routine: Routine
  /** The expression for the ID of the current process, or null in an algorithm without processes. */
  readonly #self: Expression | null

  constructor(context: Context, routine: Routine) {
    this.#context = context
    this.#routine = routine
    this.#self = context.algorithm.routines.some(({ kind }) => kind === 'process') ? selfOf(routine) : null
  }

  /** Returns the action of each label, in source order. */
  translate(): (readonly [StepLabel, Expression])[] {
    return this.#listSteps(this.#routine.body, this.#routine.kind === 'procedure' ? 'Error' : 'Done')
  }

  /**
   * Translates each labelled step of a block, including those in nested blocks.
   * @param exit the label that follows the block
   */
  #listSteps(block: StatementBlock, exit: string): (readonly [StepLabel, Expression])[] {
    return block.flatMap((statement, i) => {
      const { kind, label, blocks = [] } = statement
      const next = kind === 'while' ? label : block[i + 1]?.label
      const inner = blocks.flatMap((one) => this.#listSteps(one, next ? this.#context.nameOf(next) : exit))
      return label ? [[label, this.#step(label, block.slice(i), exit)] as const, ...inner] : inner
    })
  }

  #step(label: StepLabel, [first, ...rest]: StatementBlock, exit: string): Expression {
    const { nameOf, variables } = this.#context
    const { place } = label
    const point: Point = { assigned: new Set(), bound: [] }
    const { label: _, ...statement } = first as AlgorithmStatement
    const guard = variables.includes('pc') ? [infix(this.#read(place, 'pc'), '=', text(place, nameOf(label)))] : []
    const body = (inner: Point): Expression[] => this.#block(statement.blocks?.[0] ?? [], nameOf(label), inner, place)
    const effects =
      statement.kind !== 'while'
        ? this.#block([statement as AlgorithmStatement, ...rest], exit, point, place)
        : isTrue(statement.value)
          ? body(point)
          : [this.#conditional(statement.place, statement.value, [body, (inner) => this.#block(rest, exit, inner, place)], point)]
    return junction(place, 'and', [...guard, ...effects, ...keepUnchanged(place, variables, point.assigned)])
  }

  /**
   * Returns the conjuncts for the statements before the block's first label.
   * @param exit the label that follows the block, or null if the step continues after it
   */
  #block(block: StatementBlock, exit: string | null, point: Point, place: SourcePlace): Expression[] {
    const { nameOf } = this.#context
    const conjuncts: Expression[] = []
    for (const [i, statement] of block.entries()) {
      if (statement.label) return [...conjuncts, ...this.#jump(statement.place, nameOf(statement.label), point)]
      const next = block[i + 1]?.label
      if (endsStep(statement)) return [...conjuncts, ...this.#statement(statement, next ? nameOf(next) : exit, point)]
      conjuncts.push(...this.#statement(statement, null, point))
    }
    return exit === null ? conjuncts : [...conjuncts, ...this.#jump(place, exit, point)]
  }

  /**
   * Translates one statement into TLA+ conjuncts.
   * @param exit the label that follows the statement if it can end the step, and otherwise null
   */
  #statement(statement: AlgorithmStatement, exit: string | null, point: Point): Expression[] {
    const { place, blocks = [] } = statement
    const branches = blocks.map((block) => (inner: Point) => this.#block(block, exit, inner, place))
    switch (statement.kind) {
      case 'assign': {
        const updates = statement.assignments.map(({ target, value }) => {
          const declaration = findAssignedVariable(this.#context.algorithm, this.#routine, target)
          if (point.bound.includes(declaration.name))
            throw algorithmError(target.place, `${declaration.name} is bound by a with statement, and cannot be assigned to; rename it`)
          const path = splitTarget(target).path.map((index) => this.#value(index, point))
          return { variable: this.#context.nameOf(declaration), path, value: this.#value(value, point) }
        })
        return this.#assign(place, updates, point)
      }
      case 'if':
        return [this.#conditional(place, statement.value, branches, point)]
      case 'either':
        return [junction(place, 'or', this.#branches(place, branches, point))]
      case 'with': {
        const { name, relation } = statement.binding
        const value = this.#value(statement.binding.value, point)
        const body = junction(place, 'and', this.#block(blocks[0] ?? [], exit, { ...point, bound: [...point.bound, name] }, place))
        if (relation === '\\in') return [bind('exists', name, value, body)]
        return [{ place, kind: 'let', definitions: [{ kind: 'operator', name, place, parameters: [], body: value, text: name }], body }]
      }
      case 'await':
        return [this.#value(statement.value, point)]
      case 'print':
        return [nameExpression(place, 'PrintT', this.#value(statement.value, point))]
      case 'assert': {
        const message = text(place, `Failure of assertion at line ${place.line}, column ${place.column}.`)
        return [nameExpression(place, 'Assert', this.#value(statement.value, point), message)]
      }
      case 'goto':
        return this.#jump(place, this.#findTarget(statement), point)
      case 'call':
        return this.#call(statement, exit as string, point)
      case 'return': {
        const updates = this.#restore(place, ['pc', ...localsOf(this.#routine).map(this.#context.nameOf)])
        return this.#assign(
          place,
          [...updates, { variable: 'stack', value: nameExpression(place, 'Tail', this.#read(place, 'stack')) }],
          point,
        )
      }
      default:
        return [junction(place, 'and', [])]
    }
  }

  #conditional(place: SourcePlace, condition: Expression, branches: readonly ((point: Point) => Expression[])[], point: Point): Expression {
    const test = this.#value(condition, point)
    const [then, otherwise] = this.#branches(place, branches, point) as [Expression, Expression]
    return { place, kind: 'if', test, then, else: otherwise }
  }

  /** Translates alternatives, so that all of them assign the same variables. */
  #branches(place: SourcePlace, branches: readonly ((point: Point) => Expression[])[], point: Point): Expression[] {
    const results = branches.map((translate) => {
      const assigned = new Set(point.assigned)
      return { conjuncts: translate({ ...point, assigned }), assigned }
    })
    for (const { assigned } of results) for (const variable of assigned) point.assigned.add(variable)
    return results.map(({ conjuncts, assigned }) =>
      junction(place, 'and', [...conjuncts, ...keepUnchanged(place, point.assigned, assigned)]),
    )
  }

  /**
   * Translates a procedure call. A call pushes a frame with the return label and the old values of the callee's variables. A tail call
   * replaces the top frame.
   */
  #call(call: ProcedureCall, exit: string, point: Point): Expression[] {
    const { algorithm, nameOf } = this.#context
    const { place, args, followedBy } = call
    const callee = findProcedure(algorithm, call)
    const stack = this.#read(place, 'stack')
    const isTail = followedBy?.kind === 'return'
    const updates: Update[] = callee.parameters.map((one, i) => ({
      variable: nameOf(one),
      value: this.#value(args[i] as Expression, point),
    }))
    if (!isTail || callee !== this.#routine) {
      const [saved, ...restored] = isTail
        ? this.#restore(place, ['pc', ...listRestoredByTailCall(algorithm, this.#routine).map(nameOf)])
        : []
      const fields = [
        ['procedure', text(place, nameOf(callee))] as const,
        ['pc', saved?.value ?? text(place, followedBy?.kind === 'goto' ? this.#findTarget(followedBy) : exit)] as const,
        ...localsOf(callee).map((one) => [nameOf(one), this.#read(place, nameOf(one))] as const),
      ]
      const frame = tuple(place, [{ place, kind: 'record', fields }])
      updates.push({ variable: 'stack', value: infix(frame, '\\o', isTail ? nameExpression(place, 'Tail', stack) : stack) }, ...restored)
    }
    const initialize = (variable: NameBinding): Expression[] => {
      const value = translateExpression(this.#context, variable.value, callee, this.#self, { ...point, bound: [] })
      return this.#assign(place, [{ variable: nameOf(variable), value }], point)
    }
    return [
      ...this.#assign(place, updates, point),
      ...callee.variables.flatMap(initialize),
      ...this.#jump(place, nameOf(callee.body[0]?.label as StepLabel), point),
    ]
  }

  /** Returns the updates that give variables their values in the top frame of the stack. */
  #restore(place: SourcePlace, variables: readonly string[]): Update[] {
    if (this.#routine.kind !== 'procedure') throw algorithmError(place, 'only a procedure can return; use goto Done')
    const frame = nameExpression(place, 'Head', this.#read(place, 'stack'))
    return variables.map((variable) => ({ variable, value: subscript(frame, text(place, variable)) }))
  }

  #findTarget({ target, place }: Extract<AlgorithmStatement, { kind: 'goto' }>): string {
    if (target === 'Done' || target === 'Error') return target
    const labels = listLabels(this.#routine.body)
    const label = labels.find(({ name }) => name === target)
    if (label !== undefined) return this.#context.nameOf(label)
    const names = [...labels.map(({ name }) => name), 'Done']
    throw algorithmError(place, `${this.#routine.name || 'the algorithm'} has no label ${target}${suggest(target, names)}`)
  }

  #jump(place: SourcePlace, label: string, point: Point): Expression[] {
    return this.#context.variables.includes('pc') ? this.#assign(place, [{ variable: 'pc', value: text(place, label) }], point) : []
  }

  /** Returns one equation per variable. Updates of the same variable take effect from left to right. */
  #assign(place: SourcePlace, all: readonly Update[], { assigned }: Point): Expression[] {
    return [...new Set(all.map(({ variable }) => variable))].map((name) => {
      const own = all.filter(({ variable }) => variable === name)
      if (own.length > 1 && own.some(({ path }) => !path?.length))
        throw algorithmError(place, `this statement assigns to ${name} twice; only components of a variable can be assigned together`)
      assigned.add(name)
      const prefix = this.#context.indexed.has(name) ? [this.#self as Expression] : []
      const updates = own.map(({ path = [], value }) => ({ path: [...prefix, ...path], value }))
      const variable = nameExpression(place, name)
      const whole = updates.find(({ path }) => path.length === 0)
      return infix(prime(variable), '=', whole?.value ?? { place, kind: 'except', function: variable, updates })
    })
  }

  /** Returns the value that a variable of the translation has for this process before the step. */
  #read(place: SourcePlace, variable: string): Expression {
    return subscript(nameExpression(place, variable), this.#context.indexed.has(variable) ? this.#self : null)
  }

  #value(e: Expression, point: Point): Expression {
    return translateExpression(this.#context, e, this.#routine, this.#self, point)
  }
}

/** Returns an UNCHANGED for the variables that are not assigned, or nothing if there are none. */
function keepUnchanged(place: SourcePlace, variables: Iterable<string>, assigned: ReadonlySet<string>): Expression[] {
  const kept = [...variables].filter((name) => !assigned.has(name)).map((name) => nameExpression(place, name))
  return kept.length === 0 ? [] : [{ place, kind: 'unchanged', body: kept.length === 1 ? (kept[0] as Expression) : tuple(place, kept) }]
}
