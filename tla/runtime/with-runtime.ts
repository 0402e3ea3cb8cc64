/** Adapts the model of a specification to its `EvaluationMode`, and adds the checks that follow the search. */

import type { TraceStep } from '../../checker/index.ts'
import { cell, type Property } from '../../checker/index.ts'
import type { Action, ConstantDecls, Layout, ModelSpec } from '../../checker/internal.ts'
import {
  deadlockProperty,
  type FinalVerdict,
  type FinishedSearch,
  levelSlot,
  nodeSlot,
  propertyBuilder,
  type SearchConclusion,
  type SearchHooks,
  seedSlot,
} from '../../checker/internal.ts'
import { badModel, badOption, isUserError } from '../../core/errors.ts'
import type { Cells } from '../semantics/store.ts'
import type { Specification } from '../specification.ts'
import type { Subaction } from '../subactions.ts'
import type { TlcConfiguration } from '../syntax/configuration.ts'
import { placeText } from '../syntax/tokens.ts'
import { counterexampleValue, decidePossible, decidePostcondition } from './postconditions.ts'
import { initialNodeId, RecordedGraph } from './recorded-graph.ts'
import { Registers, type RuntimeContext } from './runtime.ts'
import { SequentialSearch } from './sequential-search.ts'

export type TlaModelSpec = ModelSpec<ConstantDecls, Record<never, never>, Layout>
type TlaConstants = Parameters<TlaModelSpec['state']>[0]

interface RuntimeInputs {
  readonly configuration: TlcConfiguration
  readonly at: (c: object) => Specification
  readonly subactionOf: (specification: Specification, step: TraceStep) => Subaction
}

/** The property that reports an Assert that fails in a step. */
const assertProperty = 'Assert'

const dependence = 'the specification uses TLCGet, TLCSet, Trace or _POSSIBLE, or writes files in steps'

/** Returns the property names of the postconditions and of the predicates under _POSSIBLE, each with the name of its definition. */
export function finalChecksOf({ invariants, properties, postconditions, possible }: TlcConfiguration): {
  readonly postconditions: ReadonlyMap<string, string>
  readonly possible: ReadonlyMap<string, string>
} {
  const label = (names: readonly string[], taken: readonly string[], suffix: string): ReadonlyMap<string, string> =>
    new Map(names.map((name) => [taken.includes(name) ? `${name}.${suffix}` : name, name]))
  return {
    postconditions: label(postconditions, [...invariants, ...properties], 'postcondition'),
    possible: label(possible, [...invariants, ...properties, ...postconditions], 'possible'),
  }
}

export function withRuntime(inputs: RuntimeInputs, model: TlaModelSpec): TlaModelSpec {
  const { configuration, at } = inputs
  const { initially, done, boundary, equivalence, symmetry } = model
  const checksOf = (c: TlaConstants): Record<string, Property> => {
    const { [assertProperty]: _, ...checks } = model.properties(propertyBuilder, c, () => false)
    return checks
  }
  const graphs = new WeakMap<Specification, RecordedGraph>()
  /** Returns the recorded graph for these constants, creating it on first use. Returns `null` unless the mode is `sequential`. */
  const graphAt = (c: TlaConstants): RecordedGraph | null => {
    const specification = at(c)
    if (specification.runtime.mode !== 'sequential') return null
    const known = graphs.get(specification)
    if (known !== undefined) return known
    const search = new SequentialSearch(specification, { configuration, properties: checksOf(c), usesSymmetry: false })
    const graph = new RecordedGraph(search, Object.keys(specification.storage.slots))
    graphs.set(specification, graph)
    specification.runtime.recall = (s) => graph.contextOf(s)
    return graph
  }
  return {
    ...model,
    state: (c, bug) => ({
      ...model.state(c, bug),
      ...(graphAt(c) !== null && { [nodeSlot]: cell<number>(initialNodeId) }),
      ...(at(c).runtime.mode === 'simulated' && { [levelSlot]: cell<number>(1), [seedSlot]: cell<number>(0) }),
    }),
    initially: (s, c) => (initially?.(s, c) ?? true) && (graphAt(c)?.isInitial(s as Cells) ?? true),
    actions: (on, c, bug) => {
      const [actions, graph] = [model.actions(on, c, bug), graphAt(c)]
      if (at(c).runtime.mode === 'simulated')
        return Object.fromEntries(Object.entries(actions).map(([name, action]) => [name, countLevels(action)]))
      if (graph === null) return actions
      return Object.fromEntries(
        Object.entries(actions).map(([name, action]) => [name, graph.replayAction(action, at(c).actions.get(name) ?? [])]),
      )
    },
    properties: (on, c, bug) => {
      const [properties, graph] = [model.properties(on, c, bug), graphAt(c)]
      if (graph === null) return properties
      const replay = (name: string, property: Property): Property =>
        name === assertProperty ? on.always(property.sentence, (s) => graph.checkAsserts(s as Cells)) : graph.replayProperty(name, property)
      return Object.fromEntries(Object.entries(properties).map(([name, property]) => [name, replay(name, property)]))
    },
    ...(done && {
      done: (s, c) => {
        const graph = graphAt(c)
        return graph === null ? done(s, c) : !graph.isDeadlocked(s as Cells)
      },
    }),
    ...(boundary && { boundary: (s, c) => graphAt(c)?.isInside(s as Cells) ?? boundary(s, c) }),
    ...(equivalence && {
      equivalence: (c) => {
        const [view, graph] = [equivalence(c), graphAt(c)]
        return graph === null ? view : graph.replayView(view.name)
      },
    }),
    ...(symmetry && {
      symmetry: (c, bug) => {
        if (graphAt(c) === null) return symmetry(c, bug)
        throw badModel(
          'symmetry cannot be used, because the behaviour or a property depends on TLCGet, Trace or written files; check without symmetry',
        )
      },
    }),
    searchHooks: (c) => ({
      ...createHooks(inputs, at(c), (finished) => {
        const properties = Object.fromEntries(Object.entries(checksOf(c)).filter(([name]) => finished.properties.includes(name)))
        return graphAt(c)?.search ?? new SequentialSearch(at(c), { configuration, properties, usesSymmetry: finished.usedSymmetry })
      }),
      isUnexpanded: (s) => graphAt(c)?.isUnexpanded(s as Cells) ?? false,
    }),
  }
}

function countLevels(action: Action): Action {
  const then = (state: unknown, ...args: readonly unknown[]): void => {
    const s = state as Cells
    action.then(s, ...args)
    s[levelSlot] = (s[levelSlot] as number) + 1
  }
  return { ...action, then }
}

function explainRandomStep({ randomStep: call }: Specification): string | null {
  if (call === null) return null
  return `${placeText(call.place)}: ${call.name} in a step always gives the same sample, so other draws were not explored; use \\E over the whole set, or --strategy simulate`
}

function createHooks(
  { configuration, subactionOf }: RuntimeInputs,
  specification: Specification,
  searchFor: (finished: FinishedSearch) => SequentialSearch,
): SearchHooks {
  const { runtime } = specification
  const { postconditions, possible } = finalChecksOf(configuration)
  const undrawn = explainRandomStep(specification)

  /** Runs a search to the point at which TLC evaluates the postconditions. Returns true if it explored every state. */
  function* finishSearch(search: SequentialSearch, { counterexample, properties }: FinishedSearch): Generator<void, boolean, void> {
    const isStopped = (): boolean =>
      counterexample !== null && (search.hasFailed || (search.hasDeadlock && properties.includes(deadlockProperty)))
    try {
      while (!isStopped() && search.advance()) yield
    } catch (error) {
      // The engine found the violation first, and this error must not hide it.
      if (counterexample === null || !isUserError(error)) throw error
      return false
    }
    return !isStopped() && !search.isCutShort
  }

  function* conclude(finished: FinishedSearch): Generator<void, SearchConclusion, void> {
    const { counterexample, distinct, generated, levels } = finished
    const isUnneeded = runtime.mode === 'cached' || (counterexample !== null && postconditions.size + possible.size === 0)
    const search = isUnneeded ? null : searchFor(finished)
    const isComplete = search !== null && (yield* finishSearch(search, finished))
    const counts = { distinct, generated, initial: levels[0] ?? 0, diameter: levels.length, duration: Math.floor(finished.seconds) }
    const context: RuntimeContext = {
      registers: search?.copyRegisters() ?? new Registers(runtime.initialRegisters),
      statistics: () => search?.statistics ?? { ...counts, ...(counterexample === null && { queue: 0 }) },
      counterexample: () =>
        counterexampleValue(specification, counterexample, configuration.alias, (step) => subactionOf(specification, step)),
    }
    const verdicts = new Map<string, FinalVerdict>()
    for (const [label, name] of possible) if (search !== null) verdicts.set(label, decidePossible(specification, name, search, isComplete))
    for (const [label, name] of postconditions)
      if (finished.properties.includes(label))
        verdicts.set(label, decidePostcondition(specification, name, context, counterexample !== null))
    // A postcondition describes the search as it ended, so an exit does not weaken it. Other draws could have given another search.
    for (const label of postconditions.keys())
      if (undrawn !== null && verdicts.get(label)?.verdict === 'holds') verdicts.set(label, { verdict: 'inconclusive', message: undrawn })
    return { verdicts, stopped: search?.isCutShort ? 'TLCSet("exit", TRUE) stopped the search' : undrawn }
  }

  return {
    properties: [...postconditions.keys(), ...possible.keys()],
    allowsWalks: runtime.mode === 'cached' && !runtime.assumesBfs && postconditions.size + possible.size === 0,
    omission: undrawn,
    conclude,
    requireSupported: ({ strategy, hasCheckpoints }) => {
      if (hasCheckpoints && runtime.mode !== 'cached')
        throw badOption(`--disk and --resume cannot be used, because ${dependence}; check without --disk`)
      const needsBfs =
        (runtime.mode === 'sequential' && 'the behaviour or a property depends on TLCGet, Trace or written files') ||
        (runtime.assumesBfs && 'the specification reads TLCGet("config"), which describes a breadth-first search') ||
        (strategy === 'dfs' && postconditions.size > 0 && 'a POSTCONDITION sees the statistics of a breadth-first search')
      if (strategy !== 'bfs' && needsBfs) throw badOption(`the strategy ${strategy} cannot be used, because ${needsBfs}; use bfs`)
    },
  }
}
