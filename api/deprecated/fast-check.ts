/** Released exports of `counterpoint/fast-check` that were renamed. They keep working. */

export {
  /** @deprecated Use `ConcurrentProgram`. */
  ConcurrentProgram as Program,
} from '../../races/concurrent/program.ts'
export type {
  /** @deprecated Use `ProgramCounts`. */
  ProgramCounts as Tried,
} from '../../races/concurrent/run-program.ts'
