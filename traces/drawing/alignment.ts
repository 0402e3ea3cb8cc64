/** Aligns two versions of a sequence, so that a diff can report an insertion or removal instead of every element after it. */

/** The indexes of an element that differs. `before` is absent for an insertion, and `after` for a removal. */
export interface ElementEdit {
  readonly before?: number
  readonly after?: number
}

/** Rates two unequal elements, given by index: up to 1 if the second is likely an edit of the first, and `null` if it is another element. */
export type Similarity = (before: number, after: number) => number | null

/** The maximum size of the table for the longest common subsequence. */
const cellsMax = 1_000_000

/** Returns the elements that differ between two lists of keys: by position, or by their longest common subsequence if that gives fewer. */
export function alignSequences(before: readonly string[], after: readonly string[]): readonly ElementEdit[] {
  const byPosition = alignByPosition(before, after)
  if (byPosition.length <= 1) return byPosition
  const byContent = alignByContent(before, after, () => null)
  return byContent.length < byPosition.length ? byContent : byPosition
}

function alignByPosition(before: readonly string[], after: readonly string[]): ElementEdit[] {
  return Array.from({ length: Math.max(before.length, after.length) }, (_, i) => i)
    .filter((i) => before[i] !== after[i])
    .map((i) => ({ ...(i < before.length && { before: i }), ...(i < after.length && { after: i }) }))
}

/** Matches as many equal keys as their order allows, and then the most similar of the others. Returns the elements that differ. */
export function alignByContent(before: readonly string[], after: readonly string[], similarity: Similarity): readonly ElementEdit[] {
  // Only the part between the common prefix and the common suffix needs the table.
  let start = 0
  let [rows, columns] = [before.length, after.length]
  for (; rows > 0 && columns > 0 && before[start] === after[start]; start++) [rows, columns] = [rows - 1, columns - 1]
  while (rows > 0 && columns > 0 && before[start + rows - 1] === after[start + columns - 1]) [rows, columns] = [rows - 1, columns - 1]
  if (rows * columns > cellsMax) return alignByPosition(before, after)

  const isEqual = (i: number, j: number): boolean => before[start + i] === after[start + j]
  // One equal pair outweighs all similar ones, which score from 1 to 2.
  const scorePair = (i: number, j: number): number =>
    isEqual(i, j) ? 2 * rows + 1 : 1 + (similarity(start + i, start + j) ?? Number.NEGATIVE_INFINITY)
  const width = columns + 1
  const table = new Float64Array((rows + 1) * width)
  /** The score of the best alignment of the suffixes that start at `i` and `j`. */
  const bestFrom = (i: number, j: number): number => table[i * width + j] as number
  for (let i = rows - 1; i >= 0; i--)
    for (let j = columns - 1; j >= 0; j--)
      table[i * width + j] = Math.max(scorePair(i, j) + bestFrom(i + 1, j + 1), bestFrom(i + 1, j), bestFrom(i, j + 1))

  const edits: ElementEdit[] = []
  for (let i = 0, j = 0; i < rows || j < columns; ) {
    if (i < rows && j < columns && bestFrom(i, j) === scorePair(i, j) + bestFrom(i + 1, j + 1)) {
      if (!isEqual(i, j)) edits.push({ before: start + i, after: start + j })
      i++
      j++
    } else if (i < rows && bestFrom(i, j) === bestFrom(i + 1, j)) edits.push({ before: start + i++ })
    else edits.push({ after: start + j++ })
  }
  return edits
}
