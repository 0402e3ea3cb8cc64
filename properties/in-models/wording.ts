/**
 * Rewords the sentences of monitors for display beside a trace, in which a `process` is a lane and a `state` is that of the model. The
 * sentences themselves cannot change, because they are part of model states, checkpoints and saved traces.
 */

/** Whether a message contains the sentence with which a `history` monitor rejects an operation. */
export function isHistoryViolation(message: string): boolean {
  return /no order of the earlier operations explains |did not happen, but no order explains /.test(message)
}

/**
 * Calls the processes of a monitor's sentence by the noun `actor`, and says what has the states that it lists.
 * @example
 * rewordViolation('no order of the earlier operations explains read → 0 by process 1: in state 1, it would have returned 1')
 * // 'no order of the earlier operations explains read → 0 by client 1: it should have returned 1'
 */
export function rewordViolation(sentence: string, actor = 'client'): string {
  // The user's values are set aside, and equal ones get equal placeholders.
  const values: readonly string[] = sentence.match(valuePattern) ?? []
  const frame = sentence.replace(valuePattern, (value) => `"${values.indexOf(value)}"`)
  return rewordFrame(frame, actor).replace(/"(\d+)"/g, (text, index) => values[index] ?? text)
}

/** Matches a quoted string, or the innermost list or record, as `showValue` prints them. Any other value is a single word. */
const valuePattern = /"(?:[^"\\]|\\.)*"|[[{](?:"(?:[^"\\]|\\.)*"|[^"[\]{}])*[\]}]/g

function rewordFrame(sentence: string, actor: string): string {
  const [claim = '', ...refusals] = nameTransactions(sentence)
    .replace(/\bread (\S+) before anything was written to it/g, 'read the initial $1')
    .replace(
      /(?<![\w.:-])process(es)? (?!(?:by|to|from|on|in|and|or|before|after|again|→) )/g,
      (_, plural) => `${actor}${plural ? 's' : ''} `,
    )
    .replaceAll(`. ${actor} `, `. ${actor.charAt(0).toUpperCase()}${actor.slice(1)} `)
    .split(/[:;] in state /)
  if (refusals.length === 0) return claim
  // If the operation only had to return the object's state, the results say it all.
  const results = refusals.flatMap((refusal) => /^(.*), it would have returned \1$/s.exec(refusal)?.[1] ?? [])
  if (results.length === refusals.length) return `${claim}: it should have returned ${results.join(' or ')}`
  return `${claim}: ${refusals.map((refusal) => `with the object in state ${refusal}`).join('; ')}`
}

/**
 * Removes the event numbers from the explanation of an anomaly, because they are not step numbers. If each of its transactions has a process
 * of its own, also replaces the labels T1, T2 and so on with the processes, and drops the legend.
 */
function nameTransactions(sentence: string): string {
  const [, title, legend = '', proof = ''] = /^(.*?)\. Let (T1 = .*?)\. (.*)$/s.exec(sentence.replace(eventNumbers, '')) ?? []
  if (title === undefined) return sentence
  const processes = legend.split(/; (?=T\d+ = )/).map((entry) => /^T\d+ = [^:]*?(process \d+)/.exec(entry)?.[1])
  if (processes.includes(undefined) || new Set(processes).size < processes.length) return `${title}. Let ${legend}. ${proof}`
  const named = proof.replace(/(?<=\bT\d+) < /g, ' precedes ').replace(/\bT(\d+)\b/g, (label, number) => processes[number - 1] ?? label)
  return `${title}: ${named}`
}

const eventNumbers = /, (?:events \d+ and|from event) \d+| \(event \d+\)/g
