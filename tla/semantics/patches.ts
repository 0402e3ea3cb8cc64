/** Compiles assignments that change only some elements of a variable to patches, so that the step does not read the rest. */
import { contains, type ExceptUpdate, type Expression, isBare } from '../syntax/tree.ts'
import { elementsOf, isSmall, materialize } from '../values/operators.ts'
import type { TlaValue } from '../values/value.ts'
import { flattenBounds, mentions } from './candidates.ts'
import type { Compiler } from './expressions.ts'
import { compileUpdate } from './functions.ts'
import { newLocals, withClearedSlots } from './locals.ts'
import type { Patch, SetPatch } from './machine.ts'
import { type PartChange, partAt, type VariablePart } from './parts.ts'
import type { Binding, Scope } from './scope.ts'
import { aliasedVariable } from './variables.ts'

/**
 * Compiles `x' = e` to a patch, or returns null if `e` has no suitable form. The compiled function returns null in states in which the
 * patch does not apply.
 */
export function compilePatch(compiler: Compiler, variable: number, e: Expression, scope: Scope): (() => Patch | SetPatch | null) | null {
  return exceptPatch(compiler, variable, e, scope) ?? setPatch(compiler, variable, e, scope) ?? elementPatch(compiler, variable, e, scope)
}

const noPath: readonly TlaValue[] = []

/** Compiles `[x EXCEPT ![i] = ...]` to a patch. */
function exceptPatch(compiler: Compiler, variable: number, e: Expression, scope: Scope): (() => Patch | null) | null {
  if (e.kind !== 'except' || aliasedVariable(compiler, e.function, scope) !== variable) return null
  const { machine } = compiler
  const updates = e.updates.flatMap(flattenUpdate).map((update) => compileUpdate(compiler, update, scope, 'now'))
  return () => {
    const { store } = machine
    const root = store?.partsOf(variable) ?? null
    if (store === null || root === null || root.domain === null) return null
    const changes: PartChange[] = []
    for (const { path, change } of updates) {
      const to = path()
      const part = partAt(root, to)
      // Parts at different depths may overlap, so fall back to computing the whole function.
      if (part === null || (changes.length > 0 && changes[0]?.part.path.length !== part.path.length)) return null
      const earlier = changes.length === 0 ? undefined : changes.find((other) => other.part === part)
      // The function may have a different domain in this state.
      const old = earlier?.value ?? store.part(part)
      if (old === null) return null
      const value = materialize(change(old, to.length === part.path.length ? noPath : to.slice(part.path.length)))
      if (earlier === undefined) changes.push({ part, value })
      else earlier.value = value
    }
    return { changes }
  }
}

/** Compiles `[i \in S |-> ... x[i] ...]` to a patch that skips the elements that stay `x[i]`. */
function elementPatch(compiler: Compiler, variable: number, e: Expression, scope: Scope): (() => Patch | null) | null {
  if (e.kind === 'let') {
    const { scope: inner, fresh } = compiler.define(e.definitions, scope)
    const patch = elementPatch(compiler, variable, e.body, inner)
    return patch && withClearedSlots(compiler.machine, fresh, patch)
  }
  if (e.kind !== 'function') return null
  const [{ name, set } = { name: [], set: null }, ...others] = flattenBounds(e.bounds)
  if (typeof name !== 'string' || set === null || others.length > 0) return null
  const names: [string, Binding][] = []
  const assign = newLocals(compiler, name, names)
  const inner = scope.with(names)
  const isElement = (part: Expression): boolean =>
    part.kind === 'apply' &&
    isBare(part.argument) &&
    part.argument.name === name &&
    isBare(part.function) &&
    aliasedVariable(compiler, part.function, inner) === variable
  // A patch reads `x`, which is wasteful if the body does not.
  if (!contains(e.body, isElement)) return null
  /** Compiles an element's new value. The result is null for an unchanged element. */
  const elementBy = (body: Expression): (() => TlaValue | null) => {
    if (body.kind === 'if') {
      const { run: test } = compiler.test(body.test, inner, 'now')
      const [yes, no] = [elementBy(body.then), elementBy(body.else)]
      return () => (test() ? yes() : no())
    }
    if (isElement(body)) return () => null
    const { run } = compiler.code(body, inner, 'now')
    return () => materialize(run())
  }
  const element = elementBy(e.body)
  const { run: domain } = compiler.code(set, scope, 'now')
  const { machine } = compiler
  return () => {
    const { store } = machine
    const root = store?.partsOf(variable) ?? null
    if (store === null || root === null || root.domain === null || materialize(domain()) !== root.domain) return null
    const changes: PartChange[] = []
    for (const part of root.parts) {
      assign(part.path.at(-1) as TlaValue)
      const value = element()
      if (value !== null) changes.push({ part, value })
    }
    const firstPart = changes[0]?.part ?? (root.parts[0] as VariablePart)
    // The function may have a different domain in this state.
    return store.part(firstPart) === null ? null : { changes }
  }
}

/** Compiles `x \cup S` and `x \ S` to a patch. */
function setPatch(compiler: Compiler, variable: number, e: Expression, scope: Scope): (() => SetPatch | null) | null {
  if (e.kind !== 'name' || e.path.length > 0 || !['\\cup', '\\'].includes(e.name)) return null
  const [left, right] = e.args as [Expression, Expression]
  const isLeft = aliasedVariable(compiler, left, scope) === variable
  if (!isLeft && (e.name === '\\' || aliasedVariable(compiler, right, scope) !== variable)) return null
  const { machine } = compiler
  const { run } = compiler.code(isLeft ? right : left, scope, 'now')
  return () => {
    if ((machine.store?.has(variable, false) ?? null) === null) return null
    const operand = run()
    if (!isSmall(operand)) return null
    const elements = elementsOf(operand)
    return e.name === '\\' ? { added: [], removed: elements } : { added: elements, removed: [] }
  }
}

/** Flattens nested EXCEPTs: `![a] = [@ EXCEPT !.b = 1]` becomes `![a].b = 1`. */
function flattenUpdate(update: ExceptUpdate): ExceptUpdate[] {
  const { path, value } = update
  if (value.kind !== 'except' || value.function.kind !== 'name' || value.function.name !== '@') return [update]
  if (value.updates.some((inner) => mentions(inner.path, '@'))) return [update]
  return value.updates.flatMap((inner) => flattenUpdate({ path: [...path, ...inner.path], value: inner.value }))
}
