/** The known bugs of the `recovery` model. */
import type { Bug } from '../../checker/index.ts'

const manual = 'PostgreSQL manual'
const walNotes = 'PostgreSQL, src/backend/access/transam/README, "Write-Ahead Log Coding"'
const constants = { crashes: 1, syncFailures: 0 }

type BugName =
  | 'page-before-log'
  | 'acknowledged-before-sync'
  | 'redo-not-idempotent'
  | 'torn-page'
  | 'log-truncated-early'
  | 'fsync-retried'

export const bugs: Readonly<Record<BugName, Bug>> = {
  'page-before-log': {
    about: 'A dirty page is written before its log records are durable, so recovery cannot undo its changes',
    source: `${manual}, "Write-Ahead Logging (WAL)"`,
    violates: 'atomicity',
    constants: { ...constants, atomicWrites: true },
  },
  'acknowledged-before-sync': {
    about: 'A commit is acknowledged while its record is still in the log buffer',
    source: `${manual}, "Asynchronous Commit"`,
    violates: 'durability',
    constants: { ...constants, atomicWrites: true },
  },
  'redo-not-idempotent': {
    about: 'Redo ignores the version of a page, and repeats a change that the page already has',
    source: walNotes,
    violates: 'atomicity',
    constants: { ...constants, atomicWrites: true },
  },
  'torn-page': {
    about: 'The log holds no page images, so recovery cannot rebuild a page that was partly written',
    source: walNotes,
    violates: 'durability',
    constants,
  },
  'log-truncated-early': {
    about: 'A checkpoint truncates the log before it syncs the pages',
    source: `${manual}, "WAL Configuration"`,
    violates: 'durability',
    constants: { ...constants, atomicWrites: true },
  },
  'fsync-retried': {
    about: 'A failed sync of the pages is retried and succeeds, although the operating system has discarded the writes',
    source: 'Ringer and Munro, PostgreSQL commit "PANIC on fsync() failure", November 2018',
    violates: 'durability',
    constants: { ...constants, atomicWrites: true, syncFailures: 1 },
  },
}
