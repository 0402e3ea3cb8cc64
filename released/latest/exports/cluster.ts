export {
  type ClusterConsistency,
  type ClusterNodeContext,
  type ClusterOptions,
  type ClusterProgramOptions,
  type ClusterResult,
  ClusterError,
  checkCluster,
} from 'counterpoint/cluster'
