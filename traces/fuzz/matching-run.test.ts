import { expect, it } from 'vitest'
import { check, defineModel } from '../../checker/index.ts'
import type { TraceDocument } from '../document/format.ts'
import { replay } from '../document/replay.ts'
import { replayOn } from '../replay/replayer.ts'
import { scenarioOf } from '../replay/target.ts'
import { implementation } from './implementation.ts'

type Account = { calls: number; charged: number }

const model = defineModel({
  name: 'charges',
  about: 'A request is sent twice',
  constants: { deduplicates: false, isChecked: true, limit: 1 },
  state: () => ({ calls: 0, charged: 0 }),
  actions: (on, c) => ({
    charge: on.action({
      when: (s) => s.calls < 2,
      then: (s) => {
        s.calls += 1
        s.charged = c.deduplicates ? 1 : s.calls
      },
    }),
  }),
  properties: (on, c) => ({ bounded: on.always('charges are bounded', (s) => !c.isChecked || s.charged <= c.limit || 'a prediction') }),
})

// With a limit of 0, no design is correct.
it.each<readonly [string, keyof Account, readonly number[], number]>([
  ['reproduced', 'charged', [1, 2], 1],
  ['prevented', 'charged', [1, 1], 1],
  ['inconclusive', 'charged', [1, 7], 1],
  ['inconclusive', 'calls', [1, 1], 1],
  ['reproduced', 'charged', [1], 0],
  ['inconclusive', 'calls', [0], 0],
])('a trace without bugs is %s if the adapter sees %s, the charges are %j and the limit is %i', async (verdict, field, charges, limit) => {
  const replayed = replay(model, check(model, { constants: { limit } }).violations[0]?.trace as TraceDocument)
  const target = implementation<Account, Account>({
    name: 'account',
    model,
    start: () => ({ calls: 0, charged: 0 }),
    actions: { charge: (account) => Object.assign(account, { charged: charges[account.calls], calls: account.calls + 1 }) },
    see: { real: (account) => account[field], model: (s) => s[field] },
  })
  const scenario = scenarioOf(target, replayed)
  const { adapter } = await target.open({}, scenario, replayed)
  expect(await replayOn(adapter, scenario)).toMatchObject({ verdict, reason: expect.not.stringContaining('a prediction') })
})
