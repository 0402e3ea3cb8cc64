/**
 * Types that reject misspelled names at compile time. Only literal names are compared with the model's; a `string` is checked at run time.
 *
 * A type cannot accept `string` and reject some of its literals, so a function infers the names that its caller gave as type parameters.
 */
import type { ModelNames } from './model.ts'

/**
 * Checks a name at compile time. The result is `Given`, unless that is a literal outside `Declared`. Then it is `Declared`, so that the
 * compiler's error lists the valid names.
 */
export type KnownName<Given extends string, Declared extends string> = string extends Declared
  ? string
  : Given extends Declared
    ? Given
    : Record<never, never> extends Record<Given, true>
      ? Given
      : Declared

type Head<Text extends string> = Text extends `${infer First}${string}` ? First : ''
type Tail<Text extends string> = Text extends `${Head<Text>}${infer Rest}` ? Rest : ''

/** Tests whether two names are similar. The result includes `true` if their edit distance is at most the length of `Edits`. */
type IsNear<A extends string, B extends string, Edits extends readonly unknown[]> = A extends B
  ? true
  : Head<A> extends Head<B>
    ? IsNear<Tail<A>, Tail<B>, Edits>
    : Edits extends readonly [unknown, ...infer Left]
      ? IsNear<Tail<A>, B, Left> | IsNear<A, Tail<B>, Left> | IsNear<Tail<A>, Tail<B>, Left>
      : false

/** A message for each member of `Declared` that is within two edits of `Given`, ignoring case; `never` if there is none. */
type Suggestion<Given extends string, Declared extends string> = Declared extends unknown
  ? true extends IsNear<Lowercase<Given>, Lowercase<Declared>, [1, 2]>
    ? `unknown constant ${Given}; did you mean ${Declared}?`
    : never
  : never

/**
 * The type of the value for the constant `Given`: a message if the name is misspelled, and otherwise `unknown`. A name that resembles no
 * declared one is left to the run-time check, because programs in `released/` pass such a name to test that check, and must still compile.
 */
type ConstantOverride<Given extends string, Declared extends string> =
  Given extends KnownName<Given, Declared> ? unknown : [Suggestion<Given, Declared>] extends [never] ? unknown : Suggestion<Given, Declared>

/** @hidden */
interface NameOptions<Names extends ModelNames, C extends string, P extends string, B extends string> {
  /** Overrides for the declared defaults. Strings are parsed as on the command line. */
  readonly constants?: string extends Names['constant']
    ? Readonly<Record<string, unknown>>
    : { readonly [Name in C]?: ConstantOverride<Name, Names['constant']> }
  /** The known bugs to enable. */
  readonly bugs?: readonly KnownName<B, Names['bug']>[]
  /** The names of the properties to check. Defaults to all. */
  readonly properties?: readonly KnownName<P, Names['property']>[]
  /** Searches only for a state that satisfies this `sometimes` property, and stops at the first one. */
  readonly witness?: KnownName<P, Names['property']>
}

/**
 * The type `Options`, with its names checked against the `Names` that a model declares. `C`, `P` and `B` are the names of constants,
 * properties and bugs that the caller gave.
 */
export type WithKnownNames<Options, Names extends ModelNames, C extends string, P extends string, B extends string> = Omit<
  Options,
  keyof NameOptions<Names, C, P, B>
> &
  Pick<NameOptions<Names, C, P, B>, keyof Options & keyof NameOptions<Names, C, P, B>>
