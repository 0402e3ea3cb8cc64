/** Tests server detection against responses recorded from real servers. */

import { describe, expect, it } from 'vitest'
import { queryServerInfo, rollbackLevel } from '../../../servers/innodb/innodb-scratch-schema.ts'
import type { SqlSessions } from '../../../servers/sql/sql-sessions.ts'
import { effectiveLevel, headingOf } from './innodb-targets.ts'

type Recorded = readonly [version: string, ...settings: readonly (readonly string[])[]]

const recorded = {
  'MariaDB 10.11': ['10.11.19-MariaDB-0+deb12u1', ['innodb_snapshot_isolation', 'OFF']],
  'MariaDB 11.8': ['11.8.9-MariaDB-0+deb13u1 from Debian', ['innodb_snapshot_isolation', 'ON']],
  'MySQL 9.6': ['9.6.0'],
} satisfies Readonly<Record<string, Recorded>>

function server(name: keyof typeof recorded): ReturnType<typeof queryServerInfo> {
  const [version, ...settings]: Recorded = recorded[name]
  const sessions: Pick<SqlSessions, 'query' | 'close'> = {
    query: async (statement) => (statement === 'select version()' ? [[version]] : settings),
    close: async () => {},
  }
  return queryServerInfo(async () => sessions as SqlSessions)
}

describe('the heading of a replay', () => {
  it.each([
    ['mariadb', 'MariaDB 11.8', 'MariaDB 11.8.9'],
    ['mysql', 'MySQL 9.6', 'MySQL 9.6.0'],
  ] as const)('names the actual product for --on %s with %s', async (target, name, heading) => {
    expect(headingOf(target, await server(name))).toBe(heading)
  })

  it.each([
    ['MariaDB 10.11', 'repeatable read', 'repeatable read without innodb_snapshot_isolation'],
    ['MariaDB 11.8', 'repeatable read', 'repeatable read with innodb_snapshot_isolation'],
    ['MariaDB 11.8', rollbackLevel, `${rollbackLevel}, with innodb_snapshot_isolation`],
    ['MariaDB 11.8', 'serializable', 'serializable'],
    ['MySQL 9.6', 'repeatable read', 'repeatable read'],
  ] as const)('shows the effective level on %s for %s', async (name, level, inForce) => {
    expect(effectiveLevel(level, await server(name))).toBe(inForce)
  })
})

describe('the error message', () => {
  it('suggests --on mariadb if the mysql target finds MariaDB', async () => {
    const found = await server('MariaDB 10.11')
    expect(() => headingOf('mysql', found)).toThrow('--on mysql: this server is MariaDB 10.11.19; use --on mariadb')
  })

  it('names a setting that the server lacks', async () => {
    const found = await server('MySQL 9.6')
    const level = 'repeatable read with innodb_snapshot_isolation'
    expect(() => effectiveLevel(level, found)).toThrow(`--level ${level}: MySQL 9.6.0 has no such setting`)
  })
})
