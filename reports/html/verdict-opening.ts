/** The first lines of the report of a judged history: what went wrong, or how much was judged, and the verdict. */
import { plural } from '../../core/text/quantities.ts'
import type { verdictText } from '../../histories/drawing/picture-verdict.ts'
import type { AnyVerdict } from '../../histories/verdicts/any-verdict.ts'
import type { HistoryView, NextCommand, Opening, TransactionsView } from './document.ts'

export type JudgedLevel = Parameters<typeof verdictText>[0]

export interface JudgedLevels {
  readonly levels: readonly JudgedLevel[]
  /** The first of the levels that are shown. */
  readonly shown: HistoryView | TransactionsView | undefined
  /** How much was judged: `all 5 operations`. */
  readonly extent: string
  /** Of several levels that imply each other, which tell of the others; else all names are told. */
  readonly summary?: string
}

type Lines = Pick<Opening, 'headline' | 'rule'>

export function levelsOpening({ levels, shown, extent, summary }: JudgedLevels): Lines {
  const { verdict = '', happened = null, sentence = '' } = shown ?? {}
  const isViolated = levels.some((level) => level.verdict === 'violated')
  if (levels.length > 1) {
    const said = levelsText(levels)
    if (isViolated) return { headline: happened ?? sentence, rule: { name: `${said}:`, text: summary ?? namesOf(levels, 'violated') } }
    const open = namesOf(levels, 'unknown')
    return { headline: `${said}, in ${extent}`, rule: { name: null, text: open === '' ? namesOf(levels, 'holds') : `unknown: ${open}` } }
  }
  if (!isViolated) return { headline: shown?.tone === 'good' ? `${verdict}, in ${extent}` : verdict, rule: { name: null, text: sentence } }
  const name = `${verdict.charAt(0).toUpperCase()}${verdict.slice(1)}`
  return happened === null
    ? { headline: sentence, rule: { name, text: '' } }
    : { headline: happened, rule: { name: `${name}:`, text: sentence } }
}

/** Of several levels, how many have which verdict. */
export function levelsText(levels: readonly JudgedLevel[]): string {
  const count = (verdict: JudgedLevel['verdict']): number => levels.filter((level) => level.verdict === verdict).length
  const judged = levels.length - count('inapplicable')
  if (count('violated') > 0) return `${count('violated')} of ${judged} levels are violated`
  return count('unknown') > 0
    ? `of ${judged} levels ${count('unknown')} are unknown, and none is violated`
    : `all ${judged} levels that apply hold`
}

export function namesOf(levels: readonly JudgedLevel[], verdict: JudgedLevel['verdict']): string {
  return levels
    .filter((level) => level.verdict === verdict)
    .map(({ level }) => level)
    .join(', ')
}

/** What of the file was not judged, though a reader may think so. */
export function leftOut(found: AnyVerdict): readonly string[] {
  const { unknownReads = 0, unwrittenReads = 0 } = 'kind' in found ? {} : found
  const sentences: readonly (readonly [count: number, what: string, why: string])[] = [
    [found.setAside?.lines ?? 0, 'line', 'that are no events'],
    [unknownReads, 'read', 'of nil, whose results are unknown'],
    [unwrittenReads, 'read', 'of values that were never written'],
  ]
  const parts = sentences.flatMap(([count, what, why]) => (count === 0 ? [] : [`${plural(count, what)} ${why}`]))
  return parts.length === 0 ? [] : [`Not judged: ${parts.join('; ')}.`]
}

/** @param command what judges the file again; empty where nothing does */
export function nextOf(found: AnyVerdict, command: string): readonly NextCommand[] {
  if (command === '') return []
  // Some options are for one level only.
  const hasLevels = !('kind' in found && found.kind === 'workload') && !/ --(level|stream|algorithm)\b/.test(command)
  return [
    { what: 'See it again', command },
    ...(hasLevels ? [{ what: 'Check every level', command: `${command} --level all` }] : []),
    { what: 'Make this report', command: `${command} --html report.html` },
  ]
}
