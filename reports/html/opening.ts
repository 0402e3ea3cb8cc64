/** The first lines of a trace's report: what happened, the rule that it breaks, and what the enabled bug does. */
import { visible } from '../../core/text/text.ts'
import type { Replay } from '../../traces/document/replay.ts'
import type { Drawable } from '../../traces/drawing/drawable.ts'
import { answerOf } from '../../traces/drawing/headline.ts'
import type { NextCommand, Opening } from './document.ts'

/** @param gone what to say of a trace that shows nothing any more, or claims nothing */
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
