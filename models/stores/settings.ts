/** The dimensions by which surveys classify data stores. */

export const settings = {
  control: { default: 'locks', oneOf: ['none', 'locks', 'mvcc', 'serial'], about: 'what keeps two updates of a record apart' },
  storage: { default: 'synced', oneOf: ['memory', 'flushed', 'synced'], about: 'where changes are: in memory, soon on disk, on disk' },
  replication: { default: 'sync', oneOf: ['async', 'both', 'sync'], about: 'who has what is acknowledged: one server, two, all reached' },
  scope: { default: 'all', oneOf: ['record', 'group', 'all'], about: 'what one change can span: a record, records of one group, any' },
  failover: {
    default: 'fenced',
    oneOf: ['none', 'alone', 'elected', 'fenced', 'peers'],
    about: 'who replaces a leader: nobody; who misses it; who is elected; the same, once the old one has stopped; there is no leader',
  },
  reads: { default: 'leader', oneOf: ['leader', 'any', 'quorum'], about: 'where clients read: where they write, at any server, at two' },
  standIns: { default: false, about: 'whether others keep what is for servers that are not reached, and count for these' },
} as const

export type Settings = {
  readonly [K in keyof typeof settings]: (typeof settings)[K] extends { readonly oneOf: readonly (infer V)[] } ? V : boolean
}
