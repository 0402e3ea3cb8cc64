/** Application code. It knows nothing of the checker. */
import { assign, setup } from 'xstate'

export const searchBox = setup({
  types: {
    context: {} as { query: string; shown: string | undefined },
    events: {} as { type: 'typed'; query: string } | { type: 'answered'; query: string },
  },
  guards: { isWanted: () => true },
}).createMachine({
  id: 'searchBox',
  context: { query: '', shown: undefined },
  initial: 'idle',
  on: { typed: { target: '.loading', actions: assign({ query: ({ event }) => event.query }) } },
  states: {
    idle: {},
    loading: { on: { answered: { guard: 'isWanted', target: 'showing', actions: assign({ shown: ({ event }) => event.query }) } } },
    showing: {},
  },
})

/** Ignores the answers to earlier queries. */
export const fixedSearchBox = searchBox.provide({ guards: { isWanted: ({ context, event }) => event.query === context.query } })
