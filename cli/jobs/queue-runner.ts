/** The `JobRunner` that sends checks to queue workers. */
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { UserError } from '../../core/errors.ts'
import type { Io } from '../io.ts'
import type { LoadedModel } from '../loading/load-model.ts'
import { commandText } from '../output/reproduce.ts'
import { packageBuild } from '../package.ts'
import { openQueue } from './connection.ts'
import { toJobOptions } from './job-options.ts'
import type { CheckOutcome, CheckRunner } from './outcome.ts'
import type { Topic } from './queue.ts'
import { takeSnapshot } from './snapshot.ts'
import { submit } from './submit.ts'

/** Returns the queue topic of a model. A TLA+ specification has one topic for each configuration. */
export function checkTopic({ model, file }: LoadedModel): Topic {
  const [, name, configuration = `${name}.cfg`] = /([^\\/]+)\.tla(?:#(.+))?$/is.exec(file ?? '') ?? []
  const parts = ['counterpoint', model.name, ...(name === undefined ? [] : [basename(configuration)])]
  return { name: parts.map(encodeURIComponent).join('-'), noun: 'model' }
}

/** Connects to the queue. Rejects a specification that reads `IOEnv`, because workers have their own environments. */
export async function createQueueRunner(loaded: LoadedModel, url: string, io: Io): Promise<CheckRunner> {
  const reader = loaded.parts.find((part) => part.endsWith('.tla') && /\bIOEnv\b/.test(readFileSync(part, 'utf8')))
  if (reader !== undefined)
    throw new UserError(
      'bad-option',
      `--queue: ${basename(reader)} reads the environment (IOEnv), which workers do not share; use a constant`,
    )
  const common = { topic: checkTopic(loaded), build: packageBuild(), snapshot: takeSnapshot(loaded.parts) }
  const connection = await openQueue(url, io)
  return {
    run: (requests, signal, done) => {
      const command = commandText('worker', [requests[0]?.model ?? ''], [])
      const noWorkerHint = `no worker is available for ${loaded.model.name} yet; start one: ${command} --queue <url>`
      return submit<CheckOutcome>(connection, { ...common, payloads: requests.map(toJobOptions), signal, done, noWorkerHint }, io)
    },
    end: async () => connection.close(),
  }
}
