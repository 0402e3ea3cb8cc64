/** The `postgres` target, which replays traces of the `transactions` model. */

import { postgresScratchSchema } from '../../../servers/postgres/postgres-scratch-schema.ts'
import { connect, connectTo, postgresPrograms, postgresRemedy, startPostgres } from '../../../servers/postgres/postgres-server.ts'
import { parsePostgresUrl } from '../../../servers/postgres/postgres-url.ts'
import { requireInstalled } from '../../../servers/require-installed.ts'
import { sqlLevels } from '../../../servers/sql/scratch-schema.ts'
import { SqlTransactions } from '../../replay/sql/sql-transactions.ts'
import { openInSandbox, type Target } from '../../replay/target.ts'
import { transactionsPlan } from '../../replay/transactions/plan.ts'
import { workloadOf } from '../../replay/transactions/requests.ts'

const defaultLevel = 'read committed'

export const postgresTarget: Target = {
  name: 'postgres',
  about: 'PostgreSQL: a private server, or your own',
  models: ['transactions'],
  levels: [defaultLevel, ...sqlLevels.filter((level) => level !== defaultLevel)],
  acceptsUrl: true,
  missing: () => (postgresPrograms() === null ? postgresRemedy : null),
  plan: transactionsPlan,
  open: (options, _scenario, replayed) =>
    openInSandbox('postgres', options, async ({ sandbox, name }) => {
      const { url, level = defaultLevel, keep } = options
      if (url !== undefined) {
        const { config, warnings } = parsePostgresUrl(url)
        const schema = await postgresScratchSchema(() => connect(config), name, false)
        return { adapter: new SqlTransactions(schema, level, keep, workloadOf(replayed)), where: schema.where, warnings }
      }
      const { port } = await startPostgres(sandbox(), requireInstalled(postgresPrograms(), postgresRemedy))
      const schema = await postgresScratchSchema(() => connectTo(port), name)
      return { adapter: new SqlTransactions(schema, level, keep, workloadOf(replayed)), where: schema.where }
    }),
}
