/**
 * The types of a product: a database whose settings, in its vendor's words, select checks of the bundled models. A product states which
 * checks stand for each guarantee. It never states their verdicts.
 */
import type { Variant } from '../../checker/index.ts'
import type { Setting, Settings } from './settings.ts'

export interface Product {
  /** The product and the versions that the settings describe. */
  readonly title: string
  /** The vendor's pages that the defaults and the meanings of the settings come from. */
  readonly source: string
  readonly settings: Readonly<Record<string, Setting>>
  /** @throws UserError `bad-constant` if the models cannot express this combination of settings */
  readonly configure: (settings: Settings) => Configuration
}

/** The checks for one combination of a product's settings, and what a reader has to know about their verdicts. */
export interface Configuration {
  /** The values that follow from other settings, and replace the defaults. */
  readonly derived?: Readonly<Record<string, string>>
  /** The settings that have no effect in this combination. */
  readonly inactive?: readonly string[]
  readonly guarantees: readonly ProductGuarantee[]
  /** The design that the checks take for granted, in clauses. */
  readonly assumptions: readonly string[]
  /** Sentences about what the checks leave out. */
  readonly limits: readonly string[]
  /** The cases that the settings suggest, but that the checks do not cover. */
  readonly untested?: readonly string[]
  /** Sentences about settings that do not have the effect that the user probably expects. */
  readonly warnings?: readonly string[]
}

export interface ProductGuarantee {
  /** The name that `--property` selects. */
  readonly name: string
  readonly sentence: string
  /** The name of the bundled model that decides the guarantee. */
  readonly model: string
  readonly property: string
  /** The situations to check, from the most favourable to the least. */
  readonly situations: readonly Situation[]
  /** If the model's verdict is the one that this undermines, the answer is undecided. */
  readonly omission?: Omission | undefined
}

/** A behaviour of the product that the model lacks, and that can change the answer with these settings. */
export interface Omission {
  readonly undermines: 'holds' | 'violated'
  /** A clause that names the behaviour and its effect. */
  readonly reason: string
}

export interface Situation extends Variant {
  /** The words that follow "only" if the guarantee holds in this situation but not in the next. Without them, the answer is a plain no. */
  readonly condition?: string
}
