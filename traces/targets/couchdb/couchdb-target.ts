/** The `couchdb` target, which replays traces of the `revision-tree` model. */

import { CouchServer, couchdbProgram, couchdbRemedy } from '../../../servers/couchdb/couchdb.ts'
import { requireInstalled } from '../../../servers/require-installed.ts'
import { revisionsPlan } from '../../replay/revisions/revisions-plan.ts'
import { openInSandbox, rejectKeepOption, requirePrivate, type Target } from '../../replay/target.ts'
import { CouchReplicas, couchdbLevels } from './couchdb-replicas.ts'

export const couchdbTarget: Target = {
  name: 'couchdb',
  about: 'replicas of a document in CouchDB (a private server)',
  models: ['revision-tree'],
  levels: couchdbLevels,
  missing: () => (couchdbProgram() === null ? couchdbRemedy : null),
  plan: revisionsPlan,
  open: (options, { nodes = 2 }) =>
    openInSandbox('couchdb', options, async ({ sandbox }) => {
      rejectKeepOption('couchdb', options)
      requirePrivate(options, 'couchdb runs as a private server')
      const level = couchdbLevels.find((one) => one === options.level) ?? couchdbLevels[0]
      const server = await CouchServer.start(sandbox(), requireInstalled(couchdbProgram(), couchdbRemedy))
      return { adapter: new CouchReplicas(server, nodes, level), where: `${nodes} databases` }
    }),
}
