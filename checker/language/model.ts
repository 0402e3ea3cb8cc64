/**
 * What a model is: a protocol as a pure state machine. Named state slots, guarded actions, properties, constants, and
 * known bugs, each a switch that plants a published mistake which the checker must find.
 */
import type { Json } from '../../core/json.ts'
import type { ActionBuilder, ActionRecord } from './actions.ts'
import type { ConstantDecls, Constants } from './constants.ts'
import type { FairSteps } from './fairness.ts'
import type { PropertyBuilder, PropertyRecord } from './properties.ts'
import type { Call, Roles, StepTaken } from './roles.ts'
import type { Layout, StateObject, StateView } from './state.ts'
import type { Symmetry, SymmetrySpec } from './symmetry.ts'

/** A published mistake. A plain string is its gloss. */
export interface Bug {
  readonly about: string
  readonly source?: string
  /** The property that must fail. */
  readonly violates?: string
  /** The smallest constants that show it; used when the bug is asked for and these constants are not. */
  readonly constants?: Readonly<Record<string, number | boolean | string>>
}

/** A checked instance of a model with its expected result; one catalogue test runs them all. */
export interface Instance {
  readonly constants?: Readonly<Record<string, number | boolean | string>>
  readonly bugs?: readonly string[]
  /** `holds`, or the name of the property that is violated. */
  readonly expect: string
  readonly distinct?: number
  readonly generated?: number
  /** Levels of the breadth-first search, the initial states being level 1; for a violation, the level it is found in. */
  readonly depth?: number
  readonly source?: string
  /** Whether only the full catalogue checks it, which takes its time. */
  readonly isSlow?: boolean
}

/** Constants and known bugs of a model that go together. */
export interface Variant {
  readonly constants?: Readonly<Record<string, number | boolean | string>>
  readonly bugs?: readonly string[]
}

/** Verdicts of a model side by side: one check per row and column, such as isolation levels and anomalies. */
export interface Table {
  /** What it shows, in a sentence. */
  readonly about: string
  readonly source?: string
  /** What each row checks, by its heading. */
  readonly rows: Readonly<Record<string, Variant>>
  readonly columns: Readonly<Record<string, Column>>
  /** By row, the word in each column; `null` where the column does not apply, which is then not checked. */
  readonly expect: Readonly<Record<string, readonly (string | null)[]>>
  /** Whether only the full catalogue judges it, which takes its time. */
  readonly isSlow?: boolean
}

export interface Column {
  /** The property that each cell is about. */
  readonly property: string
  /** A cell is checked with each of these, on top of its row; with the row alone by default. */
  readonly variants?: readonly Variant[]
  /** What a cell says where the property holds in all variants, is violated in all, or differs; `holds`, `violated` and `differs` by default. */
  readonly words?: { readonly holds: string; readonly violated: string; readonly differs?: string }
  /** Shown after the property's sentence if the cells claim less than that sentence, for example `with one writer`. */
  readonly scope?: string
}

/** Tells whether a known bug is switched on. */
export type BugSwitch<B> = (name: keyof B & string) => boolean

/** What TLC writes of a TLA+ specification: the variables of a state, and where a step is written. */
export interface TlcWords {
  readonly variables: (s: StateObject) => Readonly<Record<string, Json>>
  readonly action: (step: StepTaken) => Json
  /** What traces show of each state besides, given the next one. */
  readonly alias: { readonly name: string; readonly of: (now: StateObject, next: StateObject) => string } | null
  /** The slots that a path with these states is to show as one. */
  readonly joined?: (states: readonly StateObject[]) => readonly JoinedSlots[]
}

/** The slots of a function, with its name and its value in each state of a path. */
export interface JoinedSlots {
  readonly name: string
  readonly slots: readonly string[]
  readonly values: readonly Json[]
}

/** What tells states apart: those for which every part has the same value, as `Object.is` compares them, count as one. */
export interface Likeness {
  /** As results name it. */
  readonly name: string
  /** Functions of the state, or names of slots. */
  readonly parts: readonly (string | ((s: StateObject) => unknown))[]
}

export interface RefinedModel<C extends ConstantDecls, L extends Layout> {
  readonly model: Model
  /** What a state is to that model: the values of its slots, by their names. */
  readonly view: (s: StateView<L>, c: Constants<C>) => Readonly<Record<string, unknown>>
  /** The constants of that model, where they are not its defaults. */
  readonly constants?: (c: Constants<C>) => Readonly<Record<string, number | boolean | string>>
}

export interface ModelSpec<C extends ConstantDecls, B extends Readonly<Record<string, string | Bug>>, L extends Layout> {
  readonly name: string
  /** What it models, in a sentence. */
  readonly about: string
  /** The paper or specification that it follows. */
  readonly source?: string
  readonly constants?: C
  readonly bugs?: B
  readonly state: (c: Constants<C>, bug: BugSwitch<B>) => L
  /** Restricts the initial states (every combination of the slots' alternatives) to those it accepts. */
  readonly initially?: (s: StateView<L>, c: Constants<C>) => boolean
  readonly actions: (on: ActionBuilder<L>, c: Constants<C>, bug: BugSwitch<B>) => ActionRecord
  readonly properties: (on: PropertyBuilder<L>, c: Constants<C>, bug: BugSwitch<B>) => PropertyRecord
  /** The model that this one implements. Adds the property `refines`, which the first step violates that has no counterpart there. */
  readonly refines?: RefinedModel<C, L>
  /** Fairness that is about steps instead of actions, by name. */
  readonly fair?: (c: Constants<C>, bug: BugSwitch<B>) => Readonly<Record<string, FairSteps<L>>>
  /** Where the system may legitimately stop. With it, any other state without a successor is a deadlock, and a violation. */
  readonly done?: (s: StateView<L>, c: Constants<C>) => boolean
  /** Successors outside are neither stored nor explored; the result counts them. */
  readonly boundary?: (s: StateView<L>, c: Constants<C>) => boolean
  /**
   * Why executions that leave the boundary do not matter, in a sentence, which the result repeats. By default, a liveness property that such an
   * execution could violate is inconclusive, and so is a `sometimes` that it could satisfy.
   */
  readonly ignoreOutside?: string
  /** Which processes may be exchanged for one another, and where the state holds their numbers. Only checks that ask for it make use of it. */
  readonly symmetry?: (c: Constants<C>, bug: BugSwitch<B>) => SymmetrySpec<L> | Symmetry
  /** Whether checks make use of `symmetry` wherever they can, unless they are told not to. */
  readonly isReduced?: boolean
  /** By what states are alike: a breadth-first search explores the first that it finds of these. Nothing shows that the others would behave like it. */
  readonly alikeBy?: (c: Constants<C>) => Likeness
  /**
   * Who takes part, for pictures alone: how many play each role, from left to right; null for one without a number. The number of an action or of a network's node counts
   * through all of them, unless the action says of which role it is. Without roles, lanes are numbers.
   */
  readonly roles?: (c: Constants<C>, bug: BugSwitch<B>) => Roles
  /** For pictures alone: what passes between them in a step without a mailbox that holds it, such as requests that are answered at once. */
  readonly calls?: (before: StateView<L>, after: StateView<L>, step: StepTaken, c: Constants<C>) => readonly Call[]
  /** For traces as ITF alone: the variables of a state in that format, where they are others than the slots. */
  readonly itf?: (s: StateView<L>, c: Constants<C>) => Readonly<Record<string, unknown>>
  /** For traces as TLC reads them alone. */
  readonly tlc?: (c: Constants<C>) => TlcWords
  readonly instances?: readonly Instance[]
  /** What is modelled, a sentence each, for the page of the model. */
  readonly covers?: readonly string[]
  /** What is left out, and why that takes nothing away that the properties could tell. */
  readonly omits?: Readonly<Record<string, string>>
  /** Verdicts side by side, by name. Without `expect`, they are shown, and compared with nothing. */
  readonly tables?: Readonly<Record<string, Omit<Table, 'expect'> & Partial<Pick<Table, 'expect'>>>>
}

/** A model with its types erased: what the engine, the command line and catalogues work with. Made by `defineModel` only. */
export interface Model {
  readonly '~counterpoint': 'model'
  readonly name: string
  readonly about: string
  readonly source: string
  readonly constants: ConstantDecls
  readonly bugs: Readonly<Record<string, Bug>>
  readonly instances: readonly Instance[]
  readonly covers: readonly string[]
  readonly omits: Readonly<Record<string, string>>
  readonly tables: Readonly<Record<string, Table>>
  readonly spec: ErasedSpec
}

export interface ErasedSpec {
  readonly state: (c: object, bug: (name: string) => boolean) => Layout
  readonly initially?: (s: StateObject, c: object) => boolean
  readonly actions: (on: object, c: object, bug: (name: string) => boolean) => ActionRecord
  readonly properties: (on: object, c: object, bug: (name: string) => boolean) => PropertyRecord
  readonly fair?: (c: object, bug: (name: string) => boolean) => Readonly<Record<string, FairSteps<Layout>>>
  readonly done?: (s: StateObject, c: object) => boolean
  readonly boundary?: (s: StateObject, c: object) => boolean
  readonly ignoreOutside?: string
  readonly symmetry?: (c: object, bug: (name: string) => boolean) => SymmetrySpec<Layout> | Symmetry
  readonly isReduced?: boolean
  readonly alikeBy?: (c: object) => Likeness
  readonly roles?: (c: object, bug: (name: string) => boolean) => Roles
  readonly calls?: (before: StateObject, after: StateObject, step: StepTaken, c: object) => unknown
  readonly itf?: (s: StateObject, c: object) => Readonly<Record<string, unknown>>
  readonly tlc?: (c: object) => TlcWords
}

/** Recognizes models across copies of this package. */
export function isModel(value: unknown): value is Model {
  return typeof value === 'object' && value !== null && (value as Partial<Model>)['~counterpoint'] === 'model'
}
