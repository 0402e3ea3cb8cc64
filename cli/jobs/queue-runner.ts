/** The `JobRunner` that sends checks to queue workers. */
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { UserError } from '../../core/errors.ts'
import type { Io } from '../io.ts'
import type { LoadedModel } from '../loading/load-model.ts'
import { formatSpecificationName, parseSpecificationName } from '../loading/specification-name.ts'
import { commandText } from '../output/command-text.ts'
import { packageBuild } from '../package.ts'
import { openQueue } from './connection.ts'
import { toQueuePayload } from './job-options.ts'
import type { CheckOutcome, CheckRunner } from './outcome.ts'
import type { Topic } from './queue.ts'
import { takeSnapshot } from './snapshot.ts'
import { submit } from './submit.ts'

/** Returns the queue topic of a model. A TLA+ specification has one topic for each configuration. */
export function checkTopic({ model, file }: LoadedModel): Topic {
  const specification = parseSpecificationName(file ?? '')
  const configuration = specification && (specification.config ?? specification.path.replace(/\.tla$/i, '.cfg'))
  const parts = ['counterpoint', model.name, ...(configuration === null ? [] : [basename(configuration)])]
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
    run: ([...requests], signal, done) => {
      const name = requests[0]?.model ?? ''
      const specification = parseSpecificationName(name)
      // Each job carries these options, so a worker does not take them.
      const workerName =
        specification === null
          ? name
          : formatSpecificationName({ ...specification, strict: false, trustSymmetry: false, retranslate: false })
      const command = commandText('worker', [workerName], [])
      const noWorkerHint = `no worker is available for ${loaded.model.name} yet; start one: ${command} --queue <url>`
      return submit<CheckOutcome>(connection, { ...common, payloads: requests.map(toQueuePayload), signal, done, noWorkerHint }, io)
    },
    end: async () => connection.close(),
  }
}
