/** `counterpoint replay --on FILE` without a trace: replays the known anomalies of a model on a user's system. */

import { shellQuote } from '../../core/text/shell-quote.ts'
import type { DefinedSystem } from '../../traces/systems/define-system.ts'
import { isViolation, showSystem } from '../../traces/systems/show-system.ts'
import { handleInterrupts } from '../interrupt.ts'
import { exitStatus, type Io, textOptionsFor } from '../io.ts'
import { commandText } from '../output/command-text.ts'
import { silentProgress } from '../output/progress.ts'
import { applyFailOnWarning, type WarningFlags } from '../output/warnings.ts'
import type { TargetChoice } from './load-target.ts'
import { targetOptions, toJsonDocument } from './replay-on.ts'

export interface CatalogueFlags extends TargetChoice, WarningFlags {
  readonly only?: readonly string[]
  readonly skip?: readonly string[]
  readonly schedules?: number
  readonly replay?: string
  readonly json?: boolean
}

/** Replays the catalogue of anomalies on the user's system, prints the result, and returns the exit status. */
export async function replayCatalogue(system: DefinedSystem, flags: CatalogueFlags, io: Io): Promise<number> {
  const { level, only, skip, schedules, replay } = flags
  const { signal, end } = handleInterrupts(io, silentProgress(), 'after this step', true)
  try {
    const { text: _, ...result } = await system.check({
      signal,
      ...(level !== undefined && { guarantee: level.split(',') }),
      ...(only !== undefined && { only }),
      ...(skip !== undefined && { skip }),
      ...(schedules !== undefined && { schedules }),
      ...(replay !== undefined && { replay }),
    })
    if (flags.json) {
      const anomalies = result.anomalies.map((anomaly) => ({ ...anomaly, run: anomaly.run && toJsonDocument(anomaly.run) }))
      io.stdout.write(`${JSON.stringify({ ...result, anomalies }, null, 2)}\n`)
    } else {
      const { width, colour } = textOptionsFor(io)
      io.stdout.write(showSystem(result, { width, colours: colour }))
      const violation = result.anomalies.find(isViolation)
      const command = commandText('replay', [], targetOptions(flags))
      const limit = schedules === undefined ? '' : ` --schedules ${schedules}`
      if (violation !== undefined) io.stdout.write(`reproduce: ${command}${limit} --only ${shellQuote(violation.name)}\n`)
      if (violation?.replay !== undefined) io.stdout.write(`this schedule alone: ${command} --replay ${violation.replay}\n`)
    }
    return signal.aborted ? exitStatus.interrupted : applyFailOnWarning(exitStatus[result.verdict], result, flags, io)
  } finally {
    end()
  }
}
