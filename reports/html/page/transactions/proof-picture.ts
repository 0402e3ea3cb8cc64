/** Types and helpers shared by the pictures of a dependency cycle. */
import type { DependencyEdge, TransactionBar } from '../../document.ts'

/** A dependency with its 0-based index and its 1-based displayed number. */
export interface NumberedEdge extends DependencyEdge {
  readonly index: number
  readonly number: number
}

export interface ProofProperties {
  /** The noun for a transaction's session in labels, such as `process`. */
  readonly actor: string
  readonly transactions: readonly TransactionBar[]
  readonly edges: readonly NumberedEdge[]
  /** The index of the selected edge. */
  readonly edge: number | null
  readonly onEdge: (edge: number) => void
  /** The file name of an exported image. */
  readonly name: string
  readonly title: string
}

export function headOf({ name, process, status }: TransactionBar, actor: string): string {
  const owner = actor === 'transaction' && name === `T${process}` ? '' : ` · ${actor} ${process}`
  return `${name ?? '?'}${owner}${status === 'committed' ? '' : `, ${status}`}`
}

/** Returns a label such as `rw x` or `real-time`. */
export function edgeName({ kind, key }: DependencyEdge): string {
  return key === null ? kind : `${kind} ${key}`
}

/** Returns an edge's CSS classes. Odd and even edges are styled differently, because they cross in a two-transaction cycle. */
export function edgeClass({ isProof, number }: NumberedEdge, isChosen: boolean): string {
  return `edge ${sideOf(number)}${isProof ? ' proof' : ''}${isChosen ? ' chosen' : ''}`
}

export function sideOf(number: number): 'one' | 'two' {
  return number % 2 === 1 ? 'one' : 'two'
}
