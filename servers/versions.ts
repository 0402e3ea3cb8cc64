/** The tested versions of each system, used in the manual and in replay headings. */

export type SystemName =
  | 'PostgreSQL'
  | 'MariaDB'
  | 'MySQL'
  | 'Redis'
  | 'Valkey'
  | 'memcached'
  | 'CouchDB'
  | 'etcd'
  | 'ZooKeeper'
  | 'Consul'
  | 'Garage'
  | '@markwylde/liferaft'
  | '@coaty/consensus.raft'
  | 'yjs'

/**
 * The versions of each system on which the tests, or the surveys of docs/results/replay.md, were run. A later release of the same series
 * counts as tried: `15` is every PostgreSQL 15. docs/reference/replay-targets.md lists them.
 */
export const triedVersions: Readonly<Record<SystemName, readonly string[]>> = {
  PostgreSQL: ['13', '15', '16', '17', '18'],
  MariaDB: ['10.11', '11.8'],
  MySQL: ['9.6', '9.7'],
  Redis: ['7.0', '8.8'],
  Valkey: ['9.1'],
  memcached: ['1.6'],
  CouchDB: ['3.3'],
  etcd: ['3.4', '3.5'],
  ZooKeeper: ['3.8', '3.9'],
  Consul: ['1.7'],
  Garage: ['2.2'],
  '@markwylde/liferaft': ['1.4'],
  '@coaty/consensus.raft': ['1.0'],
  yjs: ['13.6'],
}

/** Formats a product name and version, such as `PostgreSQL 15.18` or `PostgreSQL 12.22 (untried version)`. */
export function withVersion(system: SystemName, version: string): string {
  const isTried = version === '' || triedVersions[system].some((series) => `${version}.`.startsWith(`${series}.`))
  return `${system} ${version}${isTried ? '' : ' (untried version)'}`.trimEnd()
}
