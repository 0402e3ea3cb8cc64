/** Aligns two versions of a sequence, so that a diff can report an insertion or removal instead of every element after it. */

/** The indexes of an element that differs. `before` is absent for an insertion, and `after` for a removal. */
export interface ElementEdit {
  readonly before?: number
  readonly after?: number
}

/** The maximum size of the table for the longest common subsequence. */
const cellsMax = 1_000_000

/** Returns the elements that differ between two lists of keys: by position, or by their longest common subsequence if that gives fewer. */
export function alignSequences(before: readonly string[], after: readonly string[]): readonly ElementEdit[] {
  const byPosition = Array.from({ length: Math.max(before.length, after.length) }, (_, i) => i)
    .filter((i) => before[i] !== after[i])
    .map((i) => ({ ...(i < before.length && { before: i }), ...(i < after.length && { after: i }) }))
  if (byPosition.length <= 1 || before.length * after.length > cellsMax) return byPosition
  const byContent = alignByContent(before, after)
  return byContent.length < byPosition.length ? byContent : byPosition
}

function alignByContent(before: readonly string[], after: readonly string[]): ElementEdit[] {
  const width = after.length + 1
  const table = new Int32Array((before.length + 1) * width)
  /** The length of the longest common subsequence of the suffixes that start at `i` and `j`. */
  const commonFrom = (i: number, j: number): number => table[i * width + j] as number
  for (let i = before.length - 1; i >= 0; i--)
    for (let j = after.length - 1; j >= 0; j--)
      table[i * width + j] = before[i] === after[j] ? commonFrom(i + 1, j + 1) + 1 : Math.max(commonFrom(i + 1, j), commonFrom(i, j + 1))
  const edits: ElementEdit[] = []
  for (let i = 0, j = 0; i < before.length || j < after.length; ) {
    if (before[i] === after[j]) [i, j] = [i + 1, j + 1]
    else if (j === after.length || (i < before.length && commonFrom(i + 1, j) >= commonFrom(i, j + 1))) edits.push({ before: i++ })
    else edits.push({ after: j++ })
  }
  return edits
}
