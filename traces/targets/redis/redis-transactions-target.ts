/** The `redis-transactions` target, which replays traces of the `transactions` model. */
import { UserError } from '../../../checker/index.ts'
import { describeKeys, keyPrefixOf, redisFor, redisProgram, redisRemedy } from '../../../servers/redis/redis-server.ts'
import type { Replay } from '../../document/replay.ts'
import type { Scenario } from '../../replay/scenario.ts'
import { openInSandbox, rejectKeepOption, type Target } from '../../replay/target.ts'
import { transactionsPlan } from '../../replay/transactions/plan.ts'
import { workloadOf } from '../../replay/transactions/requests.ts'
import { RedisTransactions, transactionLevels } from './redis-transactions.ts'

export const redisTransactionsTarget: Target = {
  name: 'redis-transactions',
  about: 'transactions in Redis: a private server, or your own',
  models: ['transactions'],
  levels: transactionLevels,
  acceptsUrl: true,
  missing: () => (redisProgram() === null ? redisRemedy : null),
  plan: planWithoutLocks,
  open: (options, _scenario, replayed) =>
    openInSandbox('redis-transactions', options, async ({ sandbox, name }) => {
      rejectKeepOption('redis-transactions', options)
      const { keep = false } = options
      const level = transactionLevels.find((one) => one === options.level) ?? transactionLevels[0]
      const { address, warnings } = await redisFor(options, sandbox)
      return {
        adapter: new RedisTransactions(address, { level, root: keyPrefixOf(name), keep, keyspace: workloadOf(replayed) }),
        where: describeKeys(name, options),
        warnings,
      }
    }),
}

/**
 * Plans the replay of a transaction trace on Redis.
 * @throws UserError `bad-option` if a wait for a lock times out
 */
function planWithoutLocks(replayed: Replay): Scenario {
  const scenario = transactionsPlan(replayed)
  const timeout = scenario.steps.find(({ step }) => step.kind === 'expire')
  if (timeout !== undefined)
    throw new UserError(
      'bad-option',
      `in step ${timeout.of}, a wait for a lock times out, but Redis transactions take no locks; use a SQL target`,
    )
  return scenario
}
