/** The modules that need no file. Each exports the same names as the module of TLC or of the CommunityModules. */
import type { Binding } from '../semantics/scope.ts'
import { bags, bagsExt } from './bags.ts'
import { functions } from './functions.ts'
import { graphs, undirectedGraphs } from './graphs.ts'
import { csv, ioUtils } from './io.ts'
import { json } from './json.ts'
import { languageOperators } from './language.ts'
import { type BuiltinModule, createStubs, defineModule } from './module.ts'
import { bitwise, combinatorics, dyadicRationals, integers, naturals, reals, realTime } from './numbers.ts'
import { tlaps } from './proofs.ts'
import { randomization } from './randomization.ts'
import { relation } from './relation.ts'
import { sequences, sequencesExt } from './sequences.ts'
import { finiteSets, finiteSetsExt, folds, quorum } from './sets.ts'
import { svg } from './svg.ts'
import { possible, tlc, tlcExt, toolbox } from './tlc.ts'
import { vectorClocks } from './vector-clocks.ts'

export const builtinModules: ReadonlyMap<string, BuiltinModule> = new Map(
  Object.entries({
    Naturals: naturals,
    Integers: integers,
    Reals: reals,
    RealTime: realTime,
    Sequences: sequences,
    FiniteSets: finiteSets,
    Bags: bags,
    TLC: tlc,
    TLCExt: tlcExt,
    _Possible: possible,
    Toolbox: toolbox,
    Randomization: randomization,
    Json: json,
    IOUtils: ioUtils,
    CSV: csv,
    Folds: folds,
    Functions: functions,
    FiniteSetsExt: finiteSetsExt,
    SequencesExt: sequencesExt,
    BagsExt: bagsExt,
    Relation: relation,
    Graphs: graphs,
    UndirectedGraphs: undirectedGraphs,
    Bitwise: bitwise,
    Combinatorics: combinatorics,
    DyadicRationals: dyadicRationals,
    Quorum: quorum,
    VectorClocks: vectorClocks,
    SVG: svg,
    GraphViz: defineModule({ operators: createStubs({ DotDiGraph: [0, 1, 1] }, 'use show --html to draw a trace') }),
    Statistics: defineModule({ extends: ['Naturals'], operators: createStubs({ ChiSquare: 3 }, 'analyse the data after the check') }),
    TLAPS: tlaps,
  }),
)

/** The modules whose operators a specification may use without extending them, with a warning. The others have too common names. */
export const implicitModules: ReadonlySet<string> = new Set([
  ...['Naturals', 'Integers', 'Reals', 'Sequences', 'FiniteSets', 'Bags', 'TLC', 'TLCExt', 'Json', 'IOUtils'],
  ...['Folds', 'Functions', 'FiniteSetsExt', 'SequencesExt', 'BagsExt'],
])

const builtinBindings: ReadonlySet<Binding> = new Set(
  [languageOperators, ...[...builtinModules.values()].map(({ operators }) => operators)].flatMap((operators) => Object.values(operators)),
)

/** Returns true for a built-in constant, such as `Nat`. None of them contains a particular model value. */
export function isBuiltinValue(binding: Binding): boolean {
  return binding.kind === 'value' && builtinBindings.has(binding)
}
