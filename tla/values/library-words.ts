/**
 * The identifiers and numbers in TLC's copies of the library modules, by first appearance. They affect the order of strings: `"a"` precedes
 * `"b"` in a specification that extends Naturals, because that module has parameters with these names.
 */
interface LibraryWords {
  readonly extends: readonly string[]
  readonly instances: readonly string[]
  /** The module's words, separated by white space. */
  readonly words: string
}

export const libraryWords: Readonly<Record<string, LibraryWords>> = {
  Naturals: { extends: [], instances: [], words: `Nat a b n` },
  Integers: { extends: ['Naturals'], instances: [], words: `Naturals Int a 0` },
  Reals: { extends: ['Integers'], instances: [], words: `Integers Real a b m Infinity i r` },
  Sequences: {
    extends: [],
    instances: ['Naturals'],
    words: `Naturals Seq S 1 n Nat Len s t i Append e Head Tail SubSeq m SelectSeq Test F 0`,
  },
  FiniteSets: {
    extends: [],
    instances: ['Naturals', 'Sequences'],
    words: `Naturals Sequences IsFiniteSet S seq Seq s n 1 Len Cardinality CS T 0 x`,
  },
  Bags: {
    extends: ['TLC'],
    instances: ['Naturals'],
    words: `TLC Naturals IsABag B n Nat 0 BagToSet SetToBag S e 1 BagIn EmptyBag B1 B2 d Sum f DSum elt BagUnion SubBag RemoveFromDom x y
      Combine BagSet i Biggest Range r s RSB BB BagOfAll F BagCardinality CopiesIn`,
  },
  TLC: {
    extends: [],
    instances: ['Naturals', 'Sequences', 'FiniteSets'],
    words: `Naturals Sequences FiniteSets Print out val PrintT Assert v JavaTime n Nat TLCGet i TLCSet d e x f g Permutations S w SortSeq s Op
      Perm p 1 Len j RandomElement Any ToString a b TLCEval`,
  },
  TLCExt: {
    extends: [],
    instances: ['TLC', 'Integers'],
    words: `TLC Integers AssertEq a b PrintT AssertError err exp FailsEval e TLCError s Assert TLCGetOrDefault key defaultVal n TLCGetAndSet
      Op val oldVal v TLCSet Trace CounterExample ToTrace CE TLCModelValue str ToString TLCDefer expression TLCNoOp PickSuccessor bool
      TLCCache closure TLCFP var i Int TLCEvalDefinition definitionName`,
  },
  Randomization: {
    extends: [],
    instances: ['Naturals', 'FiniteSets'],
    words: `Naturals FiniteSets RandomSubset k S T Cardinality RandomSetOfSubsets n TestRandomSetOfSubsets i 1 5`,
  },
  Json: {
    extends: [],
    instances: ['Sequences', 'FiniteSets', 'TLC'],
    words: `Sequences FiniteSets TLC IsSequence F D ToJsonKeyValue d ToString ToJsonObjectString ToJsonArrayString ToJsonString IsFiniteSet
      ToJson value ToJsonArray ToJsonObject JsonSerialize absoluteFilename JsonDeserialize val ndJsonSerialize ndJsonDeserialize`,
  },
  Functions: {
    extends: [],
    instances: ['Folds'],
    words: `Folds Restrict f S x RestrictDomain Test RestrictValues IsRestriction narrow wide Range Pointwise g T e Inverse t s AntiFunction
      IsInjective a b Injection M Surjection Bijection ExistsInjection ExistsSurjection ExistsBijection FoldFunction op base fun
      MapThenFoldSet i FoldFunctionOnSet indices`,
  },
  Folds: { extends: [], instances: [], words: `MapThenFoldSet op base f choose S iter s x` },
  SequencesExt: {
    extends: [],
    instances: ['Sequences', 'Naturals', 'FiniteSets', 'FiniteSetsExt', 'Functions', 'Folds', 'TLC'],
    words: `Sequences Naturals FiniteSets FiniteSetsExt Functions Folds TLC ToSet s i SetToSeq S f 1 Cardinality IsInjective SetToSeqs D j
      SetToSortSeq op SortSeq SetToAllKPermutations TupleOf set n SeqOf m 0 BoundedSeq Contains e Len Reverse Remove SelectSeq t
      ReplaceAll old new SelectInSeq seq Test I Min SelectInSubSeq from to SubSeq SelectLastInSeq Max SelectLastInSubSeq InsertAt
      ReplaceAt RemoveAt RemoveFirst v RemoveFirstMatch Cons elt Snoc Append Front Last IsPrefix IsStrictPrefix IsSuffix IsStrictSuffix
      Prefixes l CommonPrefixes P prefix LongestCommonPrefix longest other Suffixes SeqMod a b FoldSeq base FoldFunction FoldLeft
      MapThenFoldSet x y FoldRight FoldLeftDomain FoldRightDomain FlattenSeq seqs flatten Zip Interleave u SubSeqs AllSubSeqs
      IndexFirstSubSeq last ReplaceSubSeqAt r suffix ReplaceFirstSubSeq ReplaceAllSubSeqs z match comp p q R Range T g`,
  },
  FiniteSetsExt: {
    extends: ['Folds', 'Functions'],
    instances: ['Naturals', 'FiniteSets'],
    words: `Folds Functions Naturals FiniteSets FoldSet op base set MapThenFoldSet x s SumSet 0 ProductSet y 1 ReduceSet acc MapThenSumSet
      FlattenSet S SymDiff A B Quantify P Cardinality kSubset k Max Min Choices Sets ChoiceFunction Ts f T Range ChooseUnique`,
  },
  BagsExt: {
    extends: [],
    instances: ['Bags', 'Integers', 'Folds'],
    words: `Bags Integers Folds BagAdd B x e 1 BagRemove BagRemoveAll MapThenFoldBag op base f choose handle pow n Nat 0 MapThenFoldSet S
      FoldBag SumBag y ProductBag`,
  },
  Relation: {
    extends: [],
    instances: ['Naturals', 'FiniteSets'],
    words: `Naturals FiniteSets IsReflexive R S x IsReflexiveUnder op y IsIrreflexive IsIrreflexiveUnder IsSymmetric IsSymmetricUnder
      IsAntiSymmetric IsAntiSymmetricUnder IsAsymmetric IsAsymmetricUnder IsTransitive z IsTransitiveUnder IsStrictlyPartiallyOrdered
      IsStrictlyPartiallyOrderedUnder IsPartiallyOrdered IsPartiallyOrderedUnder IsStrictlyTotallyOrdered IsStrictlyTotallyOrderedUnder
      IsTotallyOrdered IsTotallyOrderedUnder TransitiveClosure N Cardinality trcl n Nat 0 1 ReflexiveTransitiveClosure IsConnected rtrcl`,
  },
  Bitwise: { extends: [], instances: ['Integers'], words: `Integers And x y n m exp 2 0 1 Or xdm ydm Xor NotR Not a shiftR pos odd z` },
  Graphs: {
    extends: [],
    instances: ['Naturals', 'Sequences', 'SequencesExt', 'FiniteSets'],
    words: `Naturals Sequences SequencesExt FiniteSets IsDirectedGraph G node edge DirectedSubgraph H Transpose e 2 1 IsUndirectedGraph
      UndirectedSubgraph Path p Seq i Len SimplePath SeqOf Cardinality AreConnectedIn m n ConnectionsIn C N u Cu IsStronglyConnected
      IsTreeWithRoot r f`,
  },
  UndirectedGraphs: {
    extends: [],
    instances: ['Naturals', 'Sequences', 'SequencesExt', 'FiniteSets', 'Folds'],
    words: `Naturals Sequences SequencesExt FiniteSets Folds IsUndirectedGraph G node edge e a b IsLoopFreeUndirectedGraph UndirectedSubgraph
      H Path p Seq i 1 Len SimplePath SeqOf Cardinality ConnectedComponents base n choice E firstNode secondNode nodesOfEdge merge comps
      compA c compB 2 MapThenFoldSet AreConnectedIn m comp IsStronglyConnected`,
  },
  IOUtils: {
    extends: [],
    instances: ['TLC', 'Integers'],
    words: `TLC Integers IOSerialize val absoluteFilename compress IODeserialize compressed Serialize value dest options r exitValue Int
      stdout stderr Deserialize src IOExec command IOEnvExec env IOExecTemplate commandTemplate parameters IOEnvExecTemplate IOEnv atoi
      str i ToString`,
  },
}

/** The texts that TLC knows before it parses a module, in its order. Those that are unlikely as strings are omitted. */
export const predefinedWords: readonly string[] =
  `STRING FALSE TRUE BOOLEAN = /= . ' => SUBSET UNION DOMAIN \\ [] <> ENABLED UNCHANGED [ ^ / * - + < > ... .. | || && & $ % ++ -- := ~ # <= >= @`.split(
    ' ',
  )
