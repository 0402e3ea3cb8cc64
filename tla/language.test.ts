/** Tests of each language construct, as assumptions that TLC also accepts. */
import { describe, expect, it } from 'vitest'
import { check } from '../checker/index.ts'
import { specification } from './testing/specification.ts'

const definitions = `
CONSTANT a, b, N
x ++ y == 10 * x + y
Twice(Op(_), x) == Op(Op(x))
RECURSIVE Sum(_)
Sum(S) == IF S = {} THEN 0 ELSE LET x == CHOOSE y \\in S : TRUE IN x + Sum(S \\ {x})
RECURSIVE Deep(_, _)
Deep(Op(_), n) == IF n = 0 THEN Op(0) ELSE Deep(LAMBDA x : Op(x + 1) + n * x, n - 1)
D == INSTANCE Graphs
U == INSTANCE UndirectedGraphs
fact[n \\in Nat] == IF n = 0 THEN 1 ELSE n * fact[n - 1]
grid[i, j \\in 1..3] == 10 * i + j
Parts == /\\ N = 3
         /\\ N > 3
Part(n) == /\\ (n = 3 /\\ n > 3)
`

describe('an assumption holds', () => {
  it.each([
    // Numbers
    '2 + 3 * 4 = 14',
    '7 \\div 2 = 3 /\\ (-7) \\div 2 = -4',
    '-7 % 3 = 2',
    '2^10 = 1024',
    '-N = 0 - 3',
    '\\h1F = 31',
    '10 - 3 - 2 = 5',
    // Logic
    'TRUE => (FALSE => TRUE)',
    '~(TRUE /\\ FALSE) <=> TRUE',
    '\\A x, y \\in 1..3 : x + y = y + x',
    '\\E <<x, y>> \\in {<<1, 2>>, <<2, 4>>} : x * 2 = y /\\ x = 2',
    'IF N = 3 THEN TRUE ELSE FALSE',
    'CASE N = 1 -> FALSE [] N = 3 -> TRUE [] OTHER -> FALSE',
    '~ \\E x \\in {} : TRUE',
    'FALSE /\\ 1 = 2 => 1 = 2',
    // Sets
    '{1, 2, 2} = {2, 1}',
    '{x \\in 1..5 : x % 2 = 1} = {1, 3, 5}',
    '{x * x : x \\in -2..2} = {0, 1, 4}',
    '{<<x, y>> : x \\in 1..2, y \\in {a}} = {<<1, a>>, <<2, a>>}',
    'SUBSET {1, 2} = {{}, {1}, {2}, {1, 2}}',
    'UNION {{1}, {2, 3}} = 1..3',
    '{1, 2} \\cup {3} = 1..3 /\\ 1..3 \\cap 2..5 = {2, 3} /\\ 1..3 \\ {2} = {1, 3}',
    '{1} \\subseteq Nat /\\ -1 \\notin Nat /\\ -1 \\in Int',
    '{1..2} \\subseteq SUBSET Nat',
    'Cardinality({1, 1, 2}) = 2',
    'IsFiniteSet(SUBSET (1..2000)) /\\ IsFiniteSet([{} -> Nat]) /\\ IsFiniteSet(Seq({}))',
    '~IsFiniteSet(Nat \\ {1}) /\\ ~IsFiniteSet([Nat -> {1, 2}]) /\\ ~IsFiniteSet(SUBSET Seq({1}))',
    '"a" \\in STRING /\\ TRUE \\in BOOLEAN',
    '4 \\in {n \\in Nat : n > 3} /\\ 3 \\notin {n \\in Nat : n > 3}',
    '<<1>> \\in UNION {[1..n -> Nat] : n \\in 0..2} /\\ <<1, 1, 1>> \\notin UNION {[1..n -> Nat] : n \\in 0..2}',
    '-1 \\in UNION {Nat, {-1}} /\\ -2 \\notin UNION {Nat, {-1}} /\\ UNION {} = {}',
    '[{} -> Nat] = {<<>>} /\\ Seq({}) = {<<>>}',
    // Functions, records, tuples
    '[x \\in 1..3 |-> x * x][2] = 4',
    'DOMAIN [x \\in {a, b} |-> 0] = {a, b}',
    '[f |-> 1, g |-> 2].g = 2',
    '[[f |-> 1, g |-> 2] EXCEPT !.f = @ + 5].f = 6',
    '[[x \\in 1..2 |-> <<x>>] EXCEPT ![1][1] = 7, ![2] = <<>>] = <<<<7>>, <<>>>>',
    'Cardinality([{1, 2} -> {3, 4, 5}]) = 9',
    '[f : {1, 2}, g : {a}] = {[f |-> 1, g |-> a], [f |-> 2, g |-> a]}',
    '<<1, 2>> \\in Nat \\X Nat /\\ <<1, 2, 3>> \\notin Nat \\X Nat',
    'grid[2, 3] = 23',
    'fact[10] = 3628800',
    '(1 :> a @@ 2 :> b) = <<a, b>>',
    '(a :> 1 @@ a :> 2)[a] = 1',
    '[x \\in 1..2, y \\in 1..2 |-> x + y][1, 2] = 3',
    // Sequences
    '<<1, 2>> \\o <<3>> = <<1, 2, 3>>',
    'Head(<<1, 2>>) = 1 /\\ Tail(<<1, 2>>) = <<2>>',
    'Append(<<>>, a) = <<a>> /\\ Len(<<a, b>>) = 2',
    'SubSeq(<<1, 2, 3, 4>>, 2, 3) = <<2, 3>>',
    'SelectSeq(<<1, 2, 3, 4>>, LAMBDA x : x > 2) = <<3, 4>>',
    '<<1, 2>> \\in Seq(Nat)',
    '<<"a", "b">> = [i \\in 1..2 |-> IF i = 1 THEN "a" ELSE "b"]',
    'Cardinality(BoundedSeq({1, 2}, 2)) = 7 /\\ <<1>> \\in BoundedSeq(Nat, 2) /\\ <<1, 1, 1>> \\notin BoundedSeq(Nat, 2)',
    '"ab" \\o "c" = "abc" /\\ Len("abc") = 3',
    // Operators
    '1 ++ 2 ++ 3 = 123',
    'Twice(LAMBDA x : x * 3, 2) = 18',
    'Twice(Tail, <<1, 2, 3>>) = <<3>>',
    'Twice(-., 2) = 2 /\\ Append(<<>>, "+") = <<"+">>',
    'Sum({1, 2, 3}) = 6',
    // Each call must see its own n and Op.
    'Deep(LAMBDA x : x, 1) = 1 /\\ Deep(LAMBDA x : x, 3) = 11',
    'FoldSet(+, 0, 1..4) = 10',
    'FoldLeft(LAMBDA x, y : x - y, 10, <<1, 2>>) = 7',
    'LET x == 3 y == x + 1 F(z) == z * y IN F(x) = 12',
    'LET f[n \\in 0..5] == IF n = 0 THEN 0 ELSE n + f[n - 1] IN f[5] = 15',
    'Parts!1 /\\ ~Parts!2 /\\ ~Part(3)!1',
    // CHOOSE is deterministic
    '(CHOOSE x \\in 1..9 : x > 3) = (CHOOSE x \\in 1..9 : x > 3)',
    '(CHOOSE x \\in {a, b} : x # a) = b',
    // A model value equals only itself
    'a # b /\\ a # 1 /\\ a # "a" /\\ a \\notin {1, 2}',
    // Bags
    'SetToBag({a}) (+) SetToBag({a, b}) = (a :> 2 @@ b :> 1)',
    'BagCardinality(SetToBag({a, b})) = 2 /\\ CopiesIn(a, EmptyBag) = 0',
    'BagUnion({SetToBag({a}), SetToBag({a, b}), EmptyBag}) = (a :> 2 @@ b :> 1)',
    'SubBag(a :> 2) = {EmptyBag, (a :> 1), (a :> 2)} /\\ BagOfAll(LAMBDA x : 0, SetToBag({a, b})) = (0 :> 2)',
    'IsABag(a :> 1) /\\ ~IsABag(a :> 0) /\\ BagIn(a, a :> 1) /\\ ~BagIn(b, a :> 1) /\\ BagToSet(a :> 2) = {a}',
    '(a :> 1) \\sqsubseteq (a :> 2) /\\ ~((a :> 2) \\sqsubseteq (a :> 1))',
    // Modules with clashing names
    'D!IsStronglyConnected([node |-> {1, 2}, edge |-> {<<1, 2>>, <<2, 1>>}]) /\\ ~D!AreConnectedIn(2, 1, [node |-> {1, 2}, edge |-> {<<1, 2>>}])',
    'D!IsTreeWithRoot([node |-> 1..3, edge |-> {<<2, 1>>, <<3, 1>>}], 1) /\\ ~D!IsTreeWithRoot([node |-> 1..3, edge |-> {<<2, 1>>}], 1)',
    'U!ConnectedComponents([node |-> 1..3, edge |-> {{1, 3}}]) = {{1, 3}, {2}}',
    'U!SimplePath([node |-> {1, 2}, edge |-> {{1, 2}}]) = {<<1>>, <<2>>, <<1, 2>>, <<2, 1>>}',
    // Community modules
    'Remove(<<1, 2, 1>>, 1) = <<2>> /\\ RemoveFirst(<<1, 2, 1>>, 1) = <<2, 1>>',
    'RemoveFirstMatch(<<1, 2, 3>>, LAMBDA x : x > 1) = <<1, 3>> /\\ RemoveAt(<<1, 3>>, 2) = <<1>>',
    'ReplaceAll(<<1, 2, 1>>, 1, 5) = <<5, 2, 5>> /\\ ReplaceAt(<<1, 3>>, 2, 2) = <<1, 2>>',
    'InsertAt(<<1, 3>>, 2, 2) = <<1, 2, 3>> /\\ InsertAt(<<>>, 1, a) = <<a>>',
    'Cons(1, <<2>>) = <<1, 2>> /\\ Snoc(1, <<2>>) = <<2, 1>> /\\ Front(<<1, 2>>) = <<1>> /\\ Last(<<1, 2>>) = 2',
    'IsSuffix(<<2>>, <<1, 2>>) /\\ ~IsStrictSuffix(<<2>>, <<2>>) /\\ ~IsPrefix(<<2>>, <<1, 2>>) /\\ IsStrictPrefix(<<1>>, <<1, 2>>)',
    'Prefixes(<<1, 2>>) = {<<>>, <<1>>, <<1, 2>>} /\\ Suffixes(<<1, 2>>) = {<<>>, <<2>>, <<1, 2>>}',
    'CommonPrefixes({<<1, 2>>, <<1, 3>>}) = {<<>>, <<1>>} /\\ LongestCommonPrefix({<<1, 2>>, <<1, 3>>}) = <<1>>',
    'SubSeqs(<<1, 2, 3>>) = {<<>>, <<1>>, <<2>>, <<3>>, <<1, 2>>, <<2, 3>>, <<1, 2, 3>>}',
    'AllSubSeqs(<<1, 2, 3>>) = SubSeqs(<<1, 2, 3>>) \\cup {<<1, 3>>}',
    'SelectInSeq(<<1, 2, 3>>, LAMBDA x : x > 1) = 2 /\\ SelectLastInSeq(<<1, 2, 3>>, LAMBDA x : x > 3) = 0',
    'FlattenSeq(<<<<1>>, <<2, 3>>>>) = <<1, 2, 3>> /\\ FlattenSeq(<<"a", "b">>) = "ab" /\\ Zip(<<1, 2>>, <<a>>) = <<<<1, a>>>>',
    'SetToSeqs({1, 2}) = {<<1, 2>>, <<2, 1>>} /\\ SetToAllKPermutations({1}) = {<<>>, <<1>>} /\\ Cardinality(TupleOf({1, 2}, 3)) = 8',
    'SetToSortSeq({3, 1, 2}, <) = <<1, 2, 3>> /\\ ToSet(SetToSeq({3, 1, 2})) = 1..3',
    'FoldRight(LAMBDA x, y : x - y, <<1, 2>>, 10) = 9 /\\ FoldLeftDomain(-, 0, <<a, b>>) = -3 /\\ FoldRightDomain(-, <<a, b>>, 0) = -1',
    'Restrict(<<a, b>>, {1}) = <<a>> /\\ RestrictDomain(<<a, b>>, LAMBDA x : x < 2) = <<a>> /\\ RestrictValues(<<a, b>>, LAMBDA x : x = a) = <<a>>',
    'IsRestriction(<<a>>, <<a, b>>) /\\ ~IsRestriction(<<b>>, <<a, b>>) /\\ ~IsRestriction(<<a, b>>, <<a>>)',
    'AntiFunction(<<a, b>>) = (a :> 1 @@ b :> 2) /\\ Inverse(<<a, b>>, 1..2, {b}) = (b :> 2) /\\ Pointwise(<<1, 2>>, <<3, 4>>, +) = <<4, 6>>',
    'Injection(1..2, {a, b}) = {<<a, b>>, <<b, a>>} /\\ Surjection(1..2, {a}) = {<<a, a>>} /\\ Bijection(1..2, {a}) = {}',
    'MapThenFoldSet(LAMBDA x, y : x - y, 0, LAMBDA x : x, Max, 1..4) = 2 /\\ MapThenFoldSet(-, 0, LAMBDA x : x, Min, 1..4) = -2',
    'ExistsInjection({1}, {a, b}) /\\ ExistsSurjection({1, 2}, {a}) /\\ ~ExistsBijection({1}, {a, b})',
    'ExistsBijection(1..20, 2..21) /\\ ExistsSurjection({}, {}) /\\ ~ExistsSurjection({1}, {}) /\\ ~ExistsInjection({a, b}, {1})',
    'FoldFunction(+, 0, <<1, 2, 3>>) = 6 /\\ FoldFunctionOnSet(+, 0, <<1, 2, 3>>, {1, 3}) = 4 /\\ MapThenSumSet(LAMBDA x : -x, 1..2) = -3',
    'SumSet(1..3) = 6 /\\ ProductSet(1..4) = 24 /\\ ReduceSet(+, 1..3, 1) = 7 /\\ Max(1..3) = 3 /\\ Min(1..3) = 1',
    'Choices({{1, 2}, {2, 3}}) = {{2}, {1, 2}, {1, 3}, {2, 3}} /\\ FlattenSet({{1}, {2}}) = {1, 2} /\\ SymDiff({1, 2}, {2, 3}) = {1, 3}',
    'ChooseUnique(2..5, LAMBDA x : x % 3 = 1) = 4 /\\ Quantify(1..9, LAMBDA n : n % 2 = 0) = 4 /\\ kSubset(1, {a, b}) = {{a}, {b}}',
    'Range(<<a, b, a>>) = {a, b} /\\ IsInjective(<<a, b>>) /\\ ~IsInjective(<<a, a>>) /\\ SumFunction(<<2, 2>>) = 4',
    'SumFunctionOnSet(<<1, 2, 4>>, {1, 3}) = 5 /\\ Reverse(<<1, 2>>) = <<2, 1>> /\\ FoldSeq(+, 0, <<1, 2>>) = 3',
    'SeqOf({a}, 2) = {<<>>, <<a>>, <<a, a>>}',
    'BagAdd(a :> 1, a) = (a :> 2) /\\ BagRemove(a :> 1, a) = EmptyBag /\\ BagRemove(a :> 1, b) = (a :> 1)',
    'BagRemoveAll(a :> 2 @@ b :> 1, a) = (b :> 1)',
    // TLC
    'Print("what", 1) = 1 /\\ PrintT("what") /\\ TLCEval(1..2) = {1, 2}',
    // The environment
    'atoi("12") = 12 /\\ "PATH" \\in DOMAIN IOEnv',
    // Alternative and Unicode symbols
    'SetToBag({a}) \\oplus SetToBag({a}) = (a :> 2) /\\ SetToBag({a}) ⊖ SetToBag({a}) = EmptyBag',
    '∀ x ∈ 1‥3 : x ≤ 3 ∧ x ÷ 4 = 0 ∧ x ∉ {4} ⇒ ¬(x = 4)',
    // Precedence and layout
    '\\/ FALSE\n       \\/ /\\ TRUE\n          /\\ N = 3',
    '1 + 1 \\in {2} /\\ 2 \\in {1 + 1}',
    '~ 1 = 2 /\\ TRUE',
    'SUBSET {1} \\ {{}} = {{1}} /\\ \\hFF = 2^8 - 1 /\\ -2^2 = -4',
    '8 - 4 + 2 - 1 = 5 /\\ 2 * 3 + 4 = 10 /\\ -1 + 2 \\in 1..3 \\cup {} /\\ 1 + 2 * 3^2 = 19',
    '(1 :> 2 @@ 2 :> 3)[1] = 2 /\\ 1 = 2 => FALSE \\/ FALSE <=> TRUE',
    'Cardinality({[type |-> "put", arg |-> 5], [type |-> "get", arg |-> "k"], [type |-> "get", arg |-> a]}) = 3',
    'FoldSet(/\\, TRUE, BOOLEAN) = FALSE /\\ FoldSet(\\/, FALSE, BOOLEAN)',
    'SubSeq("abc", 2, 3) = "bc" /\\ SubSeq("abc", 2, 1) = "" /\\ Tail("abc") = "bc"',
    'SortSeq(<<<<2, a>>, <<1, b>>, <<2, b>>>>, LAMBDA x, y : x[1] <= y[1]) = <<<<1, b>>, <<2, b>>, <<2, a>>>>',
    '{1, 2}\\{N} = 1..2 /\\ \\exists S \\in {{N}} : {1, N}\\S = {1}',
    // A tab ends at the next multiple of 8
    '~\n\t/\\ FALSE => FALSE\n        /\\ FALSE',
    'LET toString == 1 IN [constructor |-> toString].constructor = 1',
  ])('%s', { tags: 'slow' }, async (assumption) => {
    const model = specification(`${definitions}\nASSUME ${assumption}`, 'CONSTANTS a = a b = b N = 3')
    expect(await check(model)).toMatchObject({ verdict: 'holds' })
  })

  it('unless it is false', async () => {
    const model = specification('ASSUME 1 = 2', '')
    await expect(async () => check(model)).rejects.toThrow(/^model Test: Test\.tla:3:8: this assumption is false/)
  })
})

describe('errors', () => {
  it.each([
    ['1 = "a"', '3:8: 1 (number) cannot be compared with "a" (string)'],
    ['1..100 = 5', '3:8: 1..100 (set) cannot be compared with 5 (number)'],
    ['"a" \\in 1..100', '3:8: "a" (string) cannot be compared with 1 (number)'],
    ['Contains(<<1>>, "a")', '3:8: 1 (number) cannot be compared with "a" (string)'],
    ['IsFiniteSet(1)', '3:8: expected a set, found 1'],
    ['IsFiniteSet({n \\in Nat : n < 3})', '3:8: cannot determine from its definition whether {n \\in Nat : ...} is finite'],
    ['<<1, 2>>[3] = 1', '3:16: <<1, 2>> is applied to 3, which is outside its domain'],
    ['(CHOOSE x \\in {1} : x = 2) = 1', '3:9: no element satisfies the condition of CHOOSE'],
    ['\\A n \\in {2} : (CHOOSE x \\in {1} : x = n) = 1', '3:24: no element satisfies the condition of CHOOSE, where n = 2'],
    ['LET n == 2 IN CASE n = 1 -> TRUE', '3:22: no CASE arm is true, and there is no OTHER, where n = 2'],
    ['LET RECURSIVE F(_) F(n) == F(n + 1) IN F(0)', '3:35: the recursion is too deep'],
    ['LET RECURSIVE F(_) F(n) == n IN F(0, 1) = 0', '3:40: F takes 1 arguments, not 2'],
    ['\\E z : z = 1', '3:11: an unbounded quantifier cannot be evaluated'],
    ['Cardinality(Nat) = 1', '3:8: Nat is infinite and cannot be enumerated'],
    ['Head(<<>>) = 1', '3:8: Head of the empty sequence'],
    ['2^53 + 1 = 2^53', '3:8: the result, about 9007199254740992, is not an integer between -2^53 and 2^53'],
    ['Product(1..19) = 0', '3:8: the result, about 121645100408832000, is not an integer between'],
    ['MapThenSumSet(LAMBDA x : 2^52 + x, 1..2) = 0', '3:8: the result, about 9007199254740996, is not an integer between'],
    ['1 % (-3) = 1', '3:8: 1 % -3: the divisor is negative'],
    ['RemoveAt(<<1, 2>>, 4) = <<1, 2>>', '3:8: SubSeq(<<1, 2>>, 1, 3) is out of bounds'],
    ['MapThenFoldSet(+, 0, LAMBDA x : x, LAMBDA s : 1, 1..2) = 3', '3:8: MapThenFoldSet: the chosen value 1 is not an element of {2}'],
    ['0^0 = 1', '3:8: 0^0 is not defined'],
    ['2^(-1) = 0', '3:8: the result, about 0.5, is not an integer'],
    ['Restrict(<<1>>, {2}) = 0', '3:8: <<1>> is applied to 2, which is outside its domain'],
    ['ChooseUnique({1, 2}, LAMBDA x : x > 0) = 1', '3:8: ChooseUnique found 2 matching elements instead of 1'],
    ['Lenn(<<1>>) = 1', '3:8: Lenn is not defined; did you mean Len?'],
    ['(CHOOSE x : x > 2) = 1', '3:9: an unbounded CHOOSE cannot be evaluated'],
    ['1 + TRUE = 2', '3:8: expected a number, found TRUE'],
    ['TLCGet("depth") = 1', '3:8: TLCGet("depth") is not supported; use a register'],
    ['JsonSerialize("x", 1)', '3:8: expected a function, found 1'],
    ['FoldSet(\\cdot, TRUE, {TRUE})', '3:8: \\cdot composes actions, and cannot be primed or passed as an argument'],
  ])('evaluating %s fails with a source location', async (assumption, message) => {
    await expect(async () => check(specification(`ASSUME ${assumption}`, ''))).rejects.toThrow(`Test.tla:${message}`)
  })

  it.each([
    ['x == ', '4:1: expected an expression, found ===='],
    ['x == (1 + 2', '4:1: expected ), found ===='],
    ['x == [a |-> 1', '4:1: expected ], found ===='],
    ['x == 9007199254740993', '3:6: 9007199254740993 is too large; the maximum is 2^53 - 1'],
    ['x == 1 = 1 /\\ 2 = 2 \\/ 3 = 4', '3:21: expected parentheses to resolve a precedence conflict with /\\, found \\/'],
    ['x == \\/ TRUE\n \\/ FALSE /\\ FALSE', '4:11: expected parentheses to resolve a precedence conflict with \\/, found /\\'],
    ['x == 7 % 4 - 1', '3:12: expected parentheses to resolve a precedence conflict with %, found -'],
    ['x == TRUE => FALSE => TRUE', '3:20: expected parentheses to resolve a precedence conflict with =>, found =>'],
    ['x == 9 % 5 * 2 - 1', '3:16: expected parentheses to resolve a precedence conflict with %, found -'],
    ['x == SUBSET {1} \\X {2}', '3:17: expected parentheses to resolve a precedence conflict with SUBSET, found \\X'],
    ['x == ENABLED TRUE = TRUE', '3:19: expected parentheses to resolve a precedence conflict with ENABLED, found ='],
    ['x == ~ <>TRUE = TRUE', '3:15: expected parentheses to resolve a precedence conflict with <>, found ='],
    ['x == 1\nx == 2', '4:1: x is declared twice'],
    ['VARIABLE x\nLOCAL x == 2', '4:7: x is declared twice'],
    ['x == LET y == 1 y == 2 IN y', '3:17: y is declared twice'],
    ['x == [a |-> 1, a |-> 2]', '3:16: a is declared twice'],
    ['F(n) == F(n - 1) ASSUME F(1)', '3:9: F refers to itself; declare it with RECURSIVE'],
    ['VARIABLE IF', '3:10: expected the name of a variable, found IF'],
  ])('parsing %s fails with a source location', (text, message) => {
    expect(() => check(specification(text, ''))).toThrow(`Test.tla:${message}`)
  })
})
