/**
 * The types with which a bundled model adapts its constants to the user's question. A question consists of the properties that a check
 * names and the constants that it sets.
 */
import type { ConstantValue } from './constants.ts'

type ConstantValues = Readonly<Record<string, ConstantValue>>

/** Tells the checker how to answer questions about a model whose constants have the type `C`. */
export interface ModelQuestions<C = ConstantValues> {
  /** Typical questions, which open the model's description and its page. */
  readonly examples: readonly ExampleQuestion[]
  /** The properties that exist only with certain constants, each with constants that enable it. */
  readonly enablers: Readonly<Record<string, Partial<C>>>
  /** Chooses the workload, the number of processes and the faults. It is called after the named properties have been enabled. */
  readonly derive: (question: Question<C>) => void
  /** Returns the anomalies that the command line looks for after a check that names no property, or `null` for none. */
  readonly listAnomalies?: (c: C) => AnomalySurvey | null
}

export interface ExampleQuestion {
  readonly question: string
  readonly answer: string
  readonly command: string
  /** The exit status of the command, which a test verifies. */
  readonly status: 0 | 1
}

/** A set of checks that show which anomalies a design allows. */
export interface AnomalySurvey {
  /** The name of the design, for the report. */
  readonly subject: string
  /** Present if `design` includes the user's workload, so that the anomalies are those of that workload. */
  readonly isOwnWorkload?: true
  /** The names of the constants that define the design. The others are derived for each anomaly. */
  readonly design: readonly string[]
  /** Each anomaly's common name, the property that rules it out, and any constants that its check needs besides the derived ones. */
  readonly anomalies: readonly { readonly name: string; readonly property: string; readonly constants?: ConstantValues }[]
  /** A phrase that qualifies the anomalies that are found. */
  readonly qualifier?: string
}

/**
 * A question whose constants are being derived. A constant that the user has set never changes, and a derived one changes only once, so the
 * first rule that sets it wins. Each `why` is a clause that can follow "because".
 */
export interface Question<C = ConstantValues> {
  /** The values so far. The record is updated in place. */
  readonly constants: C
  /** The properties that the check names. Empty if it checks all that exist. */
  readonly properties: readonly string[]
  /** Returns whether the user, a bug or a preset has set the constant. */
  isSet(name: keyof C & string): boolean
  /**
   * Sets constants to values that suit the question. It does nothing if a bug is enabled, whose constants are already chosen to expose it,
   * or if the check only changes bounds of the default question.
   */
  choose(values: Partial<C>, why: string): void
  /** Sets constants without which the check cannot fail. They override a bug or a preset. If the user's own do not allow it, that is a gap. */
  require(values: Partial<C>, why: string): void
  /** Makes a pass inconclusive, because the check could fail only with these values. */
  reportGap(values: Partial<C>, sentence: string): void
}

/** Constants that the model has chosen to suit the properties and the other constants of a check. */
export interface DerivedConstants {
  readonly constants: Readonly<Record<string, ConstantValue>>
  /** The reason for the choice. */
  readonly why: string
}
