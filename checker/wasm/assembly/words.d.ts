/** How many 32-bit words a state has, 2 to 4; given when the module is compiled. */
declare const WORDS: u32
/** Whether other threads may read while the host writes; given as well. */
declare const SHARED: bool
/** Whether states are kept elsewhere; given as well. */
declare const KEPT: bool
