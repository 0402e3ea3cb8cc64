/** Returns true if the list has no duplicates, otherwise a message that names one. */
export function noneTwice(list: readonly number[]): true | string {
  const again = list.find((one, at) => list.indexOf(one) !== at)
  return again === undefined || `${again} comes twice: ${list.join(', ')}`
}
