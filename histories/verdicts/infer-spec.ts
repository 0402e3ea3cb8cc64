/** Chooses the built-in specification that a history file names, or that its operations match. */
import { HistoryError } from '../../core/history-error.ts'
import type { Spec } from '../../properties/index.ts'
import { specs } from '../../properties/specs/index.ts'
import type { FieldMap } from '../formats/field-map.ts'
import type { ReadNotes } from '../formats/read-notes.ts'
import type { HistoryFiles } from '../reading/history-files.ts'
import { isTransaction } from '../reading/history-kind.ts'
import type { PeekableEvents } from '../reading/peekable-events.ts'
import { inferVersionedSpec } from './infer-versioned.ts'
import { BroadcastHistoryError } from './infer-workload.ts'
import { suggestOperationMapping } from './unknown-operations.ts'

/** The specifications to prefer if several have all operations of a history. */
const preferredSpecs = ['register', 'cas-register']
/** The specification that is chosen only if no other matches, because it shares operation names with simpler ones. */
const lastResortSpec = 'etcd'
export const versionedSpecs: readonly string[] = ['versioned-key-value', 'tagged-key-value', 'zookeeper']
/** The specifications that operation names cannot distinguish from `key-value`. */
const keyValueVariants = ['swap-key-value', 'cache', ...versionedSpecs]

/**
 * Chooses the built-in specification for a history.
 * @throws HistoryError `option` if no specification matches, or several do
 */
export function inferSpec(open: HistoryFiles, events: PeekableEvents, file: string, notes: ReadNotes, map: FieldMap | undefined): Spec {
  const mayHaveVersions = open.model === null || (open.model === 'key-value' && open.header === null)
  const versioned = mayHaveVersions ? inferVersionedSpec(events.peek(), file, notes) : null
  if (versioned) return versioned
  const named = open.model === null ? undefined : specs.get(open.model)
  if (named) return named
  const names = [...new Set(events.peek().map(({ f }) => f))]
  if (!names.includes('txn') && events.peek().some(({ value }) => isTransaction(value)))
    throw new HistoryError(
      'option',
      `${file}: its values are transactions; choose an isolation level, such as --level serializable, or a --model`,
    )
  if (names.includes('send'))
    throw new HistoryError(
      'option',
      `${file}: its operations belong to a message log, which is checked against an invariant; add --model kafka`,
    )
  if (names.includes('broadcast'))
    throw new BroadcastHistoryError(
      'option',
      `${file}: its operations belong to a broadcast workload, which is checked against an invariant; use --model broadcast without --level`,
    )
  const having = [...specs.values()].filter(
    (spec) => !keyValueVariants.includes(spec.name) && names.every((f) => Object.hasOwn(spec.operations, f)),
  )
  const fitting = having.length > 1 ? having.filter(({ name }) => name !== lastResortSpec) : having
  const chosen = fitting.find(({ name }) => preferredSpecs.includes(name)) ?? (fitting.length === 1 ? fitting[0] : undefined)
  if (chosen && names.length > 0) return chosen
  const choice = fitting.length > 1 ? fitting : [...specs.values()]
  const why = names.length === 0 ? 'it has no events' : `its operations are ${names.slice(0, 8).join(', ')}`
  const countKnown = ({ operations }: Spec): number => names.filter((f) => Object.hasOwn(operations, f)).length
  const known = Object.keys(choice.reduce((best, spec) => (countKnown(spec) > countKnown(best) ? spec : best)).operations)
  const unknown = names.filter((f) => !known.includes(f)).slice(0, 10)
  const mapping = fitting.length === 0 && unknown.length > 0 ? ` (${suggestOperationMapping(unknown, known, notes.map ?? map)})` : ''
  throw new HistoryError(
    'option',
    `${file}: cannot infer the specification (${why}); choose one with --model: ${choice.map(({ name }) => name).join(', ')}, or a file${mapping}`,
  )
}
