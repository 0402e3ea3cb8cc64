/** Summarizes a trace in two sentences: the specific failure and the general rule that it violates. */
import { doesNotHold } from '../../checker/internal.ts'
import { visible } from '../../core/text/text.ts'
import { rewordViolation } from '../../properties/in-models/wording.ts'
import type { Requirement } from '../document/recorded-run.ts'
import { findingText } from '../document/replay.ts'
import { nameActor } from './client-events.ts'
import type { Drawable } from './drawable.ts'

export interface Headline {
  readonly headline: string
  /** The property's description. `name` is null if the headline already contains it. */
  readonly rule: { readonly name: string | null; readonly text: string } | null
}

export function buildHeadline(
  { trace, sentence, monitorViolation, execution }: Drawable,
  finding: NonNullable<Drawable['finding']>,
): Headline {
  const { property, kind, loop, steps } = trace
  const name = visible(property)
  const rule = visible(findRequirement(property, sentence)?.sentence ?? '')
  const verb = kind === 'sometimes' ? 'is witnessed' : 'is violated'
  // A property without a specific message reports its description instead, which should not be printed twice.
  const hasSpecificMessage = kind === 'sometimes' || (finding.message !== '' && !(sentence !== '' && finding.message.endsWith(sentence)))
  if (!hasSpecificMessage || (finding.message === '' && rule === ''))
    return {
      headline: `${name} ${verb}${finding.part ? `: ${visible(finding.part)}` : ''}`,
      rule: rule === '' ? null : { name: null, text: `it requires: ${rule}` },
    }
  // The part of a step property is the cell that changed, which the message does not include.
  const message = kind === 'step' ? findingText(finding) : finding.message
  const happened = visible(
    monitorViolation === undefined
      ? message
      : message.replace(monitorViolation.message, (text) => rewordViolation(monitorViolation.named ?? text, nameActor(execution))),
  )
  const where = finding.part && kind !== 'step' && !finding.message.startsWith(finding.part) ? ` (${visible(finding.part)})` : ''
  return {
    headline: loop === undefined ? happened : `${happened}: ${loopText(loop, steps.length)}`,
    rule: { name, text: rule === '' || rule === happened ? `${verb}${where}` : `${where} requires: ${rule}`.trimStart() },
  }
}

/** Returns `undefined` for a property without a description. In a model, such a property has its failure message as its sentence. */
export function findRequirement(property: string, sentence = ''): Requirement | undefined {
  return sentence === '' || sentence === `${property}${doesNotHold}` ? undefined : { property, sentence }
}

function loopText(loop: number, steps: number): string {
  if (loop === steps) return 'no further progress'
  return loop + 1 === steps ? `step ${steps} repeats forever` : `steps ${loop + 1} to ${steps} repeat forever`
}

/** Returns the name of the trace's model, or of the driver of its real nodes. */
export function titleOf({ model, driver }: Drawable['trace']): string {
  return driver?.name ?? model
}

/** Returns the constants that a header lists. Real nodes have a budget for every kind of event, and most are 0 in any one trace. */
export function headerConstants({ constants, driver }: Drawable['trace']): Drawable['trace']['constants'] {
  return driver === undefined ? constants : Object.fromEntries(Object.entries(constants).filter(([, value]) => value !== 0))
}
