import type { ProtocolFamily } from '../family.ts'
import { createRaftGuide } from './guide.ts'
import { createRaftModel } from './model.ts'

export const raftFamily: ProtocolFamily = {
  name: 'raft',
  models: ['raft', 'raft-clients', 'raft-leadership', 'raft-membership', 'raft-snapshots'],
  createModel: createRaftModel,
  createGuide: createRaftGuide,
}
