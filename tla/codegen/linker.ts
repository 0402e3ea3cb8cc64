/**
 * Turns fragments of JavaScript into functions.
 *
 * A fragment contains no text from a specification. It consists of JavaScript syntax, integers and names of these forms:
 * - `k1`: an entry of the constant table, which is a value, a function of the evaluator or a lifted fragment;
 * - `s1` and `p1`: a variable of the specification, unprimed and primed;
 * - `v1`: a local, which is free in a fragment unless `const` or `let` declares it there.
 *
 * A lifted fragment is therefore a pure function of its free names. Equal ones share a function, so that V8 optimizes it only once.
 *
 * To lift a fragment is to move it into a function of its own.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { hashArgument, iterations, MemoTable, memoBits } from './memo-table.ts'
import { apply, beginLoop, giveUp, readField, tryApply, tryReadField } from './runtime.ts'

/** Which results a lifted function keeps: none, the last one, or those of a `MemoTable`, which a `recursion` never gives up. */
type Retention = 'none' | 'last' | 'table' | 'recursion'

const variableNames = /\b[spv]\d+\b/g

export function listFreeNames(code: string): string[] {
  const declared = new Set(code.match(/(?<=\b(?:const|let) )[pv]\d+\b/g))
  return [...new Set(code.match(variableNames))].filter((name) => !declared.has(name))
}

export function rename(code: string, nameOf: (name: string) => string | undefined): string {
  return code.replace(variableNames, (name) => nameOf(name) ?? name)
}

export class Linker {
  readonly #constants: unknown[] = []
  readonly #names: Map<unknown, string> = new Map()
  /** The names of lifted functions, by retention and body. */
  readonly #functions: Map<string, string> = new Map()
  /**
   * The functions that produce the source of uncompiled fragments, keyed by index in the constant table. Fragments are often discarded, so
   * each is compiled only if an entry point reaches it.
   */
  readonly #uncompiled: Map<number, () => string> = new Map()
  /** The name of the variant of each accessor that does not throw. */
  readonly #accessors: ReadonlyMap<string, string>
  readonly #accesses: RegExp
  #localCount = 0

  constructor() {
    const [application, field] = [this.constant(tryApply), this.constant(tryReadField)]
    this.#accessors = new Map([
      [this.constant(apply), application],
      [this.constant(readField), field],
      [application, application],
      [field, field],
    ])
    this.#accesses = new RegExp(String.raw`\b(${[...this.#accessors.keys()].join('|')})\((\w+), (\w+)\)`, 'g')
  }

  createLocal(): string {
    return `v${this.#localCount++}`
  }

  constant(value: unknown): string {
    if (typeof value === 'boolean' || (typeof value === 'number' && value >= 0)) return String(value)
    return getOrMake(this.#names, value, () => `k${this.#constants.push(value) - 1}`)
  }

  call(callee: (...args: never[]) => unknown, ...args: readonly string[]): string {
    return `${this.constant(callee)}(${args.join(', ')})`
  }

  /** Returns the statements that open a loop over a set. The caller must close its block. */
  openLoop(element: string, set: string): string {
    const [all, at] = [this.createLocal(), this.createLocal()]
    return `const ${all} = ${this.call(beginLoop, set)}; for (let ${at} = 0; ${at} < ${all}.length; ${at}++) { const ${element} = ${all}[${at}]; `
  }

  /** Returns an expression that runs statements, which must end with `return`. */
  lift(statements: string, retention: Retention = 'none'): string {
    const hoisted = new Map<string, string>()
    const body = retention === 'table' ? this.#hoistAccesses(statements, hoisted) : statements
    const free = listFreeNames(body)
    const names = new Map(free.map((name, i) => [name, `a${i}`]))
    const parameters = [...names.values()]
    const source = rename(body, (name) => getOrMake(names, name, () => `b${names.size}`))
    const kept = retention !== 'none' && free.length === 0 ? 'last' : retention
    const name = getOrMake(this.#functions, `${kept} ${source}`, () => {
      const index = this.#constants.push(undefined) - 1
      this.#uncompiled.set(index, () => this.#formatFunction(parameters, source, kept))
      return `k${index}`
    })
    return `${name}(${free.map((one) => hoisted.get(one) ?? one).join(', ')})`
  }

  /** Returns an expression that evaluates another again only if one of its free names has changed. */
  cacheLast(expression: string): string {
    return this.lift(`return ${expression}`, 'last')
  }

  /** Returns an expression for a JavaScript closure. */
  lambda(parameters: readonly string[], expression: string, retention: Retention = 'none'): string {
    const names = new Map(parameters.map((name, i) => [name, `x${i}`]))
    return `((${[...names.values()].join(', ')}) => ${rename(this.lift(`return ${expression}`, retention), (name) => names.get(name))})`
  }

  /**
   * Compiles statements to a function of the arrays `s`, `p` and `v`. The last holds the values of the returned locals,
   * which start with `reserved`.
   * @throws EvalError if the process forbids code generation
   */
  link(
    statements: string,
    reserved: readonly string[],
  ): { readonly run: (...args: readonly (readonly unknown[])[]) => unknown; readonly locals: readonly string[] } {
    const free = listFreeNames(statements)
    const locals = [...new Set([...reserved, ...free.filter((name) => name.startsWith('v'))])]
    const loads = free.map((name) => `const ${name} = ${name[0]}[${name[0] === 'v' ? locals.indexOf(name) : name.slice(1)}]; `)
    const names = new Map<string, string>()
    const source = rename(loads.join('') + statements, (name) => getOrMake(names, name, () => `b${names.size}`))
    const name = getOrMake(this.#functions, source, () => this.constant(this.#compile(`return function (s, p, v) { ${source} }`)))
    return { run: this.#constants[Number(name.slice(1))] as never, locals }
  }

  /**
   * Replaces the accesses that are invariant in a loop, such as `term[i]`, by new names, and adds their code to `hoisted`. The loop is then
   * memoized by the parts that it reads. It may never evaluate an access, so one without a value fails only where it is used.
   */
  #hoistAccesses(statements: string, hoisted: Map<string, string>): string {
    const free = new Set(listFreeNames(statements))
    const isInvariant = (operand: string): boolean => free.has(operand) || hoisted.has(operand) || /^k?\d+$/.test(operand)
    const names = new Map<string, string>()
    const checked = new Set<string>()
    const hoist = (access: string, accessor: string, f: string, argument: string): string => {
      if (!isInvariant(f) || !isInvariant(argument)) return access
      const name = getOrMake(names, access, () => this.createLocal())
      const lenient = this.#accessors.get(accessor)
      hoisted.set(name, `${lenient}(${hoisted.get(f) ?? f}, ${hoisted.get(argument) ?? argument})`)
      if (lenient !== accessor) checked.add(name)
      return name
    }
    let body = statements
    for (let previous = ''; previous !== body; ) [previous, body] = [body, body.replace(this.#accesses, hoist)]
    return rename(body, (name) => (checked.has(name) ? `(${name} ?? ${this.call(giveUp)})` : name))
  }

  #formatFunction(parameters: readonly string[], source: string, retention: Retention): string {
    const list = parameters.join(', ')
    if (retention === 'none') return `return function (${list}) { ${source} }`
    const compute = `function compute(${list}) { ${source} }`
    if (retention === 'last') {
      const isKnown = parameters.map((name) => `${name} === last${name}`).join(' && ') || 'last !== undefined'
      return `${compute}
        var ${['', ...parameters].map((name) => `last${name}`).join(', ')}
        return function (${list}) {
          if (${isKnown}) return last
          last = compute(${list})
          ${parameters.map((name) => `last${name} = ${name};`).join(' ')}
          return last
        }`
    }
    const [memo, work] = [this.constant(new MemoTable(parameters.length, retention === 'recursion')), this.constant(iterations)]
    const hash = parameters.reduce((sum, name) => `Math.imul(${sum} + ${this.call(hashArgument, name)} | 0, 0x9e3779b1)`, '0')
    return `${compute}
      return function (${list}) {
        if (${memo}.pause > 0) { ${memo}.pause--; return compute(${list}) }
        const entries = ${memo}.entries.length > 0 ? ${memo}.entries : ${memo}.allocate()
        const at = (${hash} >>> ${32 - memoBits}) * ${parameters.length + 1}
        if (${parameters.map((name, i) => `entries[at + ${i}] === ${name}`).join(' && ')}) {
          ${memo}.hits++
          return entries[at + ${parameters.length}]
        }
        const before = ${work}.count, result = compute(${list})
        ${[...parameters, 'result'].map((name, i) => `entries[at + ${i}] = ${name};`).join(' ')}
        ${memo}.countMiss(${work}.count - before)
        return result
      }`
  }

  /** Runs source that returns a function, after compiling the lifted functions that it calls. */
  #compile(source: string): unknown {
    const indexes = [...new Set(source.match(/(?<=\bk)\d+\b/g))].map(Number)
    for (const index of indexes) {
      const format = this.#uncompiled.get(index)
      if (format !== undefined) this.#constants[index] = this.#compile(format())
      this.#uncompiled.delete(index)
    }
    const declarations = indexes.map((index) => `const k${index} = constants[${index}];`).join(' ')
    return new Function('constants', `'use strict'; ${declarations}\n${source}`)(this.#constants)
  }
}
