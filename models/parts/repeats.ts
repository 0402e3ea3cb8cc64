/** Returns true if the list has no duplicates, otherwise a message that names one. */
export function noneTwice(list: readonly number[]): true | string {
  const duplicate = list.find((item, at) => list.indexOf(item) !== at)
  return duplicate === undefined || `${duplicate} appears twice in ${list.join(', ')}`
}
