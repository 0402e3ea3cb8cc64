/** The modules that need no file, with the names that each exports. */
import { libraries } from './graphs.ts'
import type { Binding } from './scope.ts'
import { standard } from './standard.ts'

export interface BuiltinModule {
  /** The modules whose names it exports too. A LOCAL INSTANCE does not count. */
  readonly extends: readonly string[]
  /** Bindings of kind `native` or `value`. */
  readonly operators: Readonly<Record<string, Binding>>
  /** If true, these operators also replace the definitions in a file of this module, which are not executable. */
  readonly overridesFile: boolean
}

const pick = (names: string): Record<string, Binding> =>
  Object.fromEntries(names.split(/\s+/).map((name) => [name, standard.get(name) as Binding]))
const standardModule = (names: string, ...extended: string[]): BuiltinModule => ({
  extends: extended,
  operators: pick(names),
  overridesFile: true,
})
const communityModule = (names: string): BuiltinModule => ({ extends: [], operators: pick(names), overridesFile: false })
const empty: BuiltinModule = { extends: [], operators: {}, overridesFile: false }

/** The operators that are part of the language and visible in every module. */
export const languageOperators: Readonly<Record<string, Binding>> = pick(
  '= /= \\in \\notin \\subseteq \\cup \\cap \\ SUBSET UNION DOMAIN ~ => <=> /\\ \\/ BOOLEAN STRING \\cdot',
)

export const builtinModules: ReadonlyMap<string, BuiltinModule> = new Map([
  ['Naturals', standardModule('Nat + - * ^ < > <= >= % \\div ..')],
  ['Integers', standardModule('Int -.', 'Naturals')],
  ['Reals', standardModule('Real', 'Integers')],
  ['Sequences', standardModule('Seq Len \\o Append Head Tail SubSeq SelectSeq')],
  ['FiniteSets', standardModule('Cardinality IsFiniteSet')],
  [
    'Bags',
    standardModule('IsABag BagToSet SetToBag BagIn EmptyBag (+) (-) BagUnion \\sqsubseteq SubBag BagOfAll BagCardinality CopiesIn', 'TLC'),
  ],
  ['TLC', standardModule('Print PrintT Assert TLCGet TLCSet :> @@ Permutations SortSeq RandomElement ToString TLCEval')],
  ['TLCExt', standardModule('Trace')],
  ['Json', standardModule('JsonSerialize ndJsonSerialize JsonDeserialize ndJsonDeserialize ToJson')],
  ['IOUtils', standardModule('IOSerialize IODeserialize IOExec IOExecTemplate IOEnv atoi')],
  ['TLAPS', empty],
  ['Toolbox', empty],
  ['Relation', empty],
  ['Folds', communityModule('MapThenFoldSet')],
  ['BagsExt', communityModule('BagAdd BagRemove BagRemoveAll')],
  [
    'Functions',
    communityModule(`Range Restrict IsRestriction Inverse AntiFunction IsInjective Injection Surjection Bijection ExistsInjection ExistsSurjection
      ExistsBijection SumFunction SumFunctionOnSet RestrictDomain RestrictValues Pointwise FoldFunction FoldFunctionOnSet`),
  ],
  [
    'FiniteSetsExt',
    communityModule(
      'Max Min Sum SumSet Product ProductSet FlattenSet kSubset SymDiff Choices FoldSet ReduceSet MapThenSumSet Quantify ChooseUnique',
    ),
  ],
  [
    'SequencesExt',
    communityModule(`ToSet SetToSeq SetToSeqs SetToAllKPermutations TupleOf SeqOf BoundedSeq Contains Reverse Remove ReplaceAll InsertAt ReplaceAt
      RemoveAt RemoveFirst Cons Snoc Front Last IsPrefix IsStrictPrefix IsSuffix IsStrictSuffix Prefixes CommonPrefixes LongestCommonPrefix Suffixes
      SubSeqs AllSubSeqs FlattenSeq Zip SetToSortSeq SelectInSeq SelectLastInSeq RemoveFirstMatch FoldSeq FoldLeft FoldRight FoldLeftDomain
      FoldRightDomain`),
  ],
  ...[...libraries].map(([name, operators]): [string, BuiltinModule] => [name, { ...empty, operators }]),
])
