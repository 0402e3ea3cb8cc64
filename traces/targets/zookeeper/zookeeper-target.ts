/** The `zookeeper` target, which replays register traces (`raft-clients`) and lock traces (`chubby`) on a private ensemble. */
import { UserError } from '../../../checker/index.ts'
import { requireInstalled } from '../../../servers/require-installed.ts'
import { ZookeeperEnsemble, zookeeperPrograms, zookeeperRemedy } from '../../../servers/zookeeper/zookeeper-ensemble.ts'
import type { Replay } from '../../document/replay.ts'
import { LockAdapter } from '../../replay/locks/lock-adapter.ts'
import { lockPlan } from '../../replay/locks/lock-plan.ts'
import { RegisterAdapter } from '../../replay/registers/register-adapter.ts'
import { clientName, registerPlan } from '../../replay/registers/register-plan.ts'
import type { Scenario } from '../../replay/scenario.ts'
import { levelFor, type OpenTarget, openInSandbox, requirePrivate, type Target, type TargetOptions } from '../../replay/target.ts'
import { ZookeeperLock } from './zookeeper-lock.ts'
import { ZookeeperRegister } from './zookeeper-register.ts'

const readLevels = ['as the server has it', 'after sync'] as const
const lockLevels = ['unfenced', 'fenced'] as const

export const zookeeperTarget: Target = {
  name: 'zookeeper',
  about: 'ZooKeeper (a private ensemble)',
  models: ['raft-clients', 'chubby'],
  levels: [...readLevels, ...lockLevels],
  missing: () => (zookeeperPrograms() === null ? zookeeperRemedy : null),
  plan: (replayed) => (replayed.trace.model === 'chubby' ? lockPlan(replayed) : zookeeperRegisterPlan(replayed)),
  open: (options, scenario, { trace }) => openEnsemble(options, scenario, trace),
}

/**
 * Builds a register scenario for ZooKeeper.
 *
 * @throws UserError `bad-option` if the trace elects a server other than 0, because ZooKeeper's leader cannot be chosen
 */
export function zookeeperRegisterPlan(replayed: Replay): Scenario {
  const elected = replayed.trace.steps.find(({ action, args }) => action === 'timeout' && args[0] !== 0)
  if (elected !== undefined)
    throw new UserError('bad-option', `ZooKeeper chooses its own leader, but this trace elects server ${elected.args[0]}`)
  return registerPlan(replayed)
}

async function openEnsemble(options: TargetOptions, scenario: Scenario, { model, constants }: Replay['trace']): Promise<OpenTarget> {
  const { keep = false } = options
  const isLock = model === 'chubby'
  const level = isLock ? levelFor(model, lockLevels, options) : lockLevels[0]
  const reads = isLock ? readLevels[0] : levelFor(model, readLevels, options)
  requirePrivate(options, 'zookeeper: this trace controls servers or sessions, which requires private servers')
  const actors = Array.from({ length: constants['clients'] as number }, (_, i) => clientName(i))
  return openInSandbox('zookeeper', options, async ({ sandbox, name, closeLater }) => {
    const servers = requireInstalled(zookeeperPrograms(), zookeeperRemedy)
    const ensemble = closeLater(await ZookeeperEnsemble.start(sandbox(), servers, scenario.nodes ?? 3))
    const path = `/${name}`
    const adapter = isLock
      ? new LockAdapter(new ZookeeperLock(ensemble.ports, { level, isFenced: level === 'fenced', root: `${path}/`, keep }))
      : new RegisterAdapter(new ZookeeperRegister(ensemble, { path, reads, actors }), scenario.nodes ?? 3)
    return { adapter, where: `node ${path}` }
  })
}
