/** `counterpoint replay --on FILE` without a trace: replays the known anomalies of a model on a user's system. */

import type { AcceptOptions } from '../../core/check-options.ts'
import { pick } from '../../core/collections.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import type { DefinedSystem } from '../../traces/systems/define-system.ts'
import { showSystem } from '../../traces/systems/show-system.ts'
import { isViolation } from '../../traces/systems/system-check.ts'
import { handleInterrupts } from '../interrupt.ts'
import type { Io, TextOutputOptions } from '../io.ts'
import { commandText } from '../output/command-text.ts'
import { silentProgress } from '../output/progress.ts'
import { type ResultFlags, reportResult } from '../output/result.ts'
import type { TargetChoice } from './load-target.ts'
import { type SelectionFlags, targetOptions, toJsonDocument } from './replay-on.ts'

export interface CatalogueFlags extends TargetChoice, ResultFlags, SelectionFlags, AcceptOptions {
  readonly replay?: string
}

/** Replays the catalogue of anomalies on the user's system, prints the result, and returns the exit status. */
export async function replayCatalogue(system: DefinedSystem, flags: CatalogueFlags, io: Io): Promise<number> {
  const { level, schedules } = flags
  const { signal, end } = handleInterrupts(io, silentProgress(), 'after this step')
  try {
    const { text: _, ...result } = await system.check({
      signal,
      ...(level !== undefined && { guarantee: level.split(',') }),
      ...pick(flags, ['only', 'skip', 'schedules', 'replay', 'accept']),
    })
    const anomalies = result.anomalies.map((anomaly) => ({ ...anomaly, run: anomaly.run && toJsonDocument(anomaly.run) }))
    const formatText = ({ width, colour }: TextOutputOptions): string => {
      const lines = [showSystem(result, { width, colours: colour })]
      const violation = result.anomalies.find(isViolation)
      const command = commandText('replay', [], targetOptions(flags))
      const limit = schedules === undefined ? '' : ` --schedules ${schedules}`
      if (violation !== undefined) lines.push(`reproduce: ${command}${limit} --only ${shellQuote(violation.name)}\n`)
      if (violation?.replay !== undefined) lines.push(`this schedule alone: ${command} --replay ${violation.replay}\n`)
      return lines.join('')
    }
    return await reportResult({ ...result, isInterrupted: signal.aborted, document: { ...result, anomalies }, formatText }, flags, io)
  } finally {
    end()
  }
}
