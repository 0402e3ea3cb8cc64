/** Locates the programs installed by `.ci/install-servers`, which Debian lacks or ships only in older versions. */
import { existsSync } from 'node:fs'
import type { PostgresPrograms } from '../postgres/postgres-server.ts'

/** Returns the path of an executable, or null if it is not installed. */
export function addedProgram(
  server: 'postgresql' | 'mysql' | 'valkey' | 'couchdb' | 'consul' | 'garage' | `node${number}` | 'node-latest',
  program: string,
): string | null {
  const file = `/opt/counterpoint/${server}/bin/${program}`
  return existsSync(file) ? file : null
}

export function newerPostgres(): PostgresPrograms | null {
  const [initdb, postgres] = [addedProgram('postgresql', 'initdb'), addedProgram('postgresql', 'postgres')]
  return initdb !== null && postgres !== null ? { initdb, postgres } : null
}

export const addedRemedy = 'run .ci/install-servers where micromamba is installed'
