import { expect, test } from 'vitest'
import { program, type State, simulation, type Transition, type Variant } from '../../checker/index.ts'
import { seeded } from '../../core/random.ts'
import { models } from '../../models/index.ts'
import { loadStarter } from '../systems/testing/starters.ts'
import { executionOf } from './execution.ts'

const protocols = ['raft', 'dynamo', 'transactions', 'replication', 'chubby']
const editable = await Promise.all(protocols.map(loadStarter))
const narrated = [...models.filter(({ name, spec }) => spec.display || protocols.some((one) => name.startsWith(one))), ...editable]

test.each(narrated)('$name narrates every step of a random walk, with each bug and instance', (model) => {
  const random = seeded(Number(process.env['FUZZ_SEED'] ?? 1))
  const variants: Variant[] = [{}, ...Object.keys(model.bugs).map((bug) => ({ bugs: [bug] })), ...model.instances]
  for (const { constants = {}, bugs = [] } of variants) {
    const sim = simulation(program(model, { constants, bugs }))
    const initial = sim.initialStates()
    const states = [initial[random(initial.length)] as State]
    const transitions: Transition[] = []
    while (transitions.length < 40) {
      const enabled = sim.transitions(states.at(-1) as State).filter(({ after }) => sim.inside(after))
      if (enabled.length === 0) break
      const taken = enabled[random(enabled.length)] as Transition
      transitions.push(taken)
      states.push(taken.after)
    }
    const { steps, displays, narrationErrors } = executionOf({ program: sim.program, states, transitions })
    const faults = sim.program.actions.flatMap(({ name, drops, networkFault }) => (drops || networkFault ? [name] : []))
    const sentences = steps.flatMap(({ action, sentence }) => (faults.includes(action) ? [] : [`${action}: ${sentence}`]))
    const labels = steps.flatMap(({ operations }) => operations.flatMap(({ label }) => label ?? []))
    const where = JSON.stringify({ constants, bugs })
    expect(narrationErrors, where).toBeUndefined()
    expect(displays, where).toHaveLength(states.length)
    const texts = [...sentences, ...labels, ...(displays ?? []).flat().map((participant) => JSON.stringify(participant))]
    expect(
      texts.filter((text) => /undefined|\bnull\b|NaN|\[object/.test(text)),
      where,
    ).toEqual([])
  }
})
