import { expect, it } from 'vitest'
import { findSavedBuiltIns } from '../checker/language/saved-built-ins.ts'
import { history, register, sessions, transactions, wholeHistory } from '../properties/index.ts'
import { defineModel, monitor, program } from './checker.ts'

it('the consistency monitors fit the budget of the search for saved built-ins', () => {
  const model = defineModel({
    name: 'monitors',
    about: '',
    state: () => ({
      history: monitor(history(register)),
      sessions: monitor(sessions(register)),
      transactions: monitor(transactions()),
      whole: monitor(wholeHistory(register)),
    }),
    actions: (on) => ({ idle: on.action({ then: () => {} }) }),
    properties: (on) => ({ trivial: on.always(() => true) }),
  })
  expect(findSavedBuiltIns(program(model))).toEqual({ isNative: false, isCloning: false })
})
