/** What the loop asks the host, which asks the model. The answer is 0 where it cannot go on: the engine in JavaScript must then expand the state. */

export declare function askSuccessors(map: usize, state: usize): usize
export declare function askArguments(part: usize, value: u32): usize
export declare function askOperation(operation: u32, value: u32): u32
export declare function askInside(state: usize): u32
export declare function askMayEnd(state: usize): u32
export declare function askCommute(a: u32, b: u32): u32
/** Tells whether something was found. `place` is that of the first group of properties that knows nothing of the state. */
export declare function askVerdict(state: usize, id: u32, place: u32): u32
/** Fills a row of `forms.ts`, which is always possible. */
export declare function askImages(piece: u32, value: u32, row: usize): void
/** Where the host knows keys (`keys.ts`): has it fetch what some of them will need, and tells whether one is known. */
export declare function askFetch(keys: usize, count: u32, apart: usize): void
export declare function askKnown(key: usize, isKept: bool): bool
