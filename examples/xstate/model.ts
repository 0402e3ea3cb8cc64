import { defineModel } from 'counterpoint'
import { initialTransition, transition } from 'xstate'
import { fixedSearchBox, searchBox } from './search-box.ts'

export default defineModel({
  name: 'search-box',
  about: 'A user types while the answers of a server arrive in any order',
  bugs: { 'any-answer': 'The box shows the first answer that arrives' },
  state: (_, bug) => ({ box: initialTransition(bug('any-answer') ? searchBox : fixedSearchBox)[0], pending: new Set<string>() }),
  actions: (on, _, bug) => {
    const machine = bug('any-answer') ? searchBox : fixedSearchBox
    return {
      type: on.action({
        each: ['cat', 'car'],
        then: (s, query) => {
          s.box = transition(machine, s.box, { type: 'typed', query })[0]
          s.pending.add(query)
        },
      }),
      answer: on.action({
        over: (s) => s.pending,
        then: (s, query) => {
          s.pending.delete(query)
          s.box = transition(machine, s.box, { type: 'answered', query })[0]
        },
      }),
    }
  },
  properties: (on) => ({
    current: on.always('the results belong to the query', ({ box }) => !box.matches('showing') || box.context.shown === box.context.query),
    shows: on.sometimes('results are shown', ({ box }) => box.matches('showing')),
  }),
})
