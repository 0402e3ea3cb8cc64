/** A model, specification or campaign that a worker was started with. Jobs reload its files, so the worker follows changes to them. */
import { resolve } from 'node:path'
import { isModel } from '../../checker/index.ts'
import { isSpec } from '../../properties/spec.ts'
import { campaignTopic } from '../campaign/job.ts'
import { historyTopic } from '../commands/verify/queued.ts'
import { campaignKind } from '../loading/campaign-file.ts'
import { loadDefaultExport, looksLikeFile } from '../loading/default-export.ts'
import { sourceFilesOf } from '../loading/import-graph.ts'
import { loadModel } from '../loading/load-model.ts'
import type { Topic } from './queue.ts'
import { checkTopic } from './queue-runner.ts'
import { type FileSnapshot, takeSnapshot } from './snapshot.ts'

export interface WorkerSource {
  readonly topic: Topic
  readonly snapshot: FileSnapshot
}

/**
 * Loads an argument of `counterpoint worker`.
 * @throws UserError if it is not a model, a specification or a campaign
 */
export async function loadSource(name: string, cwd: string): Promise<WorkerSource> {
  if (looksLikeFile(name) && !/\.tla(#|$)/.test(name)) {
    const is = (value: unknown) => isModel(value) || isSpec(value) || campaignKind.is(value)
    const exported = await loadDefaultExport(name, cwd, { is, noun: 'model or specification', factory: 'defineModel or defineSpec' })
    if (!isModel(exported)) {
      const topic = isSpec(exported) ? historyTopic(exported) : campaignTopic(name)
      return { topic, snapshot: takeSnapshot(sourceFilesOf(resolve(cwd, name))) }
    }
  }
  const loaded = await loadModel(name, cwd)
  return { topic: checkTopic(loaded), snapshot: takeSnapshot(loaded.parts) }
}
