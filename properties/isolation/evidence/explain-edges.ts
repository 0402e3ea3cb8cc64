/** Justifies a dependency edge with a clause and the steps that witness it. */
import { processName } from '../../operation-text.ts'
import { type Edge, rt, rw, so, wr, ww } from '../edge.ts'
import type { Facts } from '../facts.ts'
import { isOmission } from '../table/scans.ts'
import { readListStep } from '../table/transaction-table.ts'
import { type ExplanationContext, orderOfWrites, writeText } from './explain-orders.ts'
import { StepPhrases } from './explain-phrases.ts'
import {
  appendsTo,
  chainOf,
  initialWriter,
  isAppend,
  observedVersion,
  observedWriter,
  readsOf,
  unknownWriter,
  writesOf,
} from './explain-steps.ts'
import { keyText, resultText, versionText } from './explain-words.ts'

export interface EdgeJustification {
  /** A clause such as `T2 observed T1's append of 4 to x`. */
  readonly text: string
  /** The witness steps in the source and target transactions, or -1 if there is none. */
  readonly fromStep: number
  readonly toStep: number
}

/** Justifies an edge. Labels every transaction that the text mentions, and marks the witness steps for display. */
export function justifyEdge(context: ExplanationContext, { from, to, kind, key }: Edge): EdgeJustification {
  // Label the endpoints first, so that labels are numbered in the order of the sentence.
  context.labels.name(from)
  context.labels.name(to)
  switch (kind) {
    case ww:
      return justifyWw(context, from, to, key)
    case wr:
      return justifyWr(context, from, to, key)
    case rw:
      return justifyRw(context, from, to, key)
    case so:
      return { ...noSteps, text: sessionOrderText(context, from) }
    case rt:
      return { ...noSteps, text: realTimeOrderText(context, from, to) }
  }
}

const noSteps = { fromStep: -1, toStep: -1 }

function justifyWw(context: ExplanationContext, from: number, to: number, key: number): EdgeJustification {
  const { before, after, justification } = orderOfWrites(context, from, to, key)
  const { table } = context.facts
  if (before === -1 || after === -1) return { ...noSteps, text: `${context.labels.name(to)} wrote ${keyText(table, key)} later` }
  const latter = writeText(context, after)
  const text = `${writeText(context, before)} to ${keyText(table, key)} comes before ${latter}${justification === null ? '' : ` (${justification})`}`
  return { text, fromStep: before, toStep: after }
}

function justifyWr(context: ExplanationContext, from: number, to: number, key: number): EdgeJustification {
  const { labels, facts } = context
  const { table } = facts
  const x = keyText(table, key)
  const read = readsOf(table, to, key).find((step) => observedWriter(facts, step) === from)
  if (read === undefined) return { ...noSteps, text: `${labels.name(to)} read ${labels.name(from)}'s write to ${x}` }
  const version = observedVersion(facts, read)
  const write = table.versions.writer[version] as number
  labels.show(read, write)
  const value = versionText(table, version)
  const text = isAppend(table, write)
    ? `${labels.name(to)} observed ${labels.name(from)}'s append of ${value} to ${x}`
    : new StepPhrases(context, []).observed(read, write)
  return { text, fromStep: write, toStep: read }
}

function justifyRw(context: ExplanationContext, from: number, to: number, key: number): EdgeJustification {
  const { labels, facts } = context
  const { table } = facts
  const read = findStaleRead(context, from, to, key)
  if (read === undefined)
    return { ...noSteps, text: `${labels.name(to)} overwrote the version of ${keyText(table, key)} that ${labels.name(from)} read` }
  const write = missedWrite(context, read, to, key)
  labels.show(read, write)
  return { text: missText(context, from, to, key, read, write), fromStep: read, toStep: write }
}

/**
 * Returns the read of `key` by `from` that witnesses the rw edge. Prefers the last read of a version known to precede the write of `to`,
 * because monotonic atomic view allows an early one. Falls back to the first read.
 */
function findStaleRead({ facts, argued }: ExplanationContext, from: number, to: number, key: number): number | undefined {
  const { table } = facts
  const all = readsOf(table, from, key)
  const candidates = all.filter((step) => ![unknownWriter, to].includes(observedWriter(facts, step)))
  const place = versionPositionOf(facts, to, key)
  return (
    candidates.findLast((step) => versionPositionOf(facts, observedWriter(facts, step), key) < place) ??
    candidates.find((step) => argued?.(observedWriter(facts, step), to, key)) ??
    candidates.find((step) =>
      facts.extra.some((edge) => edge.kind === ww && edge.from === observedWriter(facts, step) && edge.to === to && edge.key === key),
    ) ??
    candidates.find((step) => readsOf(table, to, key).some((read) => observedWriter(facts, read) === observedWriter(facts, step))) ??
    candidates[0] ??
    all[0]
  )
}

/** Returns the position of a transaction's write in the key's version order: -1 for the initial version, and Infinity if unknown. */
function versionPositionOf({ slotsFrom, writer, place }: Facts, transaction: number, key: number): number {
  if (transaction === initialWriter) return -1
  const end = slotsFrom[key + 1] as number
  for (let slot = slotsFrom[key] as number; slot < end; slot++)
    if (writer[slot] === transaction && place[slot] !== -1) return place[slot] as number
  return Number.POSITIVE_INFINITY
}

/**
 * Returns the write of `to` that the read missed: for a list, its earliest append that is absent from the result; for a register, its last
 * write.
 */
function missedWrite({ facts }: ExplanationContext, read: number, to: number, key: number): number {
  const { table } = facts
  const { lists, versions } = table
  const writes = writesOf(table, to, key)
  if (table.kind[read] !== readListStep) return writes.at(-1) ?? -1
  const list = lists.elements(table.version[read] as number)
  const missed = writes.filter((step) => !list.includes(table.version[step] as number))
  const first = chainOf(facts, key).find((version) => missed.includes(versions.writer[version] as number))
  return first === undefined ? (missed[0] ?? writes.at(-1) ?? -1) : (versions.writer[first] as number)
}

function missText(context: ExplanationContext, from: number, to: number, key: number, read: number, write: number): string {
  const { labels, facts } = context
  const { table } = facts
  const [reader, writer, x] = [labels.name(from), labels.name(to), keyText(table, key)]
  const phrases = new StepPhrases(context, [])
  const value = write === -1 ? '?' : versionText(table, table.version[write] as number)
  const result = resultText(table, read, (version) => version === observedVersion(facts, read))
  if (result === '(initial)' || result === '[]') {
    const [done, did] = appendsTo(table, to, key) ? ['appended', 'appended'] : ['written', 'wrote']
    if (table.ambiguousOmissions?.has(read)) return `${phrases.read(read)}, and ${writer} wrote ${value}`
    if (isOmission(table, read)) return `${phrases.omitted(read)}, to which ${writer} wrote ${value}`
    return `${reader} read ${x} before anything was ${done} to it, and ${writer} ${did} ${value}`
  }
  if (table.kind[read] === readListStep) {
    const saw = observedVersion(facts, read)
    const isSeen = write !== -1 && table.lists.elements(table.version[read] as number).includes(table.version[write] as number)
    // The list contains the element, but in an order that contradicts the order of the appends.
    if (isSeen && saw >= 0) return `${reader} read ${x} as ${result}, and ${writer} appended ${value} after ${versionText(table, saw)}`
    return `${reader} read ${x} as ${result}, and ${writer} appended ${value} after it`
  }
  const source = observedWriter(facts, read)
  const { justification } = orderOfWrites(context, source, to, key)
  return `${phrases.read(read)}, which ${labels.name(source)} wrote and ${writer} overwrote with ${value}${justification === null ? '' : ` (${justification})`}`
}

function sessionOrderText({ labels, facts: { table } }: ExplanationContext, from: number): string {
  const session = table.sessions[table.session[from] as number]
  const whose = session === undefined ? 'the same process' : processName(session)
  return `${whose} ran ${labels.name(from)} first`
}

function realTimeOrderText({ labels, facts: { table } }: ExplanationContext, from: number, to: number): string {
  const ended = table.nameEnd?.(from, 'return') ?? `event ${table.ended[from]}`
  const began = table.nameEnd?.(to, 'call') ?? `event ${table.began[to]}`
  return `${labels.name(from)} ended (${ended}) before ${labels.name(to)} began (${began})`
}
