/**
 * Generates JavaScript for TLA+ expressions.
 *
 * The code either has the value that the closure evaluator gives, or throws. Operators are inlined. Their arguments and the definitions of
 * a LET are substituted, which keeps them lazy, and remember their last value.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { poll } from '../../core/halt.ts'
import { languageOperators } from '../library/language.ts'
import { naturals } from '../library/numbers.ts'
import { finiteSets } from '../library/sets.ts'
import { conditionOf } from '../semantics/binders.ts'
import { findSubsetLimit, flattenBounds, limitSubsets, type SingleBound } from '../semantics/candidates.ts'
import { bindDefinitions } from '../semantics/environment.ts'
import type { Compiler } from '../semantics/expressions.ts'
import { createExceptWarning } from '../semantics/functions.ts'
import { isConstant } from '../semantics/inputs.ts'
import { splitTuple } from '../semantics/locals.ts'
import { type Binding, bindExpression, type CodeVariant, type Mode, type Native, type Operator, type Scope } from '../semantics/scope.ts'
import { listUnchangedVariables } from '../semantics/unchanged.ts'
import { type ExceptUpdate, type Expression, isBare, sourceName } from '../syntax/tree.ts'
import * as operators from '../values/operators.ts'
import * as values from '../values/value.ts'
import { type Linker, listFreeNames } from './linker.ts'
import * as runtime from './runtime.ts'

/** A JavaScript expression. Only an `operand` may be lazy. */
export interface Fragment {
  readonly code: string
  readonly type: 'boolean' | 'integer' | 'string' | 'value' | 'operand'
}

/** The nested loops of a quantifier. */
export interface Loops {
  readonly scope: Scope
  readonly open: string
  readonly close: string
}

export interface GeneratorContext {
  readonly compiler: Compiler
  readonly linker: Linker
  /** The context that picks the result of each CHOOSE, or `null` to decide it by the order of values. */
  readonly picker: PickerContext | null
}

interface PickerContext {
  /** The local whose `ChoicePicker` decides each CHOOSE. As a local, it is part of every memo key. */
  readonly local: string
  /** Returns whether every permutation maps a value to itself. */
  readonly isFixed: (value: values.Operand) => boolean
}

/** Thrown for a construct that only the closure evaluator supports. */
export class UnsupportedConstruct extends Error {}

type Of<Kind extends Expression['kind']> = Extract<Expression, { kind: Kind }>

const integerOperators = new Map((['+', '-', '*', '<', '<=', '>', '>='] as const).map((name) => [naturals.operators[name], name]))

/** The longest code, in characters, that is inlined. Longer code gets a function of its own, which equal uses share. */
const inlinedLengthMax = 200

export class ExpressionGenerator {
  /** The values of the locals that stand for the constants of an expanded quantifier. Subactions that differ only in those share code. */
  readonly parameters: Map<string, values.Operand> = new Map()
  readonly #compiler: Compiler
  readonly #linker: Linker
  readonly #picker: PickerContext | null
  readonly #generateEnabled: (action: Expression, scope: Scope) => string
  /** The code for each binding that a local holds. */
  readonly #locals: WeakMap<Binding, Fragment> = new WeakMap()
  /** The parameters of recursive operators. They are passed by value, and so cannot be primed unless the call is. */
  readonly #passedIn: WeakMap<Binding, Mode> = new WeakMap()
  readonly #substituted: WeakMap<Binding, Map<CodeVariant, Fragment>> = new WeakMap()
  /** The recursive definitions whose bodies are being generated, each with the local through which it calls itself. */
  readonly #recursions: Map<Binding, { readonly self: string; readonly variant: CodeVariant }> = new Map()
  /** The locals that hold operators and recursive functions. They keep the primed variables of the place that created them. */
  readonly #closures: Set<string> = new Set()
  /** The access site of each record field, by name. Keeping one object per key lets equal fragments have equal text. */
  readonly #fields: Map<string, runtime.FieldSite> = new Map()
  readonly #helpers: Map<unknown, string> = new Map()

  constructor({ compiler, linker, picker }: GeneratorContext, generateEnabled: (action: Expression, scope: Scope) => string) {
    this.#compiler = compiler
    this.#linker = linker
    this.#picker = picker
    this.#generateEnabled = generateEnabled
  }

  generateTest(e: Expression, scope: Scope, mode: Mode): string {
    return this.#toTest(this.generate(e, scope, mode))
  }

  generateValue(e: Expression, scope: Scope, mode: Mode): string {
    return this.#toValue(this.generate(e, scope, mode))
  }

  generate(e: Expression, scope: Scope, mode: Mode): Fragment {
    poll()
    const fragment = this.#generate(e, scope, mode)
    if (isAtomic(fragment.code)) return fragment
    const [free, picker] = [listFreeNames(fragment.code), this.#picker]
    if (free.some((name) => name !== picker?.local)) return fragment
    // A constant is evaluated once, so the closure evaluator is fast enough, and it supports every kind of lazy value.
    const evaluate = (): values.Operand => this.#compiler.code(e, scope, 'now').run()
    const evaluateOnce = (run: () => unknown): string =>
      getOrMake(this.#helpers, fragment.code, () => this.#linker.cacheLast(this.#linker.call(run)))
    if (picker === null || free.length === 0)
      return { code: evaluateOnce(evaluate), type: ['boolean', 'integer'].includes(fragment.type) ? fragment.type : 'operand' }
    // A constant that no permutation moves may name model values, so varying its picks would not amount to permuting the state.
    const fixed = evaluateOnce(() => {
      const value = evaluate()
      return picker.isFixed(value) ? value : null
    })
    return { ...fragment, code: `(${fixed} ?? ${fragment.code})` }
  }

  /**
   * Generates the nested loops over a quantifier's bounds, and the scope of their body.
   * @param condition a predicate that every relevant element satisfies, if there is one
   */
  generateLoops(bounds: readonly SingleBound[], scope: Scope, mode: Mode, condition: Expression | null = null): Loops {
    const names: [string, Binding][] = []
    const heads = bounds.map((bound) => {
      const element = this.#linker.createLocal()
      const set = this.#generateRange(bound, scope, mode, bounds.length === 1 ? condition : null)
      return this.#linker.openLoop(element, set) + this.#bindPattern(bound.name, element, names)
    })
    return { scope: scope.with(names), open: heads.join(''), close: '}'.repeat(heads.length) }
  }

  /** Returns the scope of an operator's body. */
  bindArguments(operator: Operator, args: readonly Binding[]): Scope {
    const { parameters, scope } = operator
    if (args.length !== parameters.length || this.#compiler.inlining.isTooLargeToGenerate(operator)) throw new UnsupportedConstruct()
    return scope.with(parameters.map(({ name }, i) => [name, args[i] as Binding]))
  }

  #generate(e: Expression, scope: Scope, mode: Mode): Fragment {
    const linker = this.#linker
    const generate = (part: Expression): Fragment => this.generate(part, scope, mode)
    const test = (part: Expression): string => this.generateTest(part, scope, mode)
    const list = (parts: readonly Expression[]): string => `[${parts.map((part) => this.#toComponent(generate(part))).join(', ')}]`
    switch (e.kind) {
      case 'literal':
        return this.#generateConstant(e.value)
      case 'name':
        return this.#call(
          this.#compiler.resolve(e, scope).binding,
          e.args.map((arg) => bindExpression(arg, scope)),
          mode,
        )
      case 'and':
      case 'or':
        return asTest(`(${e.parts.map(test).join(e.kind === 'and' ? ' && ' : ' || ') || e.kind === 'and'})`)
      case 'if':
        return select([[test(e.test), generate(e.then)]], generate(e.else))
      case 'case':
        return select(
          e.arms.map(([condition, value]) => [test(condition), generate(value)]),
          e.other === null ? asValue(linker.call(runtime.giveUp)) : generate(e.other),
        )
      case 'let':
        return this.generate(e.body, bindDefinitions(e.definitions, scope), mode)
      case 'exists':
      case 'forall': {
        const isExists = e.kind === 'exists'
        const loops = this.generateLoops(flattenBounds(e.bounds), scope, mode, conditionOf(e))
        const decides = `${isExists ? '' : '!'}${this.generateTest(e.body, loops.scope, mode)}`
        return asTest(linker.lift(`${loops.open}if (${decides}) return ${isExists} ${loops.close} return ${!isExists}`, 'table'))
      }
      case 'choose':
        return this.#generateChoice(e, scope, mode)
      case 'filter':
        return this.#generateFilter(e, scope, mode, false)
      case 'map':
        return asValue(this.#collect(e, scope, mode, values.setOf, (element) => this.#toComponent(element)))
      case 'function':
        return this.#generateFunction(e, scope, mode)
      case 'set':
        return asValue(linker.call(values.setOf, list(e.elements)))
      case 'tuple':
        return asValue(linker.call(values.sequence, list(e.elements)))
      case 'record': {
        const fields = e.fields.toSorted(([a], [b]) => (a < b ? -1 : 1))
        const domain = values.setInOrder(fields.map(([name]) => values.internString(name)))
        return asValue(linker.call(values.functionOn, linker.constant(domain), list(fields.map(([, value]) => value))))
      }
      case 'records': {
        const fields = e.fields.map(([name, set]) => `[${this.#generateConstant(name).code}, ${generate(set).code}]`)
        return asOperand(linker.call(operators.recordsOf, `[${fields.join(', ')}]`))
      }
      case 'product':
        return asOperand(linker.call(operators.productOf, `[${e.factors.map((factor) => generate(factor).code).join(', ')}]`))
      case 'functions':
        return asOperand(linker.call(operators.functionsFrom, generate(e.from).code, generate(e.to).code))
      case 'apply':
        return this.#generateApplication(e, scope, mode)
      case 'except':
        return asValue(e.updates.reduce((f, update) => this.#generateUpdate(f, update, scope, mode), generate(e.function).code))
      case 'label':
        return generate(e.body)
      default:
        if (mode === 'next') throw new UnsupportedConstruct()
        return this.#generateOfStep(e, scope)
    }
  }

  #generateOfStep(e: Expression, scope: Scope): Fragment {
    switch (e.kind) {
      case 'prime':
        return this.generate(e.body, scope, 'next')
      case 'unchanged': {
        const both = (body: Expression, at: Scope): [Fragment, Fragment] => [
          this.generate(body, at, 'now'),
          this.generate(body, at, 'next'),
        ]
        const pairs = listUnchangedVariables(this.#compiler, e.body, scope)?.map(({ body, scope: at }) => both(body, at))
        if (pairs === undefined) return asTest(this.#compare(...both(e.body, scope)))
        // The `&` reads every variable, because one that has no value yet is an error even if an earlier one has changed.
        return asTest(`(!!(${pairs.map(([now, next]) => `${now.code} === ${next.code}`).join(' & ') || true}))`)
      }
      case 'box':
      case 'angle': {
        const isUnchanged = this.generateTest({ place: e.place, kind: 'unchanged', body: e.variables }, scope, 'now')
        return asTest(`(${e.kind === 'box' ? `${isUnchanged} ||` : `!${isUnchanged} &&`} ${this.generateTest(e.action, scope, 'now')})`)
      }
      case 'enabled': {
        const code = this.#compiler.withEnabling(scope.instances, () => this.#generateEnabled(e.body, scope))
        if (listFreeNames(code).some((name) => this.#closures.has(name))) throw new UnsupportedConstruct()
        return asTest(code)
      }
      default:
        throw new UnsupportedConstruct()
    }
  }

  #generateConstant(value: values.Operand): Fragment {
    const code = this.#linker.constant(typeof value === 'string' ? values.internString(value) : value)
    if (typeof value === 'object') return { code, type: values.isLazy(value) ? 'operand' : 'value' }
    return { code, type: typeof value === 'number' ? 'integer' : typeof value === 'string' ? 'string' : 'boolean' }
  }

  #call(binding: Binding, args: readonly Binding[], mode: Mode): Fragment {
    if (args.length === 0 && binding.kind !== 'native') return this.#read(binding, mode)
    switch (binding.kind) {
      case 'native':
        return this.#callNative(binding, args, mode)
      case 'operator': {
        if (binding.isRecursive) return this.#callRecursive(binding, args, mode)
        const { code, type } = this.generate(binding.body, this.bindArguments(binding, args), mode)
        return { code: code.length > inlinedLengthMax ? this.#linker.lift(`return ${code}`) : code, type }
      }
      case 'callable':
        return asOperand(`${this.#read(binding, mode).code}(${args.map((arg) => this.#inline(arg, mode).code).join(', ')})`)
      case 'expression':
        return this.#call(this.#resolveOperator(binding), args, mode)
      default:
        throw new UnsupportedConstruct()
    }
  }

  #resolveOperator({ body, scope }: Extract<Binding, { kind: 'expression' }>): Binding {
    if (body.kind !== 'name' || body.args.length > 0) throw new UnsupportedConstruct()
    return this.#compiler.resolve(body, scope).binding
  }

  /** Generates a name without arguments. */
  #read(binding: Binding, mode: Mode): Fragment {
    const local = this.#locals.get(binding)
    if (local !== undefined && (this.#passedIn.get(binding) ?? mode) === mode) return local
    switch (binding.kind) {
      case 'variable':
        return asValue(`${mode === 'now' ? 's' : 'p'}${binding.index}`)
      case 'value': {
        if (!binding.isQuantified) return this.#generateConstant(binding.value)
        const name = this.#linker.createLocal()
        this.parameters.set(name, binding.value)
        this.#locals.set(binding, asValue(name))
        return asValue(name)
      }
      case 'function': {
        const f = this.#defineFunction(binding, mode)
        // Inside its own definition, the function cannot be enumerated.
        return asOperand(this.#recursions.has(binding) ? f : this.#linker.cacheLast(this.#linker.call(runtime.listFunction, f)))
      }
      case 'late':
        if (binding.narrow === undefined) return this.#substitute(binding, mode)
        return asValue(this.#linker.cacheLast(this.#linker.call(binding.narrow.select, `s${binding.narrow.variable}`)))
      case 'expression':
        if (binding.mapped !== undefined && mode === 'next' && this.#compiler.isFree(binding.mapped)) throw new UnsupportedConstruct()
        return this.#substitute(binding, mode)
      case 'operator': {
        const compiled = binding.known.get(this.#compiler.variantOf('now'))
        // A random sample must be the one that the closure evaluator has drawn.
        if (compiled !== undefined && isConstant(compiled) && this.#picker === null)
          return asOperand(this.#linker.cacheLast(this.#linker.call(compiled.run)))
        if (binding.isRecursive || binding.parameters.length > 0) throw new UnsupportedConstruct()
        return this.#substitute(binding, mode)
      }
      default:
        throw new UnsupportedConstruct()
    }
  }

  #substitute(binding: Extract<Binding, { body: Expression }>, mode: Mode): Fragment {
    const variants = getOrMake(this.#substituted, binding, () => new Map<CodeVariant, Fragment>())
    const variant = this.#compiler.variantOf(mode)
    const known = variants.get(variant)
    if (known !== undefined) return known
    const { code, type } = this.generate(binding.body, binding.scope, mode)
    const isCheap = (isAccess(binding.body) && code.length < inlinedLengthMax) || isAtomic(code)
    const fragment = { code: isCheap ? code : this.#linker.cacheLast(code), type }
    // The local of a recursion is bound only within the body that is being generated.
    const free = listFreeNames(fragment.code)
    if (![...this.#recursions.values()].some(({ self }) => free.includes(self))) variants.set(variant, fragment)
    return fragment
  }

  #callNative(native: Native, args: readonly Binding[], mode: Mode): Fragment {
    if (native.compile !== undefined || args.length !== native.arities.length) throw new UnsupportedConstruct()
    const special = this.#callSpecialized(native, args, mode)
    if (special !== null) return special
    if (native.takesTests) throw new UnsupportedConstruct()
    const run = getOrMake(this.#helpers, native, () => this.#linker.constant(this.#compiler.machine.rules.implementationOf(native)))
    return asOperand(`${run}(${args.map((arg, i) => this.#pass(arg, native.arities[i] as number, mode)).join(', ')})`)
  }

  /** Returns inline code for the most frequent built-in operators, and `null` for the others. */
  #callSpecialized(native: Native, args: readonly Binding[], mode: Mode): Fragment | null {
    const linker = this.#linker
    const [left, right] = args as [Binding, Binding]
    const read = (arg: Binding): Fragment => this.#inline(arg, mode)
    const test = (arg: Binding): string => this.#toTest(read(arg))
    const symbol = integerOperators.get(native)
    if (symbol !== undefined) {
      const code = `(${this.#toInteger(read(left))} ${symbol} ${this.#toInteger(read(right))})`
      return /[<>]/.test(symbol) ? asTest(code) : { code: linker.call(operators.requireSafeInteger, code), type: 'integer' }
    }
    switch (native) {
      case languageOperators['~']:
        return asTest(`(!${test(left)})`)
      case languageOperators['=>']:
        return asTest(`(!${test(left)} || ${test(right)})`)
      case languageOperators['<=>']:
        return asTest(`(${test(left)} === ${test(right)})`)
      case languageOperators['=']:
        return asTest(this.#compare(read(left), read(right)))
      case languageOperators['/=']:
        return asTest(`(!${this.#compare(read(left), read(right))})`)
      case languageOperators['\\in']:
        return asTest(this.#generateMembership(left, right, mode))
      case languageOperators['\\notin']:
        return asTest(`(!${this.#generateMembership(left, right, mode)})`)
      case languageOperators['UNION']: {
        if (left.kind !== 'expression' || left.body.kind !== 'map') return null
        return asOperand(this.#collect(left.body, left.scope, mode, operators.unionOf, ({ code }) => code))
      }
      case finiteSets.operators['Cardinality']: {
        const { body, scope } = this.#unfold(left) ?? {}
        if (body?.kind === 'filter') return this.#generateFilter(body, scope as Scope, mode, true)
        return { code: linker.call(operators.cardinalityOf, read(left).code), type: 'integer' }
      }
      default:
        return null
    }
  }

  /** Generates an argument that is evaluated exactly once. */
  #inline(arg: Binding, mode: Mode): Fragment {
    return arg.kind === 'expression' ? this.generate(arg.body, arg.scope, mode) : this.#read(arg, mode)
  }

  /** Generates an argument that is passed by value, or as a closure if it is an operator. */
  #pass(arg: Binding, arity: number, mode: Mode): string {
    if (arity === 0) return this.#inline(arg, mode).code
    const operator = arg.kind === 'expression' ? this.#resolveOperator(arg) : arg
    if (operator.kind === 'callable') return this.#read(operator, mode).code
    const names = Array.from({ length: arity }, () => this.#linker.createLocal())
    const args = names.map((name) => this.#bindLocal(asValue(this.#linker.call(runtime.toComponent, name))))
    return this.#linker.lambda(names, this.#call(operator, args, mode).code)
  }

  /** Returns the expression that an argument denotes, through calls of operators that have parameters. */
  #unfold(arg: Binding): { readonly body: Expression; readonly scope: Scope } | null {
    if (arg.kind !== 'expression') return null
    const { body, scope } = arg
    const callee = body.kind === 'name' && body.args.length > 0 ? this.#compiler.resolve(body, scope).binding : null
    if (body.kind !== 'name' || callee?.kind !== 'operator' || callee.isRecursive) return arg
    const args = body.args.map((one) => bindExpression(one, scope))
    return this.#unfold(bindExpression(callee.body, this.bindArguments(callee, args)))
  }

  /** Tests membership in a filter or a difference without building it. */
  #generateMembership(element: Binding, set: Binding, mode: Mode): string {
    const { body, scope } = (this.#unfold(set) ?? {}) as Partial<Pick<Operator, 'body'>> & Pick<Operator, 'scope'>
    const isDifference = set.kind === 'expression' && set.body.kind === 'name' && set.body.name === '\\' && set.body.path.length === 0
    if (!isDifference && (body?.kind !== 'filter' || body.bound.set === null))
      return this.#linker.call(operators.isIn, this.#inline(element, mode).code, this.#inline(set, mode).code)
    const name = this.#linker.createLocal()
    const value = this.#inline(element, mode)
    const local = this.#bindLocal(isDifference ? { ...value, code: name } : asValue(name))
    const isIn = (part: Expression): string => this.#generateMembership(local, bindExpression(part, scope), mode)
    if (body?.kind !== 'filter') {
      const [all, removed] = (body as Of<'name'>).args.map(isIn)
      return this.#linker.lift(`const ${name} = ${value.code}; return ${all} && !${removed}`)
    }
    const names: [string, Binding][] = []
    const pattern = this.#bindPattern(body.bound.names[0] as SingleBound['name'], name, names)
    const accepts = `${pattern} return ${this.generateTest(body.body, scope.with(names), mode)}`
    return this.#linker.lift(
      `const ${name} = ${this.#toValue(value)}; if (!${isIn(body.bound.set as Expression)}) return false; ${accepts}`,
    )
  }

  #compare(left: Fragment, right: Fragment): string {
    if (left.type === right.type && !['value', 'operand'].includes(left.type)) return `(${left.code} === ${right.code})`
    const [other, known] = ['integer', 'string'].includes(left.type) ? [right, left] : [left, right]
    const compare = known.type === 'integer' ? runtime.equalsInteger : known.type === 'string' ? runtime.equalsString : operators.equal
    return this.#linker.call(compare, other.code, known.code)
  }

  #callRecursive(operator: Operator, args: readonly Binding[], mode: Mode): Fragment {
    const linker = this.#linker
    const { parameters, body } = operator
    const callee = this.#defineRecursively(operator, mode, (self) => {
      const names = parameters.map(() => linker.createLocal())
      const locals = parameters.map(({ arity }, i) => this.#bindLocal(asValue(names[i] as string), arity))
      for (const local of locals) this.#passedIn.set(local, mode)
      const { code } = this.generate(body, this.bindArguments(operator, locals), mode)
      return linker.call(runtime.defineOperator, linker.lambda([self, ...names], code, 'recursion'))
    })
    if (args.length !== parameters.length) throw new UnsupportedConstruct()
    const given = parameters.map(({ arity }, i) =>
      arity === 0 ? this.#toComponent(this.#inline(args[i] as Binding, mode)) : this.#pass(args[i] as Binding, arity, mode),
    )
    return asValue(`${callee}(${given.join(', ')})`)
  }

  /** Returns code for the `LazyFunction` of a definition `f[x \in S] == e`. */
  #defineFunction(binding: Extract<Binding, { kind: 'function' }>, mode: Mode): string {
    const linker = this.#linker
    return this.#defineRecursively(binding, mode, (self) => {
      const argument = linker.createLocal()
      const { domain, statements, value } = this.#generateMapping(binding.definition, binding.scope, mode, argument)
      return linker.call(runtime.defineFunction, domain, linker.lambda([self, argument], linker.lift(`${statements} return ${value.code}`)))
    })
  }

  /** Returns code for a definition that may refer to itself. It is created again only if a value that it reads has changed. */
  #defineRecursively(binding: Binding, mode: Mode, define: (self: string) => string): string {
    const variant = this.#compiler.variantOf(mode)
    const active = this.#recursions.get(binding)
    if (active !== undefined && active.variant !== variant) throw new UnsupportedConstruct()
    if (active !== undefined) return active.self
    const self = this.#linker.createLocal()
    this.#closures.add(self)
    this.#recursions.set(binding, { self, variant })
    try {
      return this.#linker.cacheLast(define(self))
    } finally {
      this.#recursions.delete(binding)
    }
  }

  #generateApplication({ function: f, argument }: Of<'apply'>, scope: Scope, mode: Mode): Fragment {
    const linker = this.#linker
    const binding = f.kind === 'name' && f.args.length === 0 ? this.#compiler.resolve(f, scope).binding : null
    const whole = binding?.kind === 'function' ? asOperand(this.#defineFunction(binding, mode)) : this.generate(f, scope, mode)
    const key = this.generateValue(argument, scope, mode)
    if (argument.kind === 'literal' && typeof argument.value === 'string' && binding?.kind !== 'function') {
      const site = getOrMake(this.#fields, argument.value, () => new runtime.FieldSite(argument.value))
      return asValue(linker.call(runtime.readField, this.#toComponent(whole), linker.constant(site)))
    }
    if (whole.type === 'operand') return asOperand(linker.call(runtime.applyOperand, whole.code, key))
    return asValue(linker.call(runtime.apply, whole.code, key))
  }

  #generateUpdate(original: string, update: ExceptUpdate, scope: Scope, mode: Mode): string {
    const linker = this.#linker
    const warn = getOrMake(this.#helpers, update, () => linker.constant(createExceptWarning(this.#compiler.machine, update)))
    const whole = linker.createLocal()
    const steps = update.path.map((key) => ({ key, name: linker.createLocal(), index: linker.createLocal(), part: linker.createLocal() }))
    const outerOf = (depth: number): string => steps[depth - 1]?.part ?? whole
    const keys = steps.map(({ key, name }) => `const ${name} = ${this.generateValue(key, scope, mode)}; `)
    const descent = steps.map(({ name, index, part }, depth) => {
      const find = `const ${index} = ${linker.call(runtime.findUpdated, outerOf(depth), name, warn)}; if (${index} < 0) return ${whole};`
      return `${find} const ${part} = ${outerOf(depth)}.values[${index}]; `
    })
    const value = this.generate(update.value, scope.with([['@', this.#bindLocal(asValue(outerOf(steps.length)))]]), mode)
    const replaced = steps.reduceRight(
      (inner, { index }, depth) => linker.call(values.replaceValue, outerOf(depth), index, inner),
      this.#toComponent(value),
    )
    return linker.lift(`const ${whole} = ${original}; ${keys.join('')}${descent.join('')}return ${replaced}`)
  }

  #generateRange(bound: SingleBound, scope: Scope, mode: Mode, condition: Expression | null): string {
    if (bound.set === null) throw new UnsupportedConstruct()
    const [all, limit] = findSubsetLimit(bound, condition)?.map((set) => this.generate(set, scope, mode).code) ?? []
    const isLimited = all !== undefined && limit !== undefined && (mode === 'next' || !readsNextState(limit))
    return isLimited ? this.#linker.call(limitSubsets, all, limit) : this.generate(bound.set, scope, mode).code
  }

  /** Returns the set of a filter or a CHOOSE, and the code of its condition for the element in a local. */
  #generateCondition({ bound, body }: Of<'filter' | 'choose'>, scope: Scope, mode: Mode): Record<'set' | 'element' | 'accepts', string> {
    const single = { name: bound.names[0] as SingleBound['name'], set: bound.set }
    const [element, names]: [string, [string, Binding][]] = [this.#linker.createLocal(), []]
    const pattern = this.#bindPattern(single.name, element, names)
    const test = this.generateTest(body, scope.with(names), mode)
    const accepts = pattern === '' ? test : this.#linker.lift(`${pattern} return ${test}`)
    return { set: this.#generateRange(single, scope, mode, body), element, accepts }
  }

  #generateChoice(e: Of<'choose'>, scope: Scope, mode: Mode): Fragment {
    const linker = this.#linker
    if (this.#picker !== null)
      return asValue(`${this.#picker.local}.choose(${this.#toComponent(this.#generateFilter(e, scope, mode, false))})`)
    const { set, element, accepts } = this.#generateCondition(e, scope, mode)
    const context = [this.#compiler.machine, e.place].map((one) => linker.constant(one))
    return asValue(linker.lift(`return ${linker.call(runtime.choose, ...context, set, linker.lambda([element], accepts))}`, 'table'))
  }

  /**
   * Generates the code for `{x \in S : P}`.
   * @param isCounted whether to generate the cardinality instead of the set
   */
  #generateFilter(e: Of<'filter' | 'choose'>, scope: Scope, mode: Mode, isCounted: boolean): Fragment {
    const linker = this.#linker
    const { set, element, accepts } = this.#generateCondition(e, scope, mode)
    const [range, found] = [linker.createLocal(), linker.createLocal()]
    const loop = (action: string): string => `${linker.openLoop(element, range)}if (${accepts}) ${action} }`
    if (isCounted)
      return {
        code: linker.lift(`const ${range} = ${set}; let ${found} = 0; ${loop(`${found}++`)} return ${found}`, 'table'),
        type: 'integer',
      }
    const name = linker.constant(e.bound.names.flat().map(sourceName).join(', '))
    const filterLarge = linker.call(runtime.filterLarge, range, name, linker.lambda([element], accepts))
    const statements = `const ${range} = ${set}; if (!${linker.call(operators.isSmall, range)}) return ${filterLarge}; const ${found} = [];`
    return asOperand(
      linker.lift(`${statements} ${loop(`${found}.push(${element})`)} return ${linker.call(values.setInOrder, found)}`, 'table'),
    )
  }

  /** Generates a loop that passes the list of its values to `combine`. */
  #collect(e: Of<'map'>, scope: Scope, mode: Mode, combine: (all: never) => values.Operand, convert: (one: Fragment) => string): string {
    const found = this.#linker.createLocal()
    const loops = this.generateLoops(flattenBounds(e.bounds), scope, mode)
    const add = `${found}.push(${convert(this.generate(e.body, loops.scope, mode))});`
    return this.#linker.lift(`const ${found} = []; ${loops.open}${add}${loops.close} return ${this.#linker.call(combine, found)}`, 'table')
  }

  #generateFunction(e: Of<'function'>, scope: Scope, mode: Mode): Fragment {
    const linker = this.#linker
    const [domain, argument, found] = [linker.createLocal(), linker.createLocal(), linker.createLocal()]
    const mapping = this.#generateMapping(e, scope, mode, argument)
    const statements = `const ${domain} = ${linker.call(runtime.toDomain, mapping.domain)}; const ${found} = [];
      ${linker.openLoop(argument, domain)}${mapping.statements}${found}.push(${this.#toComponent(mapping.value)}) }`
    return asValue(linker.lift(`${statements} return ${linker.call(values.functionOn, domain, found)}`, 'table'))
  }

  /** Returns the domain of a function, the statements that take its argument apart, and its value. */
  #generateMapping(
    { bounds, body }: Pick<Of<'function'>, 'bounds' | 'body'>,
    scope: Scope,
    mode: Mode,
    argument: string,
  ): { readonly domain: string; readonly statements: string; readonly value: Fragment } {
    const all = flattenBounds(bounds)
    const factors = all.map(({ set }) => set ?? throwUnsupported())
    const domain = this.generate(
      all.length === 1 ? (factors[0] as Expression) : { place: body.place, kind: 'product', factors },
      scope,
      mode,
    )
    const names: [string, Binding][] = []
    const statements = all.map(({ name }, i) => {
      if (all.length === 1) return this.#bindPattern(name, argument, names)
      const part = this.#linker.createLocal()
      return `const ${part} = ${argument}.values[${i}]; ${this.#bindPattern(name, part, names)}`
    })
    return { domain: domain.code, statements: statements.join(''), value: this.generate(body, scope.with(names), mode) }
  }

  /** Binds a name or the names of a tuple pattern to a local, and returns the statements that take the tuple apart. */
  #bindPattern(pattern: SingleBound['name'], local: string, names: [string, Binding][]): string {
    if (typeof pattern === 'string') {
      names.push([pattern, this.#bindLocal(asValue(local))])
      return ''
    }
    const components = this.#linker.createLocal()
    const declarations = pattern.map((name, i) => {
      const component = this.#linker.createLocal()
      return `const ${component} = ${components}[${i}]; ${this.#bindPattern(name, component, names)}`
    })
    return `const ${components} = ${this.#linker.call(splitTuple, local, String(pattern.length))}; ${declarations.join('')}`
  }

  #bindLocal(fragment: Fragment, arity: number = 0): Binding {
    // The closure evaluator sees this binding only in the scope of a constant, which does not read it.
    const binding: Binding = arity === 0 ? { kind: 'local', slot: 0 } : { kind: 'callable', slot: 0, arity }
    this.#locals.set(binding, fragment)
    if (arity > 0) this.#closures.add(fragment.code)
    return binding
  }

  #toTest({ code, type }: Fragment): string {
    return type === 'boolean' ? code : this.#linker.call(operators.isTrue, code)
  }

  #toInteger({ code, type }: Fragment): string {
    return type === 'integer' ? code : this.#linker.call(operators.integer, code)
  }

  #toValue({ code, type }: Fragment): string {
    return type === 'operand' ? this.#linker.call(values.materialize, code) : code
  }

  #toComponent({ code, type }: Fragment): string {
    return type === 'operand' ? this.#linker.call(runtime.toComponent, code) : code
  }
}

export function readsNextState(code: string): boolean {
  return listFreeNames(code).some((name) => name.startsWith('p'))
}

/** Returns whether code is a name, a literal or a call without arguments. */
function isAtomic(code: string): boolean {
  return /^\w+(\(\))?$/.test(code)
}

function throwUnsupported(): never {
  throw new UnsupportedConstruct()
}

function asTest(code: string): Fragment {
  return { code, type: 'boolean' }
}

function asValue(code: string): Fragment {
  return { code, type: 'value' }
}

function asOperand(code: string): Fragment {
  return { code, type: 'operand' }
}

/** Returns the value of the first arm whose test holds. */
function select(arms: readonly (readonly [test: string, value: Fragment])[], other: Fragment): Fragment {
  const types = new Set([other, ...arms.map(([, value]) => value)].map(({ type }) => type))
  const code = `(${arms.map(([test, value]) => `${test} ? ${value.code} : `).join('')}${other.code})`
  return { code, type: types.size === 1 ? other.type : types.has('operand') ? 'operand' : 'value' }
}

/** Returns whether an expression only selects a part of a named value, which is cheaper than remembering it. */
function isAccess(e: Expression): boolean {
  if (e.kind === 'prime') return isAccess(e.body)
  return e.kind === 'apply' ? isAccess(e.function) && isAccess(e.argument) : e.kind === 'literal' || isBare(e)
}
