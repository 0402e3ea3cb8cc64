/**
 * Binds the names in expressions to their declarations, and checks arities.
 *
 * What SANY rejects is passed to `Diagnostics.tolerate`, and the result is still a valid tree: a name that cannot be resolved becomes a
 * reference to a `missing` definition, which is an error only if it is compiled.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { failure, locateOverflow } from '../semantics/code.ts'
import { temporalInfixOperators } from '../syntax/lexicon.ts'
import { placeText } from '../syntax/tokens.ts'
import {
  type Bound,
  type DeclaredName,
  type Definition,
  type Expression,
  mapChildren,
  type NameExpression,
  nameExpression,
  type Parameter,
  type SelectorStep,
  type SourcePlace,
  sourceName,
} from '../syntax/tree.ts'
import { balanceChain } from './chains.ts'
import { Block, type Declaration, type Label, type SymbolTable } from './declarations.ts'
import { defineSelection } from './selectors.ts'

/** The position of an expression within its definition. */
export interface ExpressionContext {
  readonly block: Block
  /** Receives the labels found here. */
  readonly labels: Map<string, Label>
  /** The LETs entered since the enclosing label or definition. */
  readonly lets: Label['lets']
  /** The names that quantifiers have bound since the enclosing label or definition. A label must list them. */
  readonly bound: readonly string[]
  /** Whether `@` is defined. */
  readonly isInExcept: boolean
}

export function topLevel(block: Block, isInExcept = false): ExpressionContext {
  return { block, labels: new Map(), lets: [], bound: [], isInExcept }
}

/** An operator, possibly inside of instances, before its arguments are attached. */
interface Callee {
  /** The instances, outermost first, followed by the operator. */
  readonly steps: readonly { readonly id: string; readonly arities: readonly number[] | null }[]
  readonly isSelection: boolean
}

export abstract class ExpressionResolver {
  readonly symbols: SymbolTable
  /** The results of `defineMember`, by the identifier of the first instance and the names that follow it. */
  readonly #members: Map<string, Declaration> = new Map()

  constructor(symbols: SymbolTable) {
    this.symbols = symbols
  }

  /** Declares the definitions of a LET in `context.block`, and returns them resolved. */
  abstract letDefinitions(definitions: readonly Definition[], context: ExpressionContext): Definition[]

  /** Returns a placeholder for a name that is not in scope. It is linked after all modules are loaded. */
  abstract deferName(name: string, place: SourcePlace, block: Block, advice?: string): Declaration

  expression(e: Expression, context: ExpressionContext): Expression {
    try {
      return this.#expression(balanceChain(e, context.block), context)
    } catch (error) {
      throw locateOverflow(error, e.place)
    }
  }

  #expression(e: Expression, context: ExpressionContext): Expression {
    const { place } = e
    const inBlock = (block: Block, body: Expression): Expression =>
      this.expression(body, { ...context, block, bound: [...context.bound, ...block.names.keys()] })
    switch (e.kind) {
      case 'name':
        return this.#reference(e, 0, context)
      case 'label':
        return this.#label(e, context)
      case 'lambda':
        this.symbols.diagnostics.tolerate(place, 'LAMBDA is allowed only as an operator argument')
        return this.argument(e, null, context)
      case 'let': {
        const block = context.block.nested()
        const definitions = this.letDefinitions(e.definitions, { ...context, block })
        return { ...e, definitions, body: this.expression(e.body, { ...context, block, lets: [...context.lets, definitions] }) }
      }
      case 'exists':
      case 'forall':
      case 'map':
      case 'function': {
        const { bounds, block } = this.bounds(e.bounds, context)
        return { ...e, bounds, body: inBlock(block, e.body) }
      }
      case 'choose':
      case 'filter': {
        if (e.bound.names.length > 1) throw failure(place, 'CHOOSE binds only one name or tuple; write <<x, y>> \\in S \\X T for several')
        const { bounds, block } = this.bounds([e.bound], context)
        return { ...e, bound: bounds[0] as Bound, body: inBlock(block, e.body) }
      }
      case 'hidden': {
        const block = context.block.nested()
        return { ...e, names: e.names.map((name) => this.#bind({ name, arity: 0 }, place, block)), body: inBlock(block, e.body) }
      }
      case 'sequent': {
        const block = context.block.nested()
        const parts = e.parts.map((part, i) => {
          for (const symbol of e.symbols) if (symbol.from === i) this.#bindSymbol(symbol, block)
          // BY DEF names operators without their arguments, and `@` may stand for a side of the previous step.
          return this.argument(part, null, { ...context, block, isInExcept: true })
        })
        return { ...e, parts }
      }
      case 'apply': {
        const f = e.function.kind === 'name' && e.function.path.length === 0 ? context.block.lookup(e.function.name) : undefined
        const definition = f?.kind === 'definition' ? f.source?.definition : undefined
        const expected = definition?.kind === 'function' ? definition.bounds.flatMap(({ names }) => names) : null
        // In `f[a, b]`, the tuple of arguments has the location of the bracket.
        const count = e.argument.kind === 'tuple' && e.argument.place === place ? e.argument.elements.length : 1
        if (expected !== null && count > 1 && count !== expected.length && (expected.length > 1 || typeof expected[0] === 'string'))
          this.symbols.diagnostics.tolerate(place, `this function takes ${countArguments(expected.length)}, not ${count}`)
        return mapChildren(e, (child) => this.expression(child, context))
      }
      case 'except':
        return {
          ...e,
          function: this.expression(e.function, context),
          updates: e.updates.map(({ path, value }) => ({
            path: path.map((key) => this.expression(key, context)),
            value: this.expression(value, { ...context, isInExcept: true }),
          })),
        }
      default:
        return mapChildren(e, (child) => this.expression(child, context))
    }
  }

  /** Resolves an argument for a parameter with the given arity. If that is null, both values and operators are accepted. */
  argument(e: Expression, arity: number | null, context: ExpressionContext): Expression {
    if (arity === 0) return this.expression(e, context)
    if (e.kind === 'name') return this.#reference(e, arity, context)
    const found = e.kind === 'lambda' ? e.parameters.length : 0
    if (arity !== null && found !== arity) this.symbols.diagnostics.tolerate(e.place, `expected an operator with ${countArguments(arity)}`)
    if (e.kind !== 'lambda') return this.expression(e, context)
    const { parameters, block } = this.parameters(e.parameters, e.place, context.block)
    return { ...e, parameters, body: this.expression(e.body, { ...context, block }) }
  }

  /** Declares parameters in a new block. */
  parameters(list: readonly Parameter[], place: SourcePlace, outer: Block): { readonly parameters: Parameter[]; readonly block: Block } {
    const block = outer.nested()
    return { parameters: list.map((one) => ({ name: this.#bind(one, place, block), arity: one.arity })), block }
  }

  /** Declares bound names in a new block. Their sets are outside of it. */
  bounds(list: readonly Bound[], context: ExpressionContext): { readonly bounds: Bound[]; readonly block: Block } {
    const block = context.block.nested()
    const bounds = list.map((bound): Bound => {
      const bind = (name: string): string => this.#bind({ name, arity: 0 }, bound.place as SourcePlace, block)
      const set = bound.set && this.expression(bound.set, context)
      return { ...bound, set, names: bound.names.map((name) => (typeof name === 'string' ? bind(name) : name.map(bind))) }
    })
    return { bounds, block }
  }

  #bind(parameter: Parameter | DeclaredName, fallback: SourcePlace, block: Block): string {
    const { name, arity } = parameter
    const place = 'place' in parameter ? parameter.place : fallback
    this.reportShadowing(name, place, block)
    const id = this.symbols.newId(name)
    block.names.set(name, { kind: 'bound', id, arities: new Array<number>(arity).fill(0), place, home: block.module })
    return id
  }

  /** Declares a name of a sequent or proof. A step name is left unresolved, so that any selector may follow it. */
  #bindSymbol({ name, arity, place }: DeclaredName, block: Block): void {
    const id = this.symbols.newId(name)
    const isStep = name.startsWith('<') && name.includes('>')
    const arities = isStep ? null : new Array<number>(arity).fill(0)
    block.names.set(name, { kind: isStep ? 'unresolved' : 'bound', id, arities, place, home: block.module })
  }

  reportShadowing(name: string, place: SourcePlace, block: Block): void {
    const earlier = block.lookup(name)
    if (earlier !== undefined)
      this.symbols.diagnostics.tolerate(place, `${name} is already ${describeOrigin(earlier)}, and this declaration hides it; rename one`)
  }

  /** Returns the declaration of a name. @param advice replaces the usual remedy if the name is undefined */
  lookup(name: string, place: SourcePlace, block: Block, advice?: string): Declaration {
    const visible = block.lookup(name)
    if (visible !== undefined) return visible
    const { chain } = block
    if (chain.some(({ unfinished }) => unfinished.has(name)))
      return this.missing(name, place, `${name} refers to itself; declare it with RECURSIVE`)
    chain.find(({ pending }) => pending.has(name))?.pending.get(name)?.()
    const later = block.lookup(name)
    if (later === undefined) return this.deferName(name, place, block, advice)
    this.symbols.diagnostics.tolerate(place, `${name} is used before it is ${describeOrigin(later)}; move the declaration up`)
    return later
  }

  /** Reports an unusable reference, and returns a declaration that fails with the same message if it is compiled. */
  missing(name: string, place: SourcePlace, message: string): Declaration {
    this.symbols.diagnostics.tolerate(place, message)
    return { kind: 'unresolved', id: this.symbols.addGlobal(name, { kind: 'missing', message }), arities: null, place, home: null }
  }

  #label(e: Extract<Expression, { kind: 'label' }>, context: ExpressionContext): Expression {
    const labels = new Map<string, Label>()
    const body = this.expression(e.body, { ...context, labels, lets: [], bound: [] })
    if (e.parameters.toSorted().join() !== context.bound.toSorted().join()) {
      const form = context.bound.length === 0 ? e.name : `${e.name}(${context.bound.join(', ')})`
      this.symbols.diagnostics.tolerate(e.place, `a label must list exactly the names that are bound around it; write ${form}`)
    }
    const parameters = e.parameters.map((name) => this.lookup(name, e.place, context.block).id)
    if (context.labels.has(e.name) && !context.isInExcept)
      this.symbols.diagnostics.tolerate(e.place, `the label ${e.name} is used twice; rename one`)
    else context.labels.set(e.name, { parameters, lets: context.lets, body, labels })
    return body
  }

  /**
   * Resolves a use of a name, with its arguments.
   * @param arity the number of arguments that the reference must still take, or null for any
   */
  #reference(e: NameExpression, arity: number | null, context: ExpressionContext): Expression {
    const { place, name } = e
    const { diagnostics } = this.symbols
    if (e.path.length === 0 && name === '@')
      return context.isInExcept ? e : nameExpression(place, this.missing(name, place, '@ is allowed only in the new value of an EXCEPT').id)
    if (temporalInfixOperators.has(name) && e.args.length > 0) return mapChildren(e, (child) => this.expression(child, context))
    const written = [...e.path, e]
    const title = written.map((step) => step.name).join('!')
    const member = this.symbols.replacedMembers.has(title) ? this.defineMember(title, place, context.block) : undefined
    const callee = member === undefined ? this.#callee(written, place, context.block) : { steps: [member], isSelection: false }
    const given = written.flatMap(({ args }) => args)
    const arities = callee.steps.flatMap((step) => step.arities ?? [])
    const isKnown = callee.steps.every((step) => step.arities !== null)
    if (arity === 0 || given.length > 0) {
      if (isKnown && given.length !== arities.length)
        diagnostics.tolerate(place, `${title} takes ${countArguments(arities.length)}, not ${given.length}`)
      else if (arity !== null && arity > 0 && e.args.length > 0)
        diagnostics.tolerate(place, `expected an operator with ${countArguments(arity)}`)
      const args = given.map((arg, i) => this.argument(arg, arities[i] ?? null, context))
      return foldNegation(attachArguments(e, callee, args))
    }
    if (isKnown && arity !== null && arities.length !== arity)
      diagnostics.tolerate(place, `expected an operator with ${countArguments(arity)}, but ${title} takes ${arities.length}`)
    if (callee.steps.slice(0, -1).every((step) => step.arities?.length === 0)) return attachArguments(e, callee, [])
    // The arguments of the instances are still missing, as in `Apply(Inner!Op)` with `Inner(x) == INSTANCE M`.
    const parameters = arities.map((own) => ({ name: this.symbols.newId('(operand)'), arity: own }))
    const args = parameters.map((parameter) => nameExpression(place, parameter.name))
    return { place, kind: 'lambda', parameters, body: attachArguments(e, callee, args) }
  }

  /**
   * Gives a reference such as `I!Op` a definition of its own, which the configuration can replace. Its parameters are those of the instances
   * and then those of `Op`. Returns `undefined` unless the name leads from an instance at module level to a definition.
   */
  defineMember(title: string, place: SourcePlace, block: Block): Declaration | undefined {
    const [first = '', ...rest] = title.split('!')
    const instance = block.lookup(first)
    if (instance === undefined || !this.symbols.globals.has(instance.id) || findMember(instance, rest) === undefined) return undefined
    return getOrMake(this.#members, [instance.id, ...rest].join('!'), () => {
      const written = [first, ...rest].map((name) => ({ name, args: [] }))
      const callee = this.#callee(written, place, block)
      const arities = callee.steps.flatMap((step) => step.arities ?? [])
      const parameters = arities.map((arity) => ({ name: this.symbols.newId('(operand)'), arity }))
      const args = parameters.map(({ name }) => nameExpression(place, name))
      const id = this.symbols.newId(title)
      const body = attachArguments(nameExpression(place, id), callee, args)
      this.symbols.globals.set(id, { kind: 'operator', name: id, place, parameters, body, text: title })
      return { kind: 'definition', id, arities, place, home: block.module, source: null }
    })
  }

  /** Follows `A!B!C` through instances, and then through subexpression selectors. */
  #callee([first, ...rest]: readonly SelectorStep[], place: SourcePlace, block: Block): Callee {
    const steps: Callee['steps'][number][] = []
    const fail = (message: string): Callee => ({ steps: [this.missing(rest.at(-1)?.name ?? '', place, message)], isSelection: false })
    let declaration = this.lookup((first as SelectorStep).name, place, block)
    // A name that a LET imports cannot be overridden, so it needs no alias.
    if (declaration.kind === 'import' && !this.symbols.globals.has(declaration.id)) {
      steps.push({ id: declaration.via, arities: [] })
      declaration = declaration.original
    }
    for (const [i, { name }] of rest.entries()) {
      for (; declaration.kind === 'import'; declaration = declaration.original) steps.push({ id: declaration.via, arities: [] })
      if (declaration.kind === 'unresolved') return { steps: [declaration], isSelection: false }
      if (declaration.kind === 'instance') {
        const { module } = declaration
        steps.push(declaration)
        const member = module.names.get(name)
        const isDefinition = member !== undefined && module.exported.has(name) && !module.parameters.has(member)
        const advice = `module ${module.name} does not export a definition of it`
        if (member !== undefined && !isDefinition) this.symbols.diagnostics.tolerate(place, `${name} is not available here; ${advice}`)
        declaration = member ?? this.deferName(name, place, new Block(null, module, module.names), advice)
        continue
      }
      const source = declaration.kind === 'definition' ? declaration.source : null
      if (source === null)
        return fail(`${sourceName(declaration.id)} is neither an instance nor a finished definition, so ! cannot follow it`)
      const part = defineSelection(this.symbols, source, rest.slice(i), place)
      return typeof part === 'string' ? fail(part) : { steps: [...steps, part], isSelection: rest.slice(i).some((one) => one.name !== ':') }
    }
    if (originalOf(declaration).kind !== 'instance') return { steps: [...steps, declaration], isSelection: false }
    const name = sourceName(declaration.id)
    return fail(`${name} is a module instance; refer to one of its definitions, as in ${name}!Spec`)
  }
}

/** Distributes the arguments over the instances and the operator. The operator receives any surplus. */
function attachArguments(e: NameExpression, { steps, isSelection }: Callee, args: readonly Expression[]): NameExpression {
  const remaining = [...args]
  const path = steps.slice(0, -1).map(({ id, arities }) => ({ name: id, args: remaining.splice(0, arities?.length ?? 0) }))
  return { ...e, name: steps.at(-1)?.id as string, args: remaining, path, ...(isSelection && { isSelection }) }
}

/** Turns the built-in negation of a number into a literal. */
function foldNegation(e: NameExpression): Expression {
  const [operand] = e.args
  return e.name === '-.' && operand?.kind === 'literal' && typeof operand.value === 'number'
    ? { ...operand, place: e.place, value: 0 - operand.value }
    : e
}

/** Follows names through instances, and returns the definition at which they end, if there is one. */
export function findMember(start: Declaration | undefined, names: readonly string[]): Declaration | undefined {
  const declaration = start && originalOf(start)
  const [name, ...rest] = names
  if (name === undefined) return declaration?.kind === 'definition' || declaration?.kind === 'builtin' ? declaration : undefined
  if (declaration?.kind !== 'instance' || !declaration.module.exported.has(name)) return undefined
  return findMember(declaration.module.names.get(name), rest)
}

export function originalOf(declaration: Declaration): Declaration {
  return declaration.kind === 'import' ? originalOf(declaration.original) : declaration
}

/** Completes a sentence such as `x is already ...`. */
export function describeOrigin({ place, kind }: Declaration): string {
  if (place === null) return 'defined in a built-in module'
  return `${['constant', 'variable', 'bound'].includes(kind) ? 'declared' : 'defined'} at ${placeText(place)}`
}

export function countArguments(count: number): string {
  return count === 0 ? 'no arguments' : count === 1 ? '1 argument' : `${count} arguments`
}
