/**
 * Formats the verdict on a history with its evidence. A violation gets an explanation and a timeline of the conflicting operations. The
 * output stays within the requested width and is readable without colour.
 */

import { match } from 'ts-pattern'
import { sortBy } from '../../core/collections.ts'
import { badHistoryOption } from '../../core/history-options.ts'
import { validateOptions } from '../../core/options.ts'
import { plural } from '../../core/text/quantities.ts'
import { renderLines, type StyledText, span, visible, wrap } from '../../core/text/text.ts'
import { unbreakable, wrapKeepingPhrases } from '../../core/text/unbreakable-text.ts'
import { keyOf, showValue } from '../../core/value.ts'
import { isResourceLimit } from '../../properties/decision.ts'
import { operationRows, widthMin } from '../../properties/drawing/picture-operations.ts'
import type { ConsistencyResult, Holds, Operation, Unknown, Violated } from '../../properties/index.ts'
import { operationText, shortened } from '../../properties/operation-text.ts'
import type { FaultEvent } from '../../properties/recording.ts'
import { algorithmLabel } from './algorithm-label.ts'
import { verdictText } from './verdict-text.ts'

/** The options of `showConsistency`. */
export interface ConsistencyTextOptions {
  /** The file name to display. */
  readonly file?: string
  /** The maximum width in columns; 80 by default. */
  readonly width?: number
  /** Whether to use ANSI colours; false by default. They carry no extra information. */
  readonly colours?: boolean
  /** All operations of the history. If there are few, they are drawn as context for the conflicting operations. */
  readonly operations?: readonly Operation[]
  /** The faults of the run, such as a recorder's `faults`. The last ones before the end of the conflict are drawn. */
  readonly faults?: readonly FaultEvent[]
  /** Advice to print if a resource limit stopped the check. */
  readonly hint?: string
}

/**
 * Formats a verdict and its evidence for a terminal.
 *
 * @example
 * console.log(showConsistency(verify(history, register)))
 */
export function showConsistency(result: ConsistencyResult, options: ConsistencyTextOptions = {}): string {
  validateOptions(
    'showConsistency',
    options,
    { file: true, width: true, colours: true, operations: true, faults: true, hint: true },
    badHistoryOption,
  )
  const width = Math.max(options.width ?? 80, widthMin)
  const { decision } = result
  const evidence = match(decision)
    .with({ verdict: 'holds' }, (holds) => holdsLines(holds, width))
    .with({ verdict: 'violated' }, (violated) => violatedLines(violated, result, { ...options, width }))
    .with({ verdict: 'unknown' }, (unknown) => unknownLines(unknown, width, options.hint))
    .with({ verdict: 'inapplicable' }, ({ reason }) => paragraph([span(reason)], width))
    .exhaustive()
  return renderLines([...headline(result, width, options.file), ...evidence], options.colours ?? false)
}

/** The most operations in one timeline; more would be unreadable. */
const drawnMax = 40
/** Histories of up to this many operations are drawn in full. */
const contextMax = 24
/** The most concurrent operations that are drawn beside the conflicting operations of a longer history. */
const concurrentMax = 8
const longestShown = 8
const witnessShown = 8
const indent = 2

function headline(result: ConsistencyResult, width: number, file: string | undefined): StyledText[] {
  const { model, operations, algorithm, seconds } = result
  const { sign, text, style } = verdictText(result)
  const facts = [model, plural(operations, 'operation'), ...keyFact(result), algorithmLabel(algorithm), formatElapsed(seconds)]
  const title = [span(`${sign} ${visible(text)}`, style), span(file === undefined ? '' : `: ${visible(file)}`)]
  return [...wrap(title, { width, indent }), ...paragraph([span(facts.map(unbreakable).join(' · '), 'dim')], width)]
}

function keyFact({ objects, key }: ConsistencyResult): string[] {
  if (key === undefined) return objects > 1 ? [plural(objects, 'key')] : []
  return [`key ${shortened(visible(showValue(key)), 30)}${objects > 1 ? `, one of ${objects.toLocaleString('en-US')}` : ''}`]
}

function holdsLines({ witness, note }: Holds, width: number): StyledText[] {
  const lines = note === undefined ? [] : paragraph([span(note)], width)
  if (witness === null || witness.length === 0) return lines
  const texts = witness.slice(0, witnessShown).map((operation) => unbreakable(operationText(operation, 30)))
  const order =
    witness.length > witnessShown ? `${texts.join(', ')}, … ${unbreakable(`(${plural(witness.length, 'operation')})`)}` : texts.join(', ')
  return [...lines, ...paragraph([span('valid order: ', 'dim'), span(order)], width)]
}

function unknownLines({ limit, reached }: Unknown, width: number, hint: string | undefined): StyledText[] {
  if (!isResourceLimit(limit)) return paragraph([span(reached)], width)
  const limits: Readonly<Record<typeof limit, string>> = {
    time: 'the time limit',
    configurations: 'the configuration limit',
    memory: 'the memory limit',
  }
  return [
    ...paragraph([span(`stopped by ${limits[limit]}: ${reached}`)], width),
    ...(hint === undefined ? [] : paragraph([span('hint: ', 'bold'), span(hint)], width)),
  ]
}

function violatedLines(
  violated: Violated,
  result: ConsistencyResult,
  options: ConsistencyTextOptions & { readonly width: number },
): StyledText[] {
  const { sentence, states = [], longest } = violated
  const { width } = options
  const why = span(keepOperationsUnbroken(visible(sentence), violated), 'bold')
  const lines = [[], ...wrapKeepingPhrases([why], { width, linesMax: 12 }), ...drawConflict(violated, result, options)]
  const ending: StyledText[] = []
  if (states.length > 0) {
    const possible = states.map((state) => unbreakable(shortened(visible(state), 60))).join(', ')
    ending.push(...wrapKeepingPhrases([span('States possible at that point: ', 'dim'), span(possible)], { width, indent, linesMax: 6 }))
  }
  if (longest !== undefined) ending.push(...wrapKeepingPhrases(longestText(longest, result), { width, indent, linesMax: 6 }))
  return ending.length === 0 ? lines : [...lines, [], ...ending]
}

/** Marks the operations that the sentence mentions as unbreakable. */
function keepOperationsUnbroken(sentence: string, { core, failing, longest = [] }: Violated): string {
  const operations = [...(failing === null ? [] : [failing]), ...core.slice(0, drawnMax), ...longest.slice(-longestShown)]
  const texts = operations.map((operation) => operationText({ ...operation, key: undefined }))
  return texts.reduce((text, name) => text.replaceAll(name, unbreakable(name)), sentence)
}

function drawConflict(
  { core, failing }: Violated,
  result: ConsistencyResult,
  options: ConsistencyTextOptions & { readonly width: number },
): StyledText[] {
  const conflict = failing === null || core.some(({ id }) => id === failing.id) ? core : [...core, failing]
  if (conflict.length === 0) return []
  const around = withoutOtherKeys(options.operations ?? [], result)
  const isWhole = around.length > 0 && around.length <= contextMax
  const spansKeys = failing?.objectName !== undefined
  const wanted = union(isWhole ? around : spansKeys ? selectConcurrent(around, conflict) : [], conflict)
  const drawn = selectDrawn(wanted, failing)
  const hasContext = wanted.length > conflict.length
  const caption =
    drawn.length < wanted.length
      ? `${drawn.length} of the ${plural(conflict.length, 'operation')} of the conflict:`
      : (isWhole && hasContext) || conflict.length === result.operations
        ? null
        : `the conflict, ${conflict.length} of ${plural(result.operations, 'operation')}${hasContext ? ', and concurrent ones' : ''}:`
  const { key } = result
  // The headline already names the key.
  const plain = key === undefined ? drawn : drawn.map((operation) => ({ ...operation, key: undefined }))
  const rows = operationRows(plain, {
    width: options.width,
    faults: options.faults ?? [],
    core: new Set(conflict.map(({ id }) => id)),
    ...(failing === null ? {} : { mark: new Set([failing.id]) }),
  })
  return [[], ...(caption === null ? [] : wrap([span(caption, 'dim')], { width: options.width })), ...rows]
}

function withoutOtherKeys(operations: readonly Operation[], { key }: ConsistencyResult): readonly Operation[] {
  if (key === undefined) return operations
  const wanted = keyOf(key)
  return operations.filter((operation) => operation.key !== undefined && keyOf(operation.key) === wanted)
}

/**
 * Selects operations that overlap the conflict. An update that links two keys, such as a rename, is missing from a minimal core if its
 * timing does not matter. Those that name a key of the conflict are preferred, and then the most recent ones.
 */
function selectConcurrent(operations: readonly Operation[], conflict: readonly Operation[]): Operation[] {
  const room = Math.min(concurrentMax, drawnMax - conflict.length)
  if (room <= 0) return []
  const ids = new Set(conflict.map(({ id }) => id))
  const keys = conflict.flatMap(({ key }) => (key === undefined ? [] : [keyOf(key)]))
  // A crashed operation would overlap everything after its call.
  const completed = conflict.filter((operation) => Number.isFinite(operation.return))
  const concurrent = operations.filter(
    (one) => !ids.has(one.id) && completed.some((other) => one.call < other.return && other.call < one.return),
  )
  const namesKey = ({ key = null, input }: Operation): boolean => keys.some((name) => name === keyOf(key) || keyOf(input).includes(name))
  return sortBy(concurrent, (operation) => Number(namesKey(operation))).slice(-room)
}

function union(operations: readonly Operation[], others: readonly Operation[]): readonly Operation[] {
  const ids = new Set(operations.map(({ id }) => id))
  return [...operations, ...others.filter(({ id }) => !ids.has(id))]
}

/** Selects up to `drawnMax` operations in call order: the last ones that were called before the failing one returned. */
function selectDrawn(operations: readonly Operation[], failing: Operation | null): readonly Operation[] {
  const sorted = sortBy(operations, ({ call }) => call)
  const at = failing === null ? sorted.length : sorted.findIndex(({ id }) => id === failing.id)
  const called = sorted.filter(({ call }) => failing === null || call < failing.return).length
  const end = sorted.length <= drawnMax ? sorted.length : Math.min(at + drawnMax, called)
  return sorted.slice(Math.max(0, end - drawnMax), Math.max(end, Math.min(drawnMax, sorted.length)))
}

function longestText(longest: readonly Operation[], { level, key }: ConsistencyResult): StyledText {
  const noun = level.startsWith('lineariz') ? 'linearization' : 'order'
  if (longest.length === 0) return [span(`The longest ${noun} found is empty.`, 'dim')]
  const texts = longest
    .slice(-longestShown)
    .map((operation) => unbreakable(operationText(key === undefined ? operation : { ...operation, key: undefined }, 30)))
  const order = `${longest.length > longestShown ? '…, ' : ''}${texts.join(', ')}`
  return [
    span(`The longest ${noun} found: `, 'dim'),
    span(order),
    span(` ${unbreakable(`(${plural(longest.length, 'operation')})`)}`, 'dim'),
  ]
}

/** Indents and wraps text under the headline, and escapes control characters. */
function paragraph(text: StyledText, width: number): StyledText[] {
  const escaped = text.map(({ text: piece, style }) => span(visible(piece), style))
  return wrapKeepingPhrases(escaped, { width: width - indent, linesMax: 8 }).map((line) => [span(' '.repeat(indent)), ...line])
}

/** Formats a duration as `3.2 ms`, `0.02 s` or `34.0 s`. */
function formatElapsed(seconds: number): string {
  if (seconds < 0.01) return `${(seconds * 1000).toFixed(1)} ms`
  return `${seconds.toFixed(seconds < 10 ? 2 : 1)} s`
}
