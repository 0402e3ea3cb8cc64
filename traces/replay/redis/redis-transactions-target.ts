/** The `redis-transactions` target, which replays traces of the `transactions` model. */
import { openInSandbox, rejectKeepOption, type Target } from '../target.ts'
import { transactionsPlan } from '../transactions/plan.ts'
import { describeKeys, keyPrefixOf, redisFor, redisProgram, redisRemedy } from './redis-server.ts'
import { RedisTransactions, transactionLevels } from './redis-transactions.ts'

export const redisTransactionsTarget: Target = {
  name: 'redis-transactions',
  about: 'transactions in Redis: a private server, or your own',
  models: ['transactions'],
  levels: transactionLevels,
  acceptsUrl: true,
  missing: () => (redisProgram() === null ? redisRemedy : null),
  plan: transactionsPlan,
  open: (options) =>
    openInSandbox('redis-transactions', options, async ({ sandbox, name }) => {
      rejectKeepOption('redis-transactions', options)
      const { keep = false } = options
      const level = transactionLevels.find((one) => one === options.level) ?? transactionLevels[0]
      const { address, warnings } = await redisFor(options, sandbox)
      return {
        adapter: new RedisTransactions(address, { level, root: keyPrefixOf(name), keep }),
        where: describeKeys(name, options),
        warnings,
      }
    }),
}
