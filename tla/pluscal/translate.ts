/**
 * Translates an algorithm into the declarations and definitions that Lamport, A PlusCal User's Manual, describes in section 3.8 and
 * appendix B. Properties and configurations refer to them, so names and state spaces are those of the official translator.
 */
import { placeText } from '../syntax/tokens.ts'
import { contains, type Expression, nameExpression, type SourcePlace, type Unit } from '../syntax/tree.ts'
import { bind, infix, junction, subscript, text, tuple } from './formulas.ts'
import { completeLabels } from './labels.ts'
import { expandMacros } from './macros.ts'
import { printExpression } from './printer.ts'
import { chooseNames, listCallees, listCalls, localsOf } from './scopes.ts'
import type { TranslatorOptions } from './source.ts'
import { type Context, StepTranslator, selfOf, translateExpression } from './steps.ts'
import {
  type Algorithm,
  algorithmError,
  defaultInitValue,
  endsStep,
  type FairnessStrength,
  listLabels,
  listNames,
  listStatements,
  type NameBinding,
  type Named,
  type Routine,
  type StepLabel,
} from './tree.ts'

/** The parts that a translation omits if they have no effect, and that some versions of the official translator keep. */
export type RedundantPart = 'pc' | 'Terminating'

/**
 * Returns the translation, whose locations are those of the algorithm. It shares the units of `parsed.definitions`.
 * @throws UserError if the algorithm breaks a rule of the language
 */
export function translateAlgorithm(parsed: Algorithm, options: TranslatorOptions, kept: readonly RedundantPart[] = []): Unit[] {
  const algorithm = completeLabels(expandMacros(parsed), options)
  const { place, routines, definitions } = algorithm
  const names = chooseNames(algorithm)
  const nameOf = (declaration: Named): string => names.get(declaration) as string
  const [procedures, processes] = [listRoutines(algorithm, 'procedure'), listRoutines(algorithm, 'process')]
  const statements = routines.flatMap(({ body }) => listStatements(body))
  const isEndless = routines.some(loopsForever) && !statements.some((one) => one.kind === 'goto' && one.target === 'Done')
  const isOneStep = (routine: Routine): boolean =>
    loopsForever(routine) && !routine.body.some((one) => endsStep(one) || one.label?.modifier)
  const declarations = [...algorithm.variables, ...routines.flatMap(localsOf)]
  const hasPc = kept.includes('pc') || !routines.every(isOneStep) || declarations.length === 0
  const reserved = declarations.find(
    ({ name }) => name === 'self' || (name === 'pc' && hasPc) || (name === 'stack' && procedures.length > 0),
  )
  if (reserved) throw algorithmError(reserved.place, `the translation uses the name ${reserved.name}; rename this variable`)

  const declare = (variables: readonly Named[]): Named[] => variables.map((one) => ({ name: nameOf(one), place: one.place }))
  const control = [...(hasPc ? ['pc'] : []), ...(procedures.length > 0 ? ['stack'] : [])].map((name) => ({ name, place }))
  const globals = [...control.slice(0, 1), ...declare(algorithm.variables), ...control.slice(1)]
  const locals = declare(routines.flatMap(localsOf))
  const variables = [...globals, ...locals].map(({ name }) => name)
  const replicated = routines.filter((routine) => takesSelf(algorithm, routine)).flatMap(localsOf)
  const indexed = new Set(processes.length === 0 ? [] : [...control, ...declare(replicated)].map(({ name }) => name))
  const context: Context = { algorithm, nameOf, variables, indexed }

  const refer = (name: string): Expression => nameExpression(place, name)
  const pc = subscript(refer('pc'), processes.length > 0 ? refer('self') : null)
  const isDone = infix(pc, '=', text(place, 'Done'))
  const allDone = processes.length > 0 ? bind('forall', 'self', refer('ProcSet'), isDone) : isDone
  const canTerminate = !options.noDoneDisjunct && (kept.includes('Terminating') || !isEndless)
  const stuttering = junction(place, 'and', [allDone, { place, kind: 'unchanged', body: refer('vars') }])
  const actions = routines.flatMap((routine) => defineActions(context, routine))
  const next = [...listDisjuncts(context), ...(canTerminate ? [refer('Terminating')] : [])]
  const always: Expression = { place, kind: 'always', body: { place, kind: 'box', action: refer('Next'), variables: refer('vars') } }
  const identifiers = processes.map(({ identity }) => identifiersOf(identity as NameBinding))
  const usesDefault = declarations.some(({ value }) => value.kind === 'name' && value.name === defaultInitValue)
  return [
    ...declareNames('constants', usesDefault ? [{ name: defaultInitValue, place }] : []),
    // The define section may use only the global variables, and may bind the names of local ones.
    ...declareNames('variables', definitions.units.length > 0 ? globals : [...globals, ...locals]),
    ...definitions.units,
    ...declareNames('variables', definitions.units.length > 0 ? locals : []),
    define(place, 'vars', tuple(place, variables.map(refer))),
    ...(processes.length > 0
      ? [
          define(
            place,
            'ProcSet',
            identifiers.reduce((left, right) => infix(left, '\\cup', right)),
          ),
        ]
      : []),
    define(place, 'Init', junction(place, 'and', listInitialConditions(context))),
    ...actions,
    ...(canTerminate ? [define(place, 'Terminating', stuttering)] : []),
    ...(hasPc || processes.length > 0 ? [define(place, 'Next', junction(place, 'or', next))] : []),
    define(place, 'Spec', junction(place, 'and', [refer('Init'), always, ...listFairness(context, options)])),
    ...(canTerminate || !isEndless ? [define(place, 'Termination', { place, kind: 'eventually', body: allDone })] : []),
  ]
}

/** Returns true for a process or main body that consists of one `while (TRUE)`. */
function loopsForever({ kind, body: [first, ...rest] }: Routine): boolean {
  return kind !== 'procedure' && first?.kind === 'while' && first.isEndless && rest.length === 0
}

/** @throws UserError if a name of the translation `units` occurs twice in it, or is declared by one of the `others` */
export function requireUniqueNames(algorithm: Algorithm, units: readonly Unit[], others: readonly Unit[]): void {
  const places = new Map(others.flatMap(listNames).map(({ name, place }) => [name, place]))
  for (const { name, place } of units.flatMap(listNames)) {
    const other = places.get(name)
    places.set(name, place)
    if (other === undefined) continue
    // The names that every translation has are located at the name of the algorithm.
    const [first = place, second] = [place, other].filter((one) => one !== algorithm.place)
    throw algorithmError(first, `the name ${name} is also defined ${second ? `at ${placeText(second)}` : 'by the translation'}; rename it`)
  }
}

function listRoutines({ routines }: Algorithm, kind: Routine['kind']): Routine[] {
  return routines.filter((routine) => routine.kind === kind)
}

/** Returns true if several processes can run the routine, so that its actions and variables depend on `self`. */
function takesSelf(algorithm: Algorithm, { kind, identity }: Routine): boolean {
  return kind === 'procedure' ? listRoutines(algorithm, 'process').length > 0 : identity?.relation === '\\in'
}

function identifiersOf({ relation, value }: NameBinding): Expression {
  return relation === '\\in' ? value : { place: value.place, kind: 'set', elements: [value] }
}

function declareNames(kind: 'constants' | 'variables', names: readonly Named[]): Unit[] {
  return names.length === 0 ? [] : [{ kind, names: names.map((one) => ({ ...one, arity: 0 })) }]
}

function define(place: SourcePlace, name: string, body: Expression, hasSelf = false): Unit {
  const parameters = hasSelf ? [{ name: 'self', arity: 0 }] : []
  return { kind: 'operator', name, place, parameters, body, text: printExpression(body).replace(/\s+/g, ' ') }
}

/** Returns the action of a routine, or of one of its labels, as the process `self` runs it. */
function referToAction({ algorithm, nameOf }: Context, routine: Routine, action: Named, self: Expression = selfOf(routine)): Expression {
  return nameExpression(action.place, nameOf(action), ...(takesSelf(algorithm, routine) ? [self] : []))
}

/** Defines the action of each label, and their disjunction. Without `pc`, the only step gets the name of that disjunction. */
function defineActions(context: Context, routine: Routine): Unit[] {
  const { algorithm, nameOf, variables } = context
  const { kind, place } = routine
  const hasSelf = takesSelf(algorithm, routine)
  const steps = new StepTranslator(context, routine).translate()
  if (!variables.includes('pc'))
    return steps.map(([label, body]) => define(label.place, kind === 'main' ? 'Next' : nameOf(routine), body, hasSelf))
  const actions = steps.map(([label, body]) => define(label.place, nameOf(label), body, hasSelf))
  const references = steps.map(([label]) => referToAction(context, routine, label))
  return kind === 'main' ? actions : [...actions, define(place, nameOf(routine), junction(place, 'or', references), hasSelf)]
}

/** Returns the disjuncts of Next: single processes, procedures, process sets, and the steps of the main body. */
function listDisjuncts(context: Context): Expression[] {
  const { algorithm } = context
  const { place } = algorithm
  const refer = (routine: Routine): Expression => referToAction(context, routine, routine)
  const procedures = listRoutines(algorithm, 'procedure').map(refer)
  const [main] = listRoutines(algorithm, 'main')
  if (main) return [...procedures, ...listLabels(main.body).map((label) => referToAction(context, main, label))]
  const processes = listRoutines(algorithm, 'process')
  return [
    ...processes.filter((process) => !takesSelf(algorithm, process)).map(refer),
    ...(procedures.length > 0 ? [bind('exists', 'self', nameExpression(place, 'ProcSet'), junction(place, 'or', procedures))] : []),
    ...processes.flatMap((one) => (one.identity?.relation === '\\in' ? [bind('exists', 'self', one.identity.value, refer(one))] : [])),
  ]
}

function listInitialConditions(context: Context): Expression[] {
  const { algorithm, nameOf, variables } = context
  const { place } = algorithm
  const [self, procSet] = [nameExpression(place, 'self'), nameExpression(place, 'ProcSet')]
  const processes = listRoutines(algorithm, 'process')
  const startOf = ({ body: [first] }: Routine): Expression => text(place, nameOf(first?.label as StepLabel))
  const arms = processes.map((process) => {
    const { relation, value } = process.identity as NameBinding
    return [infix(self, relation, value), startOf(process)] as const
  })
  const start: Expression = arms.length > 1 ? { place, kind: 'case', arms, other: null } : startOf(algorithm.routines.at(-1) as Routine)
  const initializeControl = (name: string, value: Expression): Expression =>
    infix(nameExpression(place, name), '=', processes.length > 0 ? bind('function', 'self', procSet, value) : value)
  return [
    ...algorithm.variables.map((variable) => infix(nameExpression(variable.place, variable.name), variable.relation, variable.value)),
    ...algorithm.routines.flatMap((routine) => localsOf(routine).map((variable) => initializeLocal(context, routine, variable))),
    ...(listRoutines(algorithm, 'procedure').length > 0 ? [initializeControl('stack', tuple(place, []))] : []),
    ...(variables.includes('pc') ? [initializeControl('pc', start)] : []),
  ]
}

function initializeLocal(context: Context, routine: Routine, declaration: NameBinding): Expression {
  const { place, relation } = declaration
  const variable = nameExpression(place, context.nameOf(declaration))
  const valueFor = (self: Expression): Expression => translateExpression(context, declaration.value, routine, self)
  const value = valueFor(selfOf(routine))
  if (!takesSelf(context.algorithm, routine)) return infix(variable, relation, value)
  const ids = routine.identity?.value ?? nameExpression(place, 'ProcSet')
  if (relation === '=') return infix(variable, '=', bind('function', 'self', ids, value))
  if (!variesByProcess(routine, declaration)) {
    const any: Expression = { place, kind: 'choose', bound: { names: ['self'], set: ids }, body: junction(place, 'and', []) }
    return infix(variable, '\\in', { place, kind: 'functions', from: ids, to: valueFor(any) })
  }
  // The official translator gives every process the set of an arbitrary one, which loses initial states.
  const range = nameExpression(place, 'UNION', bind('map', 'self', ids, value))
  return junction(place, 'and', [
    infix(variable, '\\in', { place, kind: 'functions', from: ids, to: range }),
    bind('forall', 'self', ids, infix(subscript(variable, selfOf(routine)), '\\in', value)),
  ])
}

/** Returns true if the expression that initializes a variable can have different values in the processes of a set. */
function variesByProcess(routine: Routine, variable: NameBinding): boolean {
  const earlier = routine.variables.slice(0, routine.variables.indexOf(variable))
  const varies = (name: string): boolean =>
    name === 'self' || earlier.some((one) => one.name === name && (one.relation === '\\in' || variesByProcess(routine, one)))
  return contains(variable.value, (part) => part.kind === 'name' && varies(part.name))
}

/**
 * Returns the fairness conditions of the translation. A process is fair to its own steps, and separately to those of each procedure that it
 * calls.
 */
function listFairness(context: Context, options: TranslatorOptions): Expression[] {
  const { algorithm, nameOf } = context
  const [main] = listRoutines(algorithm, 'main')
  // In the official translator, -nof overrides --fair algorithm only if there are processes.
  if (options.fairness === 'nof' && !(main && algorithm.isFair)) return []
  const fair = (strength: FairnessStrength, action: Expression): Expression => {
    const { place } = action
    return { place, kind: 'fair', strength, action, variables: nameExpression(place, 'vars') }
  }
  const isNextFair =
    algorithm.isFair || options.fairness === 'wfNext' || (main !== undefined && (main.fairness ?? options.fairness) !== null)
  const conditions = listRoutines(algorithm, 'process').flatMap((process) => {
    const strength = process.fairness ?? (options.fairness === 'wf' ? 'weak' : options.fairness === 'sf' ? 'strong' : null)
    if (strength === null) return []
    const { place, identity } = process
    const self = selfOf(process)
    const parts = [process, ...listCallees(algorithm, listCalls(process))].flatMap((routine) => {
      const marked = (modifier: StepLabel['modifier']): StepLabel[] =>
        listLabels(routine.body).filter((label) => label.modifier === modifier)
      const unfair = marked('-').map((label) => text(place, nameOf(label)))
      const pc = subscript(nameExpression(place, 'pc'), self)
      const isFairHere =
        unfair.length === 1 ? infix(pc, '/=', unfair[0] as Expression) : infix(pc, '\\notin', { place, kind: 'set', elements: unfair })
      return [
        fair(
          strength,
          junction(place, 'and', [...(unfair.length > 0 ? [isFairHere] : []), referToAction(context, routine, routine, self)]),
        ),
        ...(strength === 'weak' ? marked('+') : []).map((label) => fair('strong', referToAction(context, routine, label, self))),
      ]
    })
    return identity?.relation === '\\in' ? [bind('forall', 'self', identity.value, junction(place, 'and', parts))] : parts
  })
  return [...(isNextFair ? [fair('weak', nameExpression(algorithm.place, 'Next'))] : []), ...conditions]
}
