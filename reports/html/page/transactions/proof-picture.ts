/** What pictures of a proof are made of. */
import type { DependencyEdge, TransactionBar } from '../../document.ts'

/** A dependency with its place in the list of all, and its number there, from 1. */
export interface ShownEdge extends DependencyEdge {
  readonly index: number
  readonly number: number
}

export interface ProofProperties {
  readonly transactions: readonly TransactionBar[]
  readonly edges: readonly ShownEdge[]
  /** Index of the edge that is looked at. */
  readonly edge: number | null
  readonly onEdge: (edge: number) => void
  /** Of the file of a picture. */
  readonly name: string
  readonly title: string
}

export function headOf({ name, process, status }: TransactionBar): string {
  return `${name ?? '?'} · process ${process}${status === 'committed' ? '' : `, ${status}`}`
}

/** `rw x`, `real-time` */
export function edgeName({ kind, key }: DependencyEdge): string {
  return key === null ? kind : `${kind} ${key}`
}

/** Edges with odd and with even numbers look different: those of two transactions cross. */
export function edgeClass({ isProof, number }: ShownEdge, isChosen: boolean): string {
  return `edge ${sideOf(number)}${isProof ? ' proof' : ''}${isChosen ? ' chosen' : ''}`
}

export function sideOf(number: number): 'one' | 'two' {
  return number % 2 === 1 ? 'one' : 'two'
}
