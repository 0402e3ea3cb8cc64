import { defineModel } from '../define-model.ts'
import { Machine } from '../engine/machine.ts'
import { program } from '../language/program.ts'
import { bag, bags, cell } from '../language/slots.ts'

/** The slots that stand for inboxes in `createInboxMachine`. The first two are of one family. */
export const inboxSlots: readonly number[] = [1, 2, 3]

/** Creates a machine without actions, whose states have a cell and three bags of numbers. */
export function createInboxMachine(): Machine {
  const state = () => ({ at: cell(0), pair: bags<number>(2), single: bag<number>() })
  const model = defineModel({ name: 'inboxes', about: '', state, actions: () => ({}), properties: () => ({}) })
  return new Machine(program(model), { checkPurity: false, memoize: true })
}
