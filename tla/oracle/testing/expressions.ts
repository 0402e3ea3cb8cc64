/** Generates well-typed TLA+ expressions as text. Their evaluation can still fail, as in `Head(<<>>)`. */
import type { Random } from '../../../core/random.ts'

const tla = String.raw

export function pickOne<T>(random: Random, items: readonly T[]): T {
  return items[random(items.length)] as T
}

/** Fixes the order of the strings, which TLC ranks by first appearance, identifiers first. It must precede every generated expression. */
export const stringOrder = 'order == [q |-> 0, b |-> 0, k |-> 0, a |-> 0]'

/**
 * Templates by type: Boolean, Integer, Text, Set of integers, Power set, seQuence, Function, Record, set of strings (Words), any Value,
 * any finite set (Collection), and any set (Lazy). `$T` is an expression of type T. `$T:i` may use the integer `i`, and `$T:iZ` also the set
 * `Z`. A name after `?` is made unique.
 */
const templates: Readonly<Record<string, string>> = {
  B: tla`$I = $I ; $I < $I ; $I >= $I ; $S = $S ; $Q # $Q ; $F = $Q ; $R = $R ; $T = $T ; $P = $P ; $B /\ $B ; $B \/ $B ; $B => $B ; $B <=> $B ; ~ $B
    $I \in $S ; $I \notin Nat ; $S \subseteq $S ; $S \subseteq Nat ; $S \in $P ; $T \in $W ; $T \in STRING ; $V \in $L ; $V = $V
    $Q \in Seq($S) ; $S \in SUBSET (Nat \ $S) ; $F \in [$S -> Int] ; $R \in [q : Nat, b : STRING] ; <<$I, $S>> \in Int \X SUBSET $S
    $I \in {?i \in Nat : $B:i} ; $I \in (Nat \cup $S) \cap Int ; $I \in UNION {$S, Nat} ; IsFiniteSet($C) ; $C \subseteq $L
    \A ?i \in $S : $B:i ; \E ?i, ?j \in $S : $B:ij ; \E <<?i, ?j>> \in $S \X $S : $B:ij ; \A ?Z \in $P : $B:Z ; CHOOSE ?v \in BOOLEAN : TRUE`,
  I: tla`$I + $I ; $I - $I ; $I * $I ; $I \div 2 ; $I % 3 ; $I \div $I ; $I ^ 2 ; - $I ; Cardinality($C) ; Len($Q) ; Len($T) ; Head(Append($Q, $I))
    $Q[1] ; $F[1] ; $R.q ; CHOOSE ?i \in $S \cup {$I} : TRUE ; CHOOSE ?i \in $S : $B:i ; [?i \in Nat |-> $I:i][2]
    [?i \in 1..2, ?j \in 0..1 |-> $I:ij][2, 0] ; LET ?Op(?i) == $I:i IN ?Op($I) + ?Op(1)
    LET ?Op(?G(_), ?j) == ?G(?G(?j)) IN ?Op(LAMBDA ?i : $I:i, $I) ; LET ?Op(?G(_, _)) == ?G($I, $I) IN ?Op(-)
    LET ?g[?i \in Nat] == IF ?i = 0 THEN $I ELSE ?g[?i - 1] + $I:i IN ?g[2]
    LET RECURSIVE ?Op(_) ?Op(?Z) == IF ?Z = {} THEN 0 ELSE LET ?i == CHOOSE ?j \in ?Z : TRUE IN ?i + 2 * ?Op(?Z \ {?i}) IN ?Op($S)
    LET ?Op(?i, ?j) == ?i IN ?Op($I, Head(<<>>)) ; CopiesIn($I, SetToBag($S) (+) SetToBag($S)) ; BagCardinality(SetToBag($S) (-) SetToBag($S))`,
  T: tla`$R.b ; CHOOSE ?v \in $W \cup {$T} : TRUE`,
  S: tla`{$I, $I} ; $I .. $I ; $S \cup $S ; $S \cap $S ; $S \ $S ; $S \cap Nat ; $S \ Nat ; {?i \in $S : $B:i} ; {$I:i : ?i \in $S}
    {$I:ij : ?i \in $S, ?j \in $S} ; UNION $P ; DOMAIN $F ; DOMAIN $Q ; CHOOSE ?Z \in $P \cup {$S} : TRUE ; CHOOSE ?Z \in SUBSET $S : $B:Z`,
  P: tla`SUBSET $S ; {$S, $S, $S} ; $P \cup $P ; $P \ $P ; $P \cap SUBSET Nat ; {?Z \in $P : $B:Z} ; {$S:i : ?i \in $S}`,
  Q: tla`<<$I, $I>> ; Append($Q, $I) ; $Q \o $Q ; Tail($Q) ; SubSeq($Q, $I, $I) ; SelectSeq($Q, LAMBDA ?i : $B:i) ; [?i \in 1..$I |-> $I:i]
    SortSeq($Q, LAMBDA ?i, ?j : ?i > ?j) ; [$Q EXCEPT ![$I] = @ + $I] ; CHOOSE ?v \in {$Q, $Q, $Q} : TRUE
    CHOOSE ?v \in $S \X $S : ?v[1] # ?v[2]`,
  F: tla`[?i \in $S |-> $I:i] ; $I :> $I ; $F @@ $F ; $Q @@ $F ; [$F EXCEPT ![$I] = $I, ![1] = @ * 2] ; CHOOSE ?v \in {$F, $F, $Q} : TRUE
    CHOOSE ?v \in [{0, 2} -> $S] : ?v[0] # ?v[2] ; SetToBag($S) ; BagOfAll(LAMBDA ?i : $I:i, SetToBag($S))`,
  R: tla`[q |-> $I, b |-> $T] ; [b |-> $T, q |-> $I] ; [$R EXCEPT !.q = @ + 1] ; [$R EXCEPT !["b"] = $T] ; ("q" :> $I) @@ $R
    CHOOSE ?v \in {$R, $R, $R} : TRUE ; CHOOSE ?v \in [b : $W, q : $S] : ?v.q > 0 \/ ?v.b = "a"`,
  W: tla`{$T, $T} ; DOMAIN $R ; $W \cup $W ; $W \ $W`,
  V: tla`$B ; $I ; $T ; $S ; $P ; $Q ; $F ; $R ; $C ; <<$V, $V>> ; [k |-> $V, a |-> $V] ; CHOOSE ?v \in $C : TRUE ; [?v \in $C |-> $V]
    ToString($Q) ; $T \o $T ; SubSeq($T \o $T, $I, 2) ; {<<?j, ?i>> : <<?i, ?j>> \in $S \X $S} ; [?i, ?j \in $S |-> $V:ij] ; DOMAIN [?v \in $C |-> 0]
    CHOOSE <<?i, ?j>> \in $S \X $S : $B:ij ; BagUnion({SetToBag($S), SetToBag($S)}) ; SubBag(SetToBag($S)) ; IsABag($F) ; BagToSet(SetToBag($C))
    [[k |-> $Q, a |-> $R] EXCEPT !.k[1] = $V, !.a.q = @ - 1]`,
  C: tla`$S ; $P ; $W ; {$V} ; $S \X $W ; $S \X BOOLEAN \X $S ; [$W -> BOOLEAN] ; [{1, 2} -> $S] ; [q : $S, a : $W] ; Permutations($W)
    {$Q, $F} ; {$R, [k |-> $I], [a |-> $I, b |-> $T]} ; SUBSET $W`,
  L: tla`$C ; Nat ; Int \ $S ; STRING ; Seq($L) ; SUBSET $L ; [$S -> $L] ; [q : $L, b : $L] ; $L \X $L ; $L \cup $L`,
}
const anyType = 'IF $B THEN $* ELSE $* ; CASE $B -> $* [] $B -> $* [] OTHER -> $* ; LET ?i == $I IN $*:i ; <<$*, $*>>[2]'
const leaves: Readonly<Record<string, string>> = {
  B: 'TRUE ; FALSE',
  I: '0 ; 1 ; 1 ; 2 ; 2 ; 3 ; (-1)',
  T: '"a" ; "b" ; "k" ; "q"',
  S: '{} ; {1} ; {2, 1} ; {3, 0} ; (0..2)',
  P: '{{}} ; {{2}, {0, 1}} ; {{1, 2}, {3}, {0, 3}}',
  Q: '<<>> ; <<2>> ; <<3, 1>> ; <<1, 2, 0>>',
  F: '(1 :> 2) ; (3 :> 0 @@ 1 :> 1) ; (0 :> 2 @@ 1 :> 0)',
  R: '[q |-> 1, b |-> "a"] ; [b |-> "k", q |-> 2]',
  W: '{"a", "q"} ; {"k", "b", "a"}',
  V: '1 ; "a" ; <<1>> ; {1} ; TRUE',
  C: '{1, 2} ; {"k", "b"} ; {<<2>>, <<1, 1>>}',
  L: 'Nat ; STRING ; BOOLEAN',
}

/** Picks one of the alternatives in `text`, which are separated by semicolons or line breaks. */
export function pickAlternative(random: Random, text: string): string {
  return pickOne(random, text.split(/\s*[;\n]\s*/))
}

/** @param names the names in scope. A name that starts with `Z` is a set of integers, and any other is an integer. */
export function generateExpression(random: Random, type: string, depth: number, names: readonly string[] = []): string {
  if (depth === 0 || (depth < 3 && random(4) === 0)) {
    const usable = names.filter((name) => (name.startsWith('Z') ? 'S' : 'I') === type)
    return usable.length > 0 && random(3) > 0 ? pickOne(random, usable) : pickAlternative(random, leaves[type] as string)
  }
  const template = pickAlternative(random, random(10) === 0 ? anyType.replaceAll('*', type) : (templates[type] as string))
  const text = template
    .replace(/\?(\w+)/g, `$1${depth}`)
    .replace(/\$([A-Z])(?::(\w+))?/g, (_, inner: string, bound = '') =>
      generateExpression(random, inner, depth - 1, [...names, ...[...bound].map((name) => `${name}${depth}`)]),
    )
  return `(${text})`
}
