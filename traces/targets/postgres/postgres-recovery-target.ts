/** The `postgres-recovery` target, which replays the early acknowledgement of the `recovery` model on a server that it crashes. */

import { postgresPrograms, postgresRemedy, startPostgres } from '../../../servers/postgres/postgres-server.ts'
import { requireInstalled } from '../../../servers/require-installed.ts'
import { levelFor, openInSandbox, requirePrivate, type Target } from '../../replay/target.ts'
import { PostgresRecovery, recoverySettings } from './postgres-recovery.ts'
import { recoveryPlan } from './recovery-plan.ts'

const levels = ['synchronous_commit off', 'synchronous_commit on'] as const

export const postgresRecoveryTarget: Target = {
  name: 'postgres-recovery',
  about: 'a PostgreSQL server that crashes and recovers (a private server)',
  models: ['recovery'],
  levels,
  missing: () => (postgresPrograms() === null ? postgresRemedy : null),
  plan: recoveryPlan,
  open: (options, _, { trace: { constants } }) =>
    openInSandbox('postgres-recovery', options, async ({ sandbox }) => {
      requirePrivate(options, 'postgres-recovery crashes its server, which must be a private one')
      const level = levelFor('recovery', levels, options)
      const programs = requireInstalled(postgresPrograms(), postgresRemedy)
      const { port } = await startPostgres(sandbox(), programs, [...recoverySettings, level.replace(' ', '=')])
      const size = { transactions: Number(constants['transactions']), pages: Number(constants['pages']) }
      return { adapter: new PostgresRecovery(port, level, size), where: 'table counters' }
    }),
}
