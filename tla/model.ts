/** Adapts a TLA+ specification and its TLC configuration to the `Model` interface. */

import type { TraceStep } from '../checker/index.ts'
import { defineModel, type Json, type Model, type Property } from '../checker/index.ts'
import type {
  Action,
  Layout,
  LivenessProperty,
  PropertyBuilder,
  SelectedValue,
  StateProperty,
  StepProperty,
  Symmetry,
  TlcFormat,
} from '../checker/internal.ts'
import { assumptionsProperty } from '../checker/internal.ts'
import { mergeCaveats } from '../core/caveats.ts'
import { memoize } from '../core/collections.ts'
import { UserError } from '../core/errors.ts'
import { getOrMake } from '../core/get-or-make.ts'
import { sameJson } from '../core/json.ts'
import { Diagnostics } from './diagnostics.ts'
import { createDirectEvaluator } from './direct.ts'
import { compileFairSteps, fairnessOf, noFairness } from './fairness.ts'
import { resolveProgram, type SpecificationSource } from './resolve/program.ts'
import { needsWalkState } from './runtime/evaluation-mode.ts'
import { positionsOf } from './runtime/postconditions.ts'
import { finalChecksOf, type TlaModelSpec, withRuntime } from './runtime/with-runtime.ts'
import { refuseOverflow } from './semantics/code.ts'
import type { TemporalClaim } from './semantics/formulas.ts'
import type { Cells } from './semantics/store.ts'
import { Specification, type TlaSettings } from './specification.ts'
import type { Subaction } from './subactions.ts'
import { type ConfiguredValue, parseConstant, type TlcConfiguration } from './syntax/configuration.ts'
import { parseLiteral, parsePath } from './syntax/literals.ts'
import type { SourcePlace } from './syntax/tree.ts'
import { itfOf } from './values/itf.ts'
import { parseValueText, releaseStoredValues } from './values/stored.ts'
import { tlcOf } from './values/tlc.ts'
import { TlaEvaluationError, textOf } from './values/value.ts'

type ConstantOverride = number | boolean | string

interface ModelSettings extends TlaSettings {
  /** The PlusCal locations of actions. Complete once the specification has been compiled. */
  readonly actionPlaces?: ReadonlyMap<string, SourcePlace>
}

const undetectedLoops =
  'The walks cannot find a liveness violation that loops, because the specification draws random values or reads its level, so no state repeats.'

/** Builds the model of a parsed module. The specification is compiled lazily, once per assignment of constants. */
export function modelOf(source: SpecificationSource, configuration: TlcConfiguration, settings: ModelSettings = {}): Model {
  const { module, file } = source
  rejectUnsupported(configuration, file)
  const specifications = new Map<string, Specification>()
  const isLive = (specification: Specification): boolean =>
    configuration.properties.some((name) => specification.claims(name).some(({ kind }) => !['begins', 'always', 'steps'].includes(kind)))
  // Fairness is compiled only if a liveness property needs it.
  const fairnessAt = memoize((specification: Specification) => (isLive(specification) ? fairnessOf(specification) : noFairness))
  const processesAt = memoize((specification: Specification) => new Processes(specification))
  const at = memoize((c: object): Specification => {
    const key = JSON.stringify(c)
    const configured = (): TlcConfiguration => withConstants(configuration, c as Readonly<Record<string, ConstantOverride>>)
    return getOrMake(specifications, key, () => refuseOverflow(module.place, () => new Specification(source, configured(), settings)))
  })
  const boundaryAt = memoize((specification: Specification) => specification.boundary)
  let alphabetical: Model | undefined
  let simulated: Model | null | undefined
  const model: TlaModelSpec = {
    name: module.name,
    about: aboutOf(configuration, file),
    constants: Object.fromEntries(
      configuration.constants.flatMap(({ name, value }) => (isOverridable(value) ? [[name, constantDeclaration(value)]] : [])),
    ),
    state: (c) => at(c).storage.slots as Layout,
    itf: (s, c) => Object.fromEntries([...at(c).variables(s as Cells)].map(([name, value]) => [name, itfOf(value)])),
    tlc: (c) => ({
      variables: (s) => Object.fromEntries([...at(c).variables(s as Cells)].map(([name, value]) => [name, tlcOf(value)])),
      action: ({ action, args }) => describeAction(findSubaction(at(c).actions.get(action) as readonly Subaction[], args[0]).written),
      sourceOf: (action) => {
        const place = settings.actionPlaces?.get(action)
        return place === undefined ? null : `${place.module}:${place.line}`
      },
      alias: configuration.alias === null ? null : aliasAt(at(c), configuration.alias),
      joined: (states) => at(c).storage.joined(states as readonly Cells[]),
      inputs: {
        constants: () => constantsInItf(withConstants(configuration, c as Readonly<Record<string, ConstantOverride>>)),
        args: (before, { action, args }) => argumentsInItf(at(c).actions.get(action) as readonly Subaction[], before as Cells, args),
        listStaticArgs: (action, step) => {
          const all = at(c).actions.get(action) as readonly Subaction[]
          const subactions = step === undefined ? all : [splitArguments(all, step.args).subaction]
          return subactions.flatMap(({ alternatives }) => alternatives.map(({ inputs }) => inputs.map(itfOfText)))
        },
      },
      notation: {
        normalize: (text) => {
          const value = parseLiteral(text)
          return value === null ? null : textOf(value)
        },
        select: (path) => selectValue(at(c), path),
        variables: at(c).storage.layouts.map(({ name }) => name),
      },
    }),
    initially: (s, c) => at(c).storage.initialStatesAreProduct || at(c).isInitial(s as Cells),
    direct: (c) => {
      const specification = at(c)
      // In these modes, the model's functions use slots that are not variables.
      if (specification.runtime.mode === 'sequential' || specification.runtime.mode === 'simulated') return null
      const findersByName = new Map([...specification.actions].map(([name, subactions]) => [name, subactionFinder(subactions)]))
      return (values) =>
        createDirectEvaluator(values, {
          specification,
          findSubaction: (name, each) => findersByName.get(name)?.(each) ?? null,
          boundary: configuration.constraints.length > 0 ? boundaryAt(specification) : null,
        })
    },
    actions: (on, c) => {
      const specification = at(c)
      const { unitOf } = fairnessAt(specification)
      const processes = processesAt(specification)
      return Object.fromEntries(
        [...specification.actions].map(([name, subactions]) => [
          name,
          { ...actionOf(on, subactions, processes), unit: (each: unknown) => unitOf(subactions, each) },
        ]),
      )
    },
    caveats: (c) =>
      mergeCaveats([
        settings.listFileCaveats?.() ?? {},
        at(c).diagnostics.caveats,
        { untested: settings.isSimulated && isLive(at(c)) ? [undetectedLoops] : [] },
      ]),
    releaseValues: (c) => {
      at(c).labels.clear()
      releaseStoredValues()
    },
    roles: (c) => processesAt(at(c)).roles,
    fair: (c) => fairnessAt(at(c)).steps,
    premises: (c) => Object.fromEntries(at(c).premises.map((claim, i) => [`premise ${i + 1}`, at(c).temporalFormula(claim)])),
    properties: (on, c) => propertiesOf(on as PropertyBuilder<Layout>, at(c), configuration),
    ...(configuration.checkDeadlock &&
      (configuration.specification !== null || configuration.next !== null) && {
        done: (s, c) => configuration.actionConstraints.length > 0 && at(c).hasSuccessor(s as Cells),
      }),
    ...(configuration.constraints.length > 0 && {
      boundary: (s, c) => boundaryAt(at(c))(s as Cells),
      ignoreOutside: `the state space is constrained by ${configuration.constraints.join(' and ')}, as in TLC`,
    }),
    ...(configuration.symmetry !== null && {
      symmetry: (c) => at(c).describeSymmetry?.((value) => processesAt(at(c)).numberOf(textOf(value))) as Symmetry,
      symmetryByDefault: true,
    }),
    ...(configuration.view !== null && {
      equivalence: (c) => ({ name: `VIEW ${configuration.view}`, parts: at(c).view(configuration.view as string) }),
    }),
    ...(!settings.isAlphabetical && {
      alphabetical: () => {
        alphabetical ??= modelOf(source, configuration, { ...settings, isAlphabetical: true })
        return alphabetical
      },
    }),
    ...(!settings.isSimulated && {
      simulated: () => {
        if (simulated !== undefined) return simulated
        const isNeeded = needsWalkState(resolveProgram(source, configuration, new Diagnostics(settings.strict ?? false)), configuration)
        simulated = isNeeded ? modelOf(source, configuration, { ...settings, isSimulated: true }) : null
        return simulated
      },
    }),
    omits: {
      ...(configuration.view !== null && { [`VIEW ${configuration.view}`]: 'only one state is explored for each value of the view' }),
    },
  }
  const subactionOf = ({ actions }: Specification, { action, args }: TraceStep): Subaction =>
    findSubaction(actions.get(action) as readonly Subaction[], args[0])
  return defineModel(withRuntime({ configuration, at, subactionOf }, model))
}

function aliasAt(specification: Specification, name: string): TlcFormat['alias'] {
  let of: ReturnType<Specification['alias']>
  return {
    name,
    // Compile lazily, so that an unsupported ALIAS does not prevent checking.
    of: (now, next, earlier) => {
      of ??= specification.alias(name)
      const position = earlier && positionsOf([...earlier(), now] as Cells[]).at(-1)
      const evaluate = (): string => textOf(of(now as Cells, next as Cells))
      return position === undefined ? evaluate() : specification.runtime.within({ position }, evaluate)
    },
  }
}

/** Returns the model's description, which mentions any action constraints. */
function aboutOf({ actionConstraints }: TlcConfiguration, file: string): string {
  const without = actionConstraints.length > 0 ? `, without the steps excluded by ${actionConstraints.join(' and ')}` : ''
  return `The TLA+ specification ${file}${without}`
}

function rejectUnsupported({ postconditions, possible, invariants, properties }: TlcConfiguration, file: string): void {
  // Results are objects keyed by property name, and `__proto__` is not usable as a key.
  if ([...invariants, ...properties, ...postconditions, ...possible].includes('__proto__'))
    throw new UserError('bad-file', `${file}: a property cannot be named __proto__; rename it`)
}

/** Returns whether a check can override a configured constant. Module-scoped constants cannot be overridden from outside. */
function isOverridable(value: ConfiguredValue): value is Extract<ConfiguredValue, { kind: 'value' }> {
  return value.kind === 'value' && value.module === null
}

function constantDeclaration({ value }: Extract<ConfiguredValue, { kind: 'value' }>): number | boolean | { readonly default: string } {
  if (typeof value === 'boolean' || (typeof value === 'number' && value >= 0)) return value
  return { default: textOf(value) }
}

function withConstants(configuration: TlcConfiguration, c: Readonly<Record<string, ConstantOverride>>): TlcConfiguration {
  return {
    ...configuration,
    constants: configuration.constants.map((constant) => {
      if (!isOverridable(constant.value)) return constant
      const given = c[constant.name] as ConstantOverride
      return {
        ...constant,
        value: {
          ...constant.value,
          value: typeof given === 'string' ? parseConstant(given, `constant ${constant.name}`) : given,
        },
      }
    }),
  }
}

/** Returns the values that a configuration assigns to constants, in ITF. */
function constantsInItf({ constants }: TlcConfiguration): Readonly<Record<string, unknown>> {
  return Object.fromEntries(constants.flatMap(({ name, value }) => (isOverridable(value) ? [[name, itfOf(value.value)]] : [])))
}

/** Splits the arguments of a step into its subaction and its outcome. The subaction's key comes first, and `actionOf` may omit either. */
function splitArguments(
  subactions: readonly Subaction[],
  args: readonly Json[],
): { readonly subaction: Subaction; readonly outcome: readonly string[] } {
  const hasKey = subactions.length > 1 || subactions[0]?.args.length !== 0
  const hasOutcome = args.length > Number(hasKey)
  const [key = []] = hasOutcome ? args.slice(0, -1) : args
  const subaction = subactions.find((one) => sameJson(subactionKey(one), key)) as Subaction
  return { subaction, outcome: hasOutcome ? (args.at(-1) as readonly string[]) : [] }
}

function argumentsInItf(subactions: readonly Subaction[], before: Cells, args: readonly Json[]): readonly unknown[] {
  const { subaction, outcome } = splitArguments(subactions, args)
  return subaction.inputsOf(before, outcome).map(itfOfText)
}

function itfOfText(text: string): unknown {
  return itfOf(parseValueText(text))
}

function selectValue({ storage }: Specification, text: string): SelectedValue | null {
  const parsed = parsePath(text)
  const variable = storage.layouts.findIndex(({ name }) => name === parsed?.variable)
  if (parsed === null || variable < 0) return null
  let part = storage.partsOf(variable)
  for (const argument of parsed.path) {
    const inner = part.domain && part.parts[part.domain.indexOf(argument)]
    if (!inner) break
    part = inner
  }
  const read: SelectedValue['read'] = (s) => {
    try {
      const value = storage.of(s as Cells).at(variable, parsed.path)
      return { itf: itfOf(value), text: textOf(value) }
    } catch (error) {
      if (error instanceof TlaEvaluationError) return null
      throw error
    }
  }
  return { slots: part.slots, read }
}

/** Describes an action in the JSON format of TLC's traces. */
function describeAction({ name, body, parameters }: Subaction['written']): Json {
  const { place, end = place } = body
  const location = {
    beginLine: place.line,
    beginColumn: place.column,
    endLine: end.line,
    endColumn: end.column,
    module: place.module.replace(/\.tla$/i, ''),
  }
  if (parameters.length === 0) return { name, location }
  const context = Object.fromEntries(parameters.map(([parameter, value]) => [parameter, tlcOf(value)]))
  return { name, location, context, parameters: Object.keys(context) }
}

/** Returns a subaction's value in the model's `each` list: its sole argument, or else the list of arguments. */
const subactionKey = ({ args }: Subaction): string | readonly string[] => (args.length === 1 ? (args[0] as string) : args)

function findSubaction(subactions: readonly Subaction[], each: unknown): Subaction {
  return (subactions.find((way) => way.args.length > 0 && JSON.stringify(subactionKey(way)) === JSON.stringify(each)) ??
    subactions[0]) as Subaction
}

/** Numbers the processes of a specification. The first argument of each subaction is treated as its process. */
class Processes {
  /** The process names, which label the lanes of diagrams. */
  readonly roles: Readonly<Record<string, null>>
  readonly #numbers: Map<string, number>

  constructor({ actions }: Specification) {
    this.roles = Object.fromEntries([...actions.values()].flat().flatMap(({ args }) => args.slice(0, 1).map((name) => [name, null])))
    // Use the object's key order, as lanes do. It differs from insertion order for integer keys.
    this.#numbers = new Map(Object.keys(this.roles).map((name, number) => [name, number]))
  }

  /** Returns a process's number. Assigns a new one to a symmetric model value that has no actions. */
  numberOf(name: string): number {
    const number = this.#numbers.get(name) ?? this.#numbers.size
    this.#numbers.set(name, number)
    return number
  }
}

/** Returns a function from an element of the action's `each` to its subaction. */
function subactionFinder(subactions: readonly Subaction[]): (each: unknown) => Subaction {
  if (subactions.length === 1) return () => subactions[0] as Subaction
  const keyOf = (each: unknown): string => (typeof each === 'string' ? each : (each as readonly string[]).join('\n'))
  const byKey = new Map(subactions.map((subaction) => [keyOf(subactionKey(subaction)), subaction]))
  return (each) => byKey.get(keyOf(each)) as Subaction
}

function actionOf(on: { action(spec: object): Action }, subactions: readonly Subaction[], processes: Processes): Action {
  const texts = subactions.map(subactionKey)
  const [only] = subactions
  const isPlain = subactions.length === 1 && only?.args.length === 0
  const subactionFor = subactionFinder(subactions)
  const each = isPlain ? {} : { each: texts }
  const process = (one: unknown): number | null => (isPlain ? null : processes.numberOf(Array.isArray(one) ? one[0] : one))
  const made = subactions.some(({ isChoice }) => isChoice)
    ? on.action({
        ...each,
        over: (s: Cells, ...args: readonly unknown[]) => subactionFor(args[0]).outcomes(s),
        then: (s: Cells, ...args: readonly unknown[]) => subactionFor(args[0]).take(s, args.at(-1) as readonly string[]),
      })
    : on.action({
        ...each,
        when: (s: Cells, one: unknown) => subactionFor(one).outcomes(s).length > 0,
        then: (s: Cells, one: unknown) => subactionFor(one).takeAny(s),
      })
  return { ...made, process }
}

function propertiesOf(
  on: PropertyBuilder<Layout>,
  specification: Specification,
  configuration: TlcConfiguration,
): Record<string, Property> {
  const { invariants, properties } = configuration
  const all: Record<string, Property> = {}
  for (const name of invariants) all[name] = includeOutsideStates(on.always(specification.sentence(name), specification.invariant(name)))
  for (const name of properties) {
    const claims = specification.claims(name)
    // The property quantifies over an empty set, so it holds vacuously.
    if (claims.length === 0) all[name] = on.always(specification.sentence(name), () => true)
    for (const [i, claim] of claims.entries()) {
      const count = Object.keys(all).filter((known) => known === name || known.startsWith(`${name}.`)).length
      const property = propertyOf(on, specification, name, claim)
      const elements = claim.of === undefined ? '' : `, for ${claim.of.join(', ')}`
      const sentence = claims.length === 1 ? property.sentence : `part ${i + 1} of ${claims.length}${elements}: ${property.sentence}`
      all[count === 0 ? name : `${name}.${count + 1}`] = { ...property, sentence, partOf: name }
    }
  }
  // The search hooks replace the verdicts of these.
  const { postconditions, possible } = finalChecksOf(configuration)
  for (const [label, name] of possible) all[label] = on.always(`possible: ${specification.sentence(name)}`, () => true)
  for (const [label, name] of postconditions) all[label] = on.always(`after the search: ${specification.sentence(name)}`, () => true)
  if (Object.keys(all).length === 0) {
    const { name, sentence, emptySentence } = assumptionsProperty
    all[name] = on.always(specification.hasAssumptions ? sentence : emptySentence, () => true)
  }
  const { asserts } = specification
  if (asserts !== null) all['Assert'] = on.always('no Assert fails in a step', asserts)
  return all
}

/** Makes a property apply to states outside the CONSTRAINT too, since TLC checks a state before it discards it. */
function includeOutsideStates(property: Property): Property {
  return { ...(property as StateProperty), isOfExits: true }
}

/** Compiles `P => F` for a state predicate P, which restricts F to behaviours whose initial state satisfies P. */
function conditionalProperty(
  on: PropertyBuilder<Layout>,
  specification: Specification,
  name: string,
  { condition, then }: Extract<TemporalClaim, { kind: 'from' }>,
): Property {
  const begins = specification.holdsInitially(condition)
  if (begins === 'all') return propertyOf(on, specification, name, then)
  if (begins === 'none') return on.always(`${name}: no initial state satisfies its condition`, () => true)
  const from = specification.holds(condition)
  if (then.kind === 'begins') {
    const isSo = specification.holds(then)
    return includeOutsideStates(on.always(name, (s) => !specification.isInitial(s as Cells) || !from(s as Cells) || isSo(s as Cells)))
  }
  if (then.kind === 'always') return on.remains(specification.sentence(name), from, specification.holds(then))
  if (then.kind === 'eventually')
    return { ...(on.eventually(specification.sentence(name), specification.holds(then)) as LivenessProperty), from }
  return {
    kind: 'temporal',
    sentence: specification.sentence(name),
    formula: specification.temporalFormula({ kind: 'from', condition, then }),
  }
}

function propertyOf(on: PropertyBuilder<Layout>, specification: Specification, name: string, claim: TemporalClaim): Property {
  const sentence = specification.sentence(name)
  switch (claim.kind) {
    case 'begins':
      return includeOutsideStates(on.always(sentence, specification.holdsAtFirst(claim)))
    case 'always':
      return includeOutsideStates(on.always(sentence, specification.holds(claim)))
    case 'steps':
      return { ...(on.step(sentence, specification.holdsOfSteps(claim) as never) as StepProperty), isOfExits: true }
    case 'leadsTo':
      return on.leadsTo(sentence, specification.holds(claim.from), specification.holds(claim.to))
    case 'from':
      return conditionalProperty(on, specification, name, claim)
    case 'alwaysEventually':
      return on.alwaysEventually(
        sentence,
        specification.holds(claim),
        claim.steps === null ? undefined : (specification.holdsOfSteps(claim.steps) as never),
      )
    case 'takes':
      return on.alwaysEventually(sentence, () => false, specification.holdsOfSteps(claim) as never)
    case 'fair': {
      const { takes, enabled } = compileFairSteps(specification, claim)
      const isDisabled = (s: unknown): boolean => !enabled(s as Cells)
      return claim.strength === 'weak'
        ? on.alwaysEventually(sentence, isDisabled, takes as never)
        : on.stabilizes(sentence, isDisabled, takes as never)
    }
    case 'last':
    case 'temporal':
      return { kind: 'temporal', sentence, formula: specification.temporalFormula(claim) }
    default:
      return on[claim.kind](sentence, specification.holds(claim))
  }
}
