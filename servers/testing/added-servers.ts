/** Locates the programs installed by `.ci/install-servers`, which Debian lacks or ships only in older versions. */
import { existsSync } from 'node:fs'
import type { PostgresPrograms } from '../postgres/postgres-server.ts'

/** Returns the path of an executable, or null if it is not installed. */
export function addedProgram(
  server: 'postgresql' | 'postgresql-12.3' | 'mysql' | 'valkey' | 'couchdb' | 'consul' | 'garage' | `node${number}` | 'node-latest',
  program: string,
): string | null {
  const file = `/opt/counterpoint/${server}/bin/${program}`
  return existsSync(file) ? file : null
}

export function newerPostgres(): PostgresPrograms | null {
  return findPostgres('postgresql')
}

/** Returns PostgreSQL 12.3, whose serializable level allows G2-item (Jepsen, 2020). */
export function findFaultyPostgres(): PostgresPrograms | null {
  return findPostgres('postgresql-12.3')
}

function findPostgres(folder: 'postgresql' | 'postgresql-12.3'): PostgresPrograms | null {
  const [initdb, postgres] = [addedProgram(folder, 'initdb'), addedProgram(folder, 'postgres')]
  return initdb !== null && postgres !== null ? { initdb, postgres } : null
}

export const addedRemedy = 'run .ci/install-servers where micromamba is installed'
