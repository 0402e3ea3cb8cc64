/** The `postgres` target, which replays traces of the `transactions` model. */
import { sqlLevels } from '../sql/sql-place.ts'
import { SqlTransactions } from '../sql/sql-transactions.ts'
import { openInSandbox, required, type Target } from '../target.ts'
import { transactionsPlan } from '../transactions/plan.ts'
import { postgresPlace } from './postgres-place.ts'
import { connect, connectTo, postgresPrograms, postgresRemedy, startPostgres } from './postgres-server.ts'
import { parsePostgresUrl } from './postgres-url.ts'

const usualLevel = 'read committed'

export const postgresTarget: Target = {
  name: 'postgres',
  about: 'PostgreSQL: a private server, or your own',
  models: ['transactions'],
  levels: [usualLevel, ...sqlLevels.filter((level) => level !== usualLevel)],
  acceptsUrl: true,
  missing: () => (postgresPrograms() === null ? postgresRemedy : null),
  plan: transactionsPlan,
  open: (options) =>
    openInSandbox('postgres', options, async ({ sandbox, name }) => {
      const { url, level = usualLevel, keep } = options
      if (url !== undefined) {
        const { config, warnings } = parsePostgresUrl(url)
        const place = await postgresPlace(() => connect(config), name, false)
        return { adapter: new SqlTransactions(place, level, keep), where: place.where, warnings }
      }
      const { port } = await startPostgres(sandbox(), required(postgresPrograms(), postgresRemedy))
      const place = await postgresPlace(() => connectTo(port), name)
      return { adapter: new SqlTransactions(place, level, keep), where: place.where }
    }),
}
