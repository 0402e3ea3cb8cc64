/** The operators and keywords of TLA+. */

/** An operator's precedence range. Operators with overlapping ranges cannot be mixed without parentheses. */
export interface Precedence {
  readonly loosest: number
  readonly tightest: number
  /** Whether the operator is left-associative. */
  readonly isAssociative: boolean
}

/** The precedence of each infix operator, from Lamport, Specifying Systems, 2002, table 6. */
export const infix: ReadonlyMap<string, Precedence> = new Map(
  (
    [
      [1, 1, '', '=>'],
      [2, 2, '', '<=> ~> -+->'],
      [3, 3, '\\/ /\\', ''],
      [5, 5, '', '= /= < > <= >= \\in \\notin \\subseteq \\subset \\supseteq \\supset \\prec \\preceq \\succ \\succeq \\ll \\gg'],
      [5, 5, '', '\\sim \\simeq \\approx \\cong \\doteq \\propto \\asymp \\sqsubseteq \\sqsupseteq \\sqsubset \\sqsupset'],
      [5, 5, '', '|- -| |= =| ::= :='],
      [5, 14, '\\cdot', ''],
      [6, 6, '@@', ''],
      [7, 7, '', ':> <:'],
      [8, 8, '\\cup \\cap', '\\'],
      [9, 9, '', '.. ...'],
      [9, 13, '## $ $$ ?? \\sqcup \\sqcap \\uplus', '!!'],
      [9, 14, '', '\\wr'],
      [10, 10, '+ ++ (+)', ''],
      [10, 11, '%% | ||', '%'],
      [10, 13, '\\X', ''],
      [11, 11, '- -- (-)', ''],
      [13, 13, '& && * ** \\o (.) (\\X) \\bigcirc \\bullet \\star', '/ // \\div (/)'],
      [14, 14, '', '^ ^^'],
    ] as const
  ).flatMap(([loosest, tightest, ...signs]) =>
    signs.flatMap((group, i) =>
      group
        .split(' ')
        .filter(Boolean)
        .map((sign): [string, Precedence] => [sign, { loosest, tightest, isAssociative: i === 0 }]),
    ),
  ),
)
/** The precedence of each prefix operator in SANY, the parser of TLC. It differs in part from table 6 of Specifying Systems. */
export const prefix: ReadonlyMap<string, Precedence> = new Map(
  (
    [
      [4, 4, '~'],
      [4, 15, '[] <> ENABLED UNCHANGED'],
      [10, 13, 'SUBSET UNION DOMAIN'],
      [12, 12, '-.'],
    ] as const
  ).flatMap(([loosest, tightest, signs]) =>
    signs.split(' ').map((sign): [string, Precedence] => [sign, { loosest, tightest, isAssociative: false }]),
  ),
)
export const postfix: readonly string[] = ['^+', '^*', '^#']
export const theoremKeywords: readonly string[] = ['THEOREM', 'LEMMA', 'PROPOSITION', 'COROLLARY']
export const keywords: ReadonlySet<string> = new Set([
  ...theoremKeywords,
  ...'ASSUME ASSUMPTION AXIOM CASE CHOOSE CONSTANT CONSTANTS DOMAIN ELSE ENABLED EXCEPT EXTENDS IF IN INSTANCE LAMBDA LET LOCAL'.split(' '),
  ...'MODULE OTHER RECURSIVE SUBSET THEN UNCHANGED UNION VARIABLE VARIABLES WITH BY OBVIOUS OMITTED PROOF QED USE HIDE'.split(' '),
])

/** The prefix and postfix operators that have their own kind of expression. */
export const operatorKinds: ReadonlyMap<string, 'always' | 'eventually' | 'enabled' | 'unchanged' | 'prime'> = new Map([
  ['[]', 'always'],
  ['<>', 'eventually'],
  ['ENABLED', 'enabled'],
  ['UNCHANGED', 'unchanged'],
  ["'", 'prime'],
] as const)

/** The infix temporal operators. They stay names in a resolved tree, but have no binding. */
export const temporalInfixOperators: ReadonlySet<string> = new Set(['~>', '-+->'])
