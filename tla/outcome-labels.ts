/** Interns the labels that distinguish the successors of a subaction, so that each is printed once and the engine finds it by identity. */
import { type TlaValue, textOf } from './values/value.ts'

/** The choices that lead to a successor, in TLA+ syntax. Successors with identical choices get a suffix such as `#2`. */
export type OutcomeLabel = readonly string[]

export const emptyLabel: OutcomeLabel = Object.freeze([])

/** A node of a trie over choices. */
interface LabelNode {
  readonly label: OutcomeLabel
  children: Map<TlaValue, LabelNode> | null
  /** The labels with suffixes, from `#2` on. */
  readonly repeats: OutcomeLabel[]
  /** The last evaluation that used this node, and how often it did so. */
  evaluation: number
  uses: number
}

export class OutcomeLabels {
  #root: LabelNode = createNode(emptyLabel)
  #evaluation = 0

  /** Starts the evaluation of a subaction, within which all labels are distinct. */
  begin(): void {
    this.#evaluation++
  }

  /** Returns the label of the next successor. */
  next(choices: readonly TlaValue[]): OutcomeLabel {
    let node = this.#root
    for (const choice of choices) {
      node.children ??= new Map()
      let child = node.children.get(choice)
      if (child === undefined) {
        child = createNode(Object.freeze([...node.label, textOf(choice)]))
        node.children.set(choice, child)
      }
      node = child
    }
    node.uses = node.evaluation === this.#evaluation ? node.uses + 1 : 1
    node.evaluation = this.#evaluation
    if (node.uses === 1) return node.label
    node.repeats[node.uses - 2] ??= Object.freeze([...node.label, `#${node.uses}`])
    return node.repeats[node.uses - 2] as OutcomeLabel
  }

  /** Frees the labels. Equal ones are created again on demand. */
  clear(): void {
    this.#root = createNode(emptyLabel)
  }
}

/** Returns the index of a label, which may be a copy, or -1. */
export function indexOfLabel(labels: readonly OutcomeLabel[], wanted: OutcomeLabel): number {
  const index = labels.indexOf(wanted)
  return index >= 0 ? index : labels.findIndex((label) => label.length === wanted.length && label.every((text, i) => text === wanted[i]))
}

function createNode(label: OutcomeLabel): LabelNode {
  return { label, children: null, repeats: [], evaluation: 0, uses: 0 }
}
