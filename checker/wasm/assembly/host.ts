/**
 * Host callbacks, called on a cache miss. A result of 0 means that JavaScript must expand the state, unless noted otherwise. The compiler
 * uses this file's name as the import namespace.
 */

export declare function askSuccessors(map: usize, state: usize): usize
export declare function askArguments(part: usize, value: u32): usize
export declare function askOperation(operation: u32, value: u32): u32
/** Returns 2 if a successor of `parent` must be stored, and 1 if not. `group` is the verdict map that missed, or -1 if the boundary's did. */
export declare function askInside(state: usize, parent: u32, group: i32): u32
export declare function askMayEnd(state: usize): u32
export declare function askCommute(a: u32, b: u32): u32
/** Checks the properties in a state, and returns nonzero on a violation or witness. `group` is the first verdict map that missed. */
export declare function askVerdict(state: usize, id: u32, group: u32): u32
/** Fills a row of the image tables (see `canonical-form.ts`). Fails only in a worker. */
export declare function askImages(piece: u32, value: u32, row: usize): u32
/** Queues `count` pruned successors of a state for the verification of the symmetry. */
export declare function askPruned(parent: u32, states: usize, count: u32): void
/** Prefetches a batch of keys in the host's fingerprint index (see `keys.ts`). */
export declare function askFetch(keys: usize, count: u32, stride: usize): void
/** Returns whether a key was already in the host's fingerprint index, and inserts it if `insert` is set. */
export declare function askKnown(key: usize, insert: bool): bool
