/** Lets a counterexample of the `replication` model guide a search on programs whose database has replicas. */
import type { AnyClusterOptions } from '../../cluster/options.ts'
import { listRoles } from '../../cluster/programs/options.ts'
import { plural } from '../../core/text/quantities.ts'
import type { TraceDocument } from '../document/format.ts'
import type { TraceGuide } from './nearby-search.ts'
import { describeGuarantee } from './protocol-guide.ts'
import { planReplicas } from './replica-phases.ts'
import { steerReplicas } from './replica-policy.ts'

/** The runs vary little, and each costs round trips to a real server. */
const defaultRuns = 60

/** Returns whether the servers of a trace stand for a database and its replicas, and not for the user's own nodes. */
export function isAboutDatabase({ model }: TraceDocument, { programs = {} }: AnyClusterOptions): boolean {
  return model === 'replication' && listRoles(programs).some(({ primary }) => primary !== undefined)
}

/**
 * @param name the name of the nodes in errors
 * @throws UserError `bad-option` if the options check no property
 */
export function createReplicaGuide(trace: TraceDocument, options: AnyClusterOptions, name: string): TraceGuide {
  const script = planReplicas(trace)
  const { phases, anomaly } = script
  const needed = ['write', 'read'].filter((call) => phases.some(({ kind }) => kind === call))
  const { guide, callers, names } = describeGuarantee(trace, options, name, needed)
  const roles = listRoles(options.programs ?? {})
  const failsOver = phases.some(({ kind }) => kind === 'failover')
  const allows = (node: number): boolean => !roles[node]?.spared.some((fault) => fault === 'lag' || (fault === 'failover' && failsOver))
  /** The replicas of each database that the trace's faults may strike. */
  const databases = [...roles.keys()]
    .map((id) => roles.flatMap(({ primary }, replica) => (primary === id ? replica : [])))
    .filter((replicas, id) => replicas.length > 0 && [id, ...replicas].every(allows))
  const most = Math.max(0, ...databases.map(({ length }) => length))
  const findObstacle = (): string | undefined => {
    if (anomaly !== undefined) return `the trace needs ${anomaly}, which a database in a cluster never has`
    if (failsOver && options.faults?.includes('failover') === false) return "the trace has a failover; list 'failover' in faults"
    return most === 0 ? `the trace needs lag${failsOver ? ' and a failover' : ''}; remove that from the programs' spare` : undefined
  }
  const shortage = `the trace needs ${plural(script.replicas.length, 'replica')}, but the database has ${most}; raise count`
  return {
    ...guide,
    nodes: 1,
    runs: defaultRuns,
    hasCrash: false,
    omission: guide.omission ?? (most < script.replicas.length ? shortage : undefined),
    obstacle: findObstacle(),
    isOutOfScope: guide.isOutOfScope || anomaly !== undefined,
    steer: (steering, { history }, { faults }, random) =>
      steerReplicas({ steering, faults, callers, names, opening: undefined, history }, script, random.pick(databases), random),
  }
}
