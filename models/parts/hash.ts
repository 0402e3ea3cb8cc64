/** A hash function for assigning keys to nodes. */

/** Hashes an integer to [0, 1) with the MurmurHash3 finalizer. Use different salts for keys and nodes, or their hashes coincide. */
export function hash(value: number, salt: number): number {
  let mixed = Math.imul(value + 1, 0x9e3779b1) ^ Math.imul(salt + 1, 0x85ebca6b)
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b)
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35)
  return ((mixed ^ (mixed >>> 16)) >>> 0) / 2 ** 32
}
