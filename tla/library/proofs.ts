/** The module TLAPS. Proofs are not checked, so its pragmas only let a specification with proofs load. */
import { plain } from '../semantics/scope.ts'
import { type BuiltinModule, constant, defineModule } from './module.ts'

const tactics = ['Zenon', 'Auto', 'Force', 'SimplifyAndSolve', 'Simplification', 'Blast']
const provers = ['SMT', 'CVC3', 'Yices', 'veriT', 'Z3', 'Spass', 'Zenon', 'Isa', 'AllProvers', 'AllSMT', 'AllIsa']

/** Defines proof pragmas with these names, as operators that always equal TRUE. */
const definePragmas = (names: readonly string[], arity = 0): BuiltinModule['operators'] =>
  Object.fromEntries(names.map((name) => [name, arity === 0 ? constant(true) : plain(() => true, new Array<number>(arity).fill(0))]))

export const tlaps: BuiltinModule = defineModule({
  operators: {
    ...definePragmas(tactics.flatMap((tactic) => ['', 'Slow', 'Slower', 'Slowest'].map((speed) => speed + tactic))),
    ...definePragmas(provers),
    ...definePragmas([
      'SimpleArithmetic',
      'LS4',
      'PTL',
      'PropositionalTemporalLogic',
      'IsaWithSetExtensionality',
      'VerySlowZenon',
      'AutoBlast',
    ]),
    ...definePragmas(['IsaM', ...provers.map((prover) => `${prover}T`)], 1),
    ...definePragmas(['IsaMT'], 2),
  },
  optional: {
    operators: {
      ...definePragmas(['CVC4', 'Zipper', 'ExpandENABLED', 'ExpandCdot', 'AutoUSE', 'Lambdify']),
      ...definePragmas(['ENABLEDaxioms', 'ENABLEDrewrites', 'ENABLEDrules', 'LevelComparison']),
      ...definePragmas(['CVC4T', 'ZipperT', 'LS4T'], 1),
    },
  },
})
