/** The `mariadb` and `mysql` targets, which replay traces of the `transactions` model. */
import { UserError } from '../../../checker/index.ts'
import {
  type InnodbServer,
  innodbScratchSchema,
  queryServerInfo,
  rollbackLevel,
  snapshotLevels,
  startOptions,
} from '../../../servers/innodb/innodb-scratch-schema.ts'
import {
  connect,
  connectTo,
  type InnodbPrograms,
  mariadbPrograms,
  mariadbRemedy,
  mysqlPrograms,
  mysqlRemedy,
  startInnodb,
} from '../../../servers/innodb/innodb-server.ts'
import { innodbSessions } from '../../../servers/innodb/innodb-sessions.ts'
import { parseInnodbUrl } from '../../../servers/innodb/innodb-url.ts'
import { requireInstalled } from '../../../servers/require-installed.ts'
import { sqlLevels } from '../../../servers/sql/scratch-schema.ts'
import type { SqlSessions } from '../../../servers/sql/sql-sessions.ts'
import { privateTimeoutMs, targetTimeoutMs } from '../../../servers/timeout.ts'
import { withVersion } from '../../../servers/versions.ts'
import type { Replay } from '../../document/replay.ts'
import { SqlTransactions } from '../../replay/sql/sql-transactions.ts'
import { type OpenTarget, openInSandbox, type Target, type TargetOptions } from '../../replay/target.ts'
import { transactionsPlan } from '../../replay/transactions/plan.ts'
import { workloadOf } from '../../replay/transactions/requests.ts'

const defaultLevel = 'repeatable read'
const levels = [defaultLevel, ...sqlLevels.filter((level) => level !== defaultLevel)]

export const mariadbTarget: Target = {
  name: 'mariadb',
  about: 'MariaDB with InnoDB: a private server, or your own',
  models: ['transactions'],
  levels: [...levels, ...Object.values(snapshotLevels), rollbackLevel],
  acceptsUrl: true,
  missing: () => (mariadbPrograms() === null ? mariadbRemedy : null),
  plan: transactionsPlan,
  open: (options, _scenario, replayed) =>
    openDatabase('mariadb', options, replayed, () => requireInstalled(mariadbPrograms(), mariadbRemedy)),
}

export const mysqlTarget: Target = {
  name: 'mysql',
  about: 'MySQL with InnoDB: a private server, or your own',
  models: ['transactions'],
  levels: [...levels, rollbackLevel],
  acceptsUrl: true,
  missing: () => (mysqlPrograms() === null ? mysqlRemedy : null),
  plan: transactionsPlan,
  open: (options, _scenario, replayed) => openDatabase('mysql', options, replayed, () => requireInstalled(mysqlPrograms(), mysqlRemedy)),
}

function openDatabase(
  target: 'mariadb' | 'mysql',
  options: TargetOptions,
  replayed: Replay,
  programs: () => InnodbPrograms,
): Promise<OpenTarget> {
  const { url, level = defaultLevel, keep } = options
  return openInSandbox(target, options, async ({ sandbox, name }) => {
    const startupOptions = startOptions(level)
    if (url !== undefined && startupOptions.length > 0)
      throw new UserError('bad-option', `${level} requires a server startup option (${startupOptions.join(' ')}); remove --target`)
    const external = url === undefined ? null : parseInnodbUrl(url)
    const port = external === null ? (await startInnodb(sandbox(), programs(), startupOptions)).port : 0
    const openSessions = (): Promise<SqlSessions> =>
      external === null
        ? innodbSessions(() => connectTo({ port }), privateTimeoutMs)
        : innodbSessions(() => connect(external.config), targetTimeoutMs)
    const server = await queryServerInfo(openSessions)
    const defersSnapshot = replayed.trace.constants['control'] === 'innodb-repeatable-read'
    const schema = innodbScratchSchema(openSessions, headingOf(target, server), name, defersSnapshot)
    return {
      adapter: new SqlTransactions(schema, effectiveLevel(level, server), keep, workloadOf(replayed)),
      where: schema.where,
      warnings: external?.warnings ?? [],
    }
  })
}

/**
 * Returns the server's display name.
 * @throws UserError `bad-option` if the server is the other product
 */
export function headingOf(target: 'mariadb' | 'mysql', { product, version }: InnodbServer): string {
  const fitting = product.toLowerCase()
  if (target === fitting) return withVersion(product, version)
  throw new UserError('bad-option', `--on ${target}: this server is ${product} ${version}; use --on ${fitting}`)
}

/**
 * Returns the level that transactions actually run at, given the server's default for `innodb_snapshot_isolation`.
 *
 * @throws UserError `bad-option` if the level needs a setting that the server lacks
 */
export function effectiveLevel(level: string, { product, version, detects }: InnodbServer): string {
  if (detects !== null && level === defaultLevel) return snapshotLevels[detects]
  if (detects !== null) return level === rollbackLevel ? `${level}${snapshotLevels[detects].replace(defaultLevel, ',')}` : level
  if (Object.values(snapshotLevels).some((one) => one === level))
    throw new UserError('bad-option', `--level ${level}: ${product} ${version} has no such setting`)
  return level
}
