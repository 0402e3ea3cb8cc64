/** Builds the summary of a trace report: the outcome, the violated property and the enabled bugs. */
import { visible } from '../../core/text/text.ts'
import type { Replay } from '../../traces/document/replay.ts'
import type { Drawable } from '../../traces/drawing/drawable.ts'
import { answerOf } from '../../traces/drawing/headline.ts'
import type { NextCommand, Opening } from './document.ts'

/** @param fallbackHeadline the headline for a trace that has no finding */
export function openingOf(replayed: Replay | Drawable, drawn: Drawable, gone: string, next: readonly NextCommand[]): Opening {
  const { trace, sentence, finding } = drawn
  const { kind, bugs, steps } = trace
  const known = 'program' in replayed ? replayed.program.model.bugs : {}
  return {
    what: kind === 'path' ? 'path' : kind === 'sometimes' ? 'witness' : 'counterexample',
    bugs,
    ...(finding === null
      ? { headline: gone, rule: sentence === '' ? null : { name: null, text: visible(sentence) } }
      : answerOf(drawn, finding)),
    about: bugs.flatMap((bug) => visible(known[bug]?.about ?? '') || []),
    step: finding === null ? 0 : steps.length,
    next,
  }
}
