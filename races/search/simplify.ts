/**
 * Removes what a failing schedule does not need: starts within a tick, expiries, faults and context switches. A sampled schedule switches
 * at almost every step, and the reduction keeps any one of several equivalent schedules.
 *
 * A *move* is a step of a replay string, with the starts and answers that belong to it.
 */

/** The budget of runs. Each switch that the failure needs takes a binary search. */
const maxRuns = 40

/**
 * Returns the simplest failing replay string that it finds, without marks.
 * @param run replays a string as closely as it can, and returns the string of the actual run if that fails, and otherwise `null`
 */
export async function simplifySchedule(replay: string, run: (replay: string) => Promise<string | null>): Promise<string> {
  let moves = splitMoves(replay)
  let runs = 0

  /** Runs a candidate, and adopts its run if that fails and is no more complex. */
  async function tryMoves(candidate: readonly string[]): Promise<boolean> {
    const failing = runs++ < maxRuns ? await run(candidate.join('')) : null
    if (failing === null || measureComplexity(splitMoves(failing)) > measureComplexity(moves)) return false
    moves = splitMoves(failing)
    return true
  }

  /** Lets the call that is interrupted at `position` first take as many of its later moves as it can. */
  async function postponeSwitch(position: number): Promise<void> {
    const [before, after] = [moves.slice(0, position), moves.slice(position)]
    const own = after.flatMap((move, index) => (move[0] === before.at(-1)?.[0] ? [index] : []))
    const advance = (count: number): string[] => {
      const isMoved = (index: number): boolean => own.slice(0, count).includes(index)
      return [...before, ...after.filter((_, index) => isMoved(index)), ...after.filter((_, index) => !isMoved(index))]
    }
    if (own.length === 0 || (await tryMoves(advance(own.length)))) return
    for (let [failing, passing] = [0, own.length]; passing - failing > 1; ) {
      const count = (failing + passing) >> 1
      if (await tryMoves(advance(count))) failing = count
      else passing = count
    }
  }

  for (const simplify of [separateStarts, (move: string): string => move.replaceAll('!', '.')])
    for (let position = 0; position < moves.length; position++) {
      const move = moves[position] as string
      if (simplify(move) !== move) await tryMoves(moves.with(position, simplify(move)))
    }
  for (let position = 0; position < moves.length && countPreemptions(moves) > 1; position = findNextSwitch(moves, position))
    await postponeSwitch(findNextSwitch(moves, position))
  return moves.join('')
}

function splitMoves(replay: string): readonly string[] {
  return replay.match(/[a-z_][\dA-Z!.]*/g) ?? []
}

/** Turns the starts within the tick of a move into steps of their own. */
function separateStarts(move: string): string {
  return move.replace(/[A-Z]\d*/g, '') + move.replace(/[^A-Z]/g, '').toLowerCase()
}

/** Returns the position of the first move after `position` that belongs to another call, or the number of moves. */
function findNextSwitch(moves: readonly string[], position: number): number {
  const next = moves.findIndex((move, index) => index > position && move[0] !== moves[position]?.[0])
  return next < 0 ? moves.length : next
}

/** Counts the times that a call continues after another has run. */
function countPreemptions(moves: readonly string[]): number {
  const turns = moves.map(([call]) => call).filter((call, index, calls) => call !== calls[index - 1])
  return turns.length - new Set(turns).size
}

/** Returns how hard a schedule is to read. A start within a tick, an expiry or a fault outweighs a few switches. */
function measureComplexity(moves: readonly string[]): number {
  return countPreemptions(moves) + 3 * moves.join('').replace(/[^A-Z!]/g, '').length
}
