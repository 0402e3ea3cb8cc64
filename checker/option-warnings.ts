/** Words the warnings for options that have no effect: the downgrades of a `SearchPlan`, and those that depend on a result or a command. */
import type { Program } from './language/program.ts'
import { livenessKinds } from './language/properties.ts'
import { type Downgrade, downgradeReason, type SearchPlan } from './plan.ts'
import type { CheckResult } from './search/result.ts'
import type { CheckOptions } from './strategies/check-options.ts'

/** Options as the user gave them. Defaults that a caller fills in must be left out. */
export type OptionUse = CheckUse | SweepUse | ValidateUse | AssignmentsUse

interface CheckUse {
  readonly kind: 'check'
  readonly options: CheckOptions & { readonly minimize?: boolean }
  readonly result: CheckResult
  /** Builds the checked program with its declared fairness. Called only by the rules that need it. */
  readonly buildProgram: () => Program
  /** The plan for `options`. */
  readonly plan: SearchPlan
  /** The name of the program's VIEW, if it has one. */
  readonly viewName?: string | undefined
}

interface SweepUse {
  readonly kind: 'sweep'
  readonly options: { readonly seed?: number; readonly seeds?: string; readonly workers?: number; readonly failFast?: boolean }
  /** The number of checks in the sweep. */
  readonly checks: number
}

interface ValidateUse {
  readonly kind: 'validate'
  readonly options: { readonly hidden?: readonly string[]; readonly maxHidden?: number }
}

interface AssignmentsUse {
  readonly kind: 'assignments'
  readonly flag: '--set' | '--sweep'
  /** The values of the repeated flag, each as `name=value`. */
  readonly values: readonly string[]
}

/** An option as users write it, and why it has no effect; `false` if it was not given or has an effect. */
type Rule = readonly [option: string, reason: string | false]

/** Returns a sentence for each option that has no effect. An option that only spells out the default, such as `--workers 1`, gets none. */
export function findIneffectiveOptions(use: OptionUse): string[] {
  return applyRules(use).flatMap(([option, reason]) => (reason === false ? [] : [`${option} has no effect: ${reason}.`]))
}

function applyRules(use: OptionUse): readonly Rule[] {
  switch (use.kind) {
    case 'check':
      return applyCheckRules(use)
    case 'sweep': {
      const { seed, seeds, workers = 1, failFast = false } = use.options
      const single = use.checks === 1 && 'there is only one check to run'
      return [
        ['--seed', seed !== undefined && seeds !== undefined && '--seeds sets the seed of every check'],
        ['--workers', workers > 1 && single && `${single}, and each check of a sweep uses one thread`],
        ['--fail-fast', failFast && single],
      ]
    }
    case 'validate': {
      const { hidden = [], maxHidden = Number.POSITIVE_INFINITY } = use.options
      const isUnused = Number.isFinite(maxHidden) && hidden.length === 0
      return [['--max-hidden (maxHidden)', isUnused && 'no action is hidden; name the hidden actions with --hidden']]
    }
    case 'assignments': {
      const nameOf = (assignment: string): string | undefined => assignment.split('=')[0]?.trim()
      return use.values.map((value) => {
        const last = use.values.findLast((other) => nameOf(other) === nameOf(value))
        return [`${use.flag} ${value}`, last !== value && `the later ${use.flag} ${last} replaces it`]
      })
    }
  }
}

function applyCheckRules(use: CheckUse): readonly Rule[] {
  const { options, plan, result, buildProgram, viewName = 'VIEW' } = use
  const planned = (option: Downgrade['option']): string | false => downgradeReason(plan, option) ?? false
  const kinds = Object.values(result.properties).map(({ kind }) => kind)
  const livenessCount = kinds.filter((kind) => livenessKinds.some((liveness) => liveness === kind)).length
  return [
    ['--seed', planned('seed')],
    ['--walks', planned('walks')],
    ['--bug-depth (bugDepth)', planned('bugDepth')],
    ['--max-violations (maxViolations)', planned('maxViolations')],
    ['--no-fairness (fairness: false)', options.fairness === false && explainUnusedFairness(livenessCount, buildProgram)],
    [
      '--minimize',
      options.minimize === true &&
        livenessCount > 0 &&
        livenessCount === kinds.length &&
        'only liveness properties were checked, and their counterexamples are not minimized',
    ],
    ['--workers', (options.workers ?? 1) > 1 && result.workers === 1 && (planned('workers') || explainUnusedWorkers(use))],
    [viewName, planned('view')],
    ['SYMMETRY', planned('symmetry') && `the model was explored without symmetry (${planned('symmetry')})`],
  ]
}

function explainUnusedFairness(livenessCount: number, buildProgram: () => Program): string | false {
  if (livenessCount === 0) return 'fairness applies only to liveness properties, and none was checked'
  const { actions, fairSteps } = buildProgram()
  const isDeclared = fairSteps.length > 0 || actions.some(({ fair, unit }) => fair !== null || unit !== undefined)
  return !isDeclared && 'the model declares no fairness'
}

/** A breadth-first search adds a worker for every 50,000 states. Well above that, a single thread means that none could be added. */
const parallelFromStates = 200_000

/** Returns `false` if the search could have used more threads but finished before it needed them. */
function explainUnusedWorkers({ options, result }: CheckUse): string | false {
  if (result.strategy !== 'bfs') return false
  // A resumed search may have had little left to explore.
  const isLarge = result.distinct >= parallelFromStates && !options.journal?.saved
  return (
    isLarge &&
    'the search used one thread; each additional worker needs a core and 128 MB of the memory limit, and a state must fit in 128 bits'
  )
}
