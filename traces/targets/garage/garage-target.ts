/** The `garage` target, which replays traces of the `dynamo` model. */

import { consistencyModes } from '../../../servers/garage/consistency-modes.ts'
import { GarageCluster } from '../../../servers/garage/garage-cluster.ts'
import { bucketName, type GarageApi, garageProgram, garageRemedy } from '../../../servers/garage/garage-node.ts'
import { requireInstalled } from '../../../servers/require-installed.ts'
import type { TraceDocument } from '../../document/format.ts'
import { levelFor, openInSandbox, rejectKeepOption, requirePrivate, type Target } from '../../replay/target.ts'
import { GarageAdapter } from './garage-adapter.ts'
import { garagePlan, modeOf } from './garage-plan.ts'

const levels = ['as in the trace', ...consistencyModes, 'last writer wins'] as const

export const garageTarget: Target = {
  name: 'garage',
  about: 'quorums and siblings in Garage (a private cluster)',
  models: ['dynamo'],
  levels,
  missing: () => (garageProgram() === null ? garageRemedy : null),
  plan: garagePlan,
  open: (options, { nodes = 3 }, { trace }) =>
    openInSandbox('garage', options, async (resources) => {
      rejectKeepOption('garage', options)
      requirePrivate(options, 'garage cuts the links between nodes, which requires private servers')
      const level = levelFor('dynamo', levels, options)
      const mode = consistencyModes.find((one) => one === level) ?? modeOf(trace)
      const cluster = await GarageCluster.start(resources, {
        program: requireInstalled(garageProgram(), garageRemedy),
        replicas: nodes,
        mode,
      })
      return {
        adapter: new GarageAdapter(cluster, level === 'last writer wins' ? 's3' : chooseApi(trace), mode),
        where: `bucket ${bucketName}`,
      }
    }),
}

/**
 * Chooses the Garage API through which a trace is replayed. It prefers K2V, whose writes can be confined to one replica at any quorum. S3
 * is needed only if timestamps decide between writes.
 */
function chooseApi({ constants: { versions, writers, writes } }: TraceDocument): GarageApi {
  return versions === 'lww' && Number(writers) * Number(writes) > 1 ? 's3' : 'k2v'
}
