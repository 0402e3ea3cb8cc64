/** The file of a campaign, which default-exports the options of `checkCluster`. */
import { type GivenOptions, isClusterOptions } from '../../api/clusters/host.ts'
import type { ExportKind } from './default-export.ts'

export interface LoadedCampaign {
  /** The options, which have not been validated. */
  readonly options: GivenOptions
  /** The absolute paths of the file and its imports. The programs' files are known only once they run. */
  readonly parts: readonly string[]
}

export const campaignKind: ExportKind<GivenOptions> = {
  is: isClusterOptions,
  noun: 'campaign',
  factory: 'the options of checkCluster',
}
