/** Takes the fair phases of the walks that run on a machine. */
import { isUserError } from '../../../core/errors.ts'
import type { ActionCall } from '../../engine/action-table.ts'
import { claimsOf } from '../../liveness/decide.ts'
import { isSameState } from '../../search/error-trace.ts'
import { findInRandomOrder, type PathWalker, type SimulatedPath, type SimulatedStep, type StepOption } from '../walker.ts'
import { type Claim, Claims } from './claims.ts'
import type { PolicyController } from './controllers.ts'
import { FairPhase, type FairWalk, type StepOutcome } from './fair-phase.ts'
import { rethrowIfFatal } from './fatal-errors.ts'
import type { Fractions } from './policy.ts'

export interface BranchResult {
  /** The steps that the fair phase has taken. */
  readonly added: readonly SimulatedStep[]
  /** The number of steps from the initial state to the end of the phase. */
  readonly length: number
  /** All of those steps if they seem to show a violation or an error, and otherwise `null`. */
  readonly script: readonly ActionCall[] | null
}

export class MachineBranch implements FairWalk<StepOption> {
  readonly claims: Claims<Int32Array>
  readonly #controller: PolicyController
  readonly #walker: PathWalker
  readonly #phase: FairPhase<StepOption>
  #first: Int32Array = new Int32Array()
  #steps: SimulatedStep[] = []
  /** The position at which the fair phase began. */
  #start = 0

  constructor(controller: PolicyController, random: Fractions) {
    this.#controller = controller
    this.#walker = controller.walker
    this.claims = new Claims(listClaims(controller.walker))
    this.#phase = new FairPhase(controller.walker.machine.program, this, random)
  }

  get position(): number {
    return this.#steps.length
  }

  get isExhausted(): boolean {
    return this.#controller.size.oversized !== null
  }

  get #state(): Int32Array {
    return this.#steps.at(-1)?.after ?? this.#first
  }

  /** Takes a fair phase from the controller's last walk; see `FairPhase.run`. */
  run(path: SimulatedPath, maxDepth: number, stepsMax: number): BranchResult {
    const steps = [...path.steps]
    this.#first = this.#walker.firstState(path)
    this.#steps = steps
    this.#start = steps.length
    let isSuspect = true
    try {
      for (let position = 0; position <= steps.length; position++) this.claims.record(steps[position - 1]?.after ?? this.#first, position)
      isSuspect = this.#phase.run(maxDepth, stepsMax) !== 'cut'
    } catch (error) {
      // The confirmation repeats a model's error, with its trace.
      rethrowIfFatal(error)
      if (!isUserError(error)) throw error
    }
    const { instances } = this.#walker.machine.actions
    const script = isSuspect ? steps.map((step) => instances[step.findInstance()] as ActionCall) : null
    return { added: steps.slice(this.#start), length: steps.length, script }
  }

  identifyState(): string {
    // The IDs of values depend on the earlier walks, and so would the collisions of a hash.
    return this.#state.join()
  }

  rewind(position: number): void {
    this.#steps.length = position
    this.#start = position
  }

  listEnabled(boundAction: number): readonly StepOption[] {
    this.#controller.calls++
    const state = this.#state
    return this.#walker.listOptions(boundAction, state).filter((option) => this.#walker.isEnabled(option, state))
  }

  attempt(_: number, option: StepOption, choices: Fractions): StepOutcome {
    this.#controller.calls++
    const walker = this.#walker
    const { space, checker } = walker.search
    const before = this.#state
    let hasExit = false
    const append = (step: SimulatedStep): boolean => {
      if (isSameState(step.after, before)) return false
      // The step is appended first, so that the confirmation repeats an error in the boundary.
      this.#steps.push(step)
      if (space.boundary?.admits(step.after) !== false) return true
      this.#steps.pop()
      hasExit = true
      return false
    }
    const pick = (count: number): number => Math.floor(choices() * count)
    const step = walker.tryOption(option, before, (instances, attempt) => findInRandomOrder(instances, pick, attempt), append)
    if (step === null) return hasExit ? 'outside' : 'idle'
    const { after } = step
    if (walker.checkStep(before, after)?.length || checker.check(after).some(({ kind }) => kind === 'always')) return 'suspect'
    this.#controller.countState(after)
    this.claims.record(after, this.position)
    return 'taken'
  }
}

function listClaims({ search }: PathWalker): (Claim<Int32Array> | null)[] {
  return claimsOf(search).map(({ kind, cases, tests, steps }) => {
    const [check, from = null] = tests.map((test) => (state: Int32Array) => test.ask(state)).reverse()
    return kind === 'temporal' || cases !== null || steps.length > 0 || check === undefined ? null : { kind, from, check }
  })
}
