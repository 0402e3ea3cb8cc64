import { growOnlySet } from 'counterpoint/histories'

const env = { DATABASE_URL: 'postgres://app@db/app', REPLICA_URLS: 'postgres://app@replica-0/app postgres://app@replica-1/app' }

export default {
  programs: {
    api: { entry: new URL('comments.mjs', import.meta.url), count: 2, env },
    db: { server: 'postgres', prepare: 'create table comments (id int primary key)' },
    replica: { replicaOf: 'db', count: 2 },
  },
  calls: {
    add: (api, id) => api.addComment(id),
    read: (api) => api.listComments(),
  },
  consistency: { spec: growOnlySet, levels: ['read-your-writes', 'monotonic-reads', 'no-lost-writes'] },
}
