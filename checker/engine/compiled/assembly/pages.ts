/**
 * The first write to a page of memory takes microseconds. A thread that has nothing else to do gets that done for the pages after the last state,
 * which the next states and a larger index will need.
 */
import { STATE } from './packed'
import { states } from './states'

const PAGE: usize = 2 ** 12
/** At most so many bytes are touched in vain. */
const AHEAD: usize = 2 ** 24

let touched: usize = 0

/** Touches the next page after so many states. */
export function touchAhead(count: u32): void {
  const end = states + <usize>count * STATE
  const page = max(touched, end) + PAGE
  if (states === 0 || page - end > AHEAD || page >>> 16 >= <usize>memory.size()) return
  // Counts as a write, and changes nothing, even if another thread stores a state there just now.
  atomic.cmpxchg<u32>(page, 1, 1)
  touched = page
}
