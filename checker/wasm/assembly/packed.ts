/** Access to packed states of 2 to 4 words. Words beyond `WORDS` read as 0 and are ignored in writes and comparisons. */

/** Bytes per packed state. */
export const STATE: usize = 4 * WORDS

/** Returns whether the state at `address` consists of the given words. */
export function equalsState(address: usize, a: u32, b: u32, c: u32, d: u32): bool {
  return (
    load<u32>(address) === a &&
    load<u32>(address, 4) === b &&
    (WORDS < 3 || load<u32>(address, 8) === c) &&
    (WORDS < 4 || load<u32>(address, 12) === d)
  )
}

export function writeState(address: usize, a: u32, b: u32, c: u32, d: u32): void {
  store<u32>(address, a)
  store<u32>(address, b, 4)
  if (WORDS > 2) store<u32>(address, c, 8)
  if (WORDS > 3) store<u32>(address, d, 12)
}

export function thirdWord(address: usize): u32 {
  return WORDS > 2 ? load<u32>(address, 8) : 0
}

export function fourthWord(address: usize): u32 {
  return WORDS > 3 ? load<u32>(address, 12) : 0
}
