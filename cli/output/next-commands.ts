/** The commands that a report of a trace ends with, and its drawing in a terminal: each works for this very trace. */
import type { NextCommand } from '../../reports/html/document.ts'
import { type CheckRequest, type CommandOption, commandText, quoted, reproduceCommand } from './reproduce.ts'

interface Checked {
  readonly request: CheckRequest
  /** Whether there is a trace. */
  readonly isFound: boolean
  /** Where it was saved. */
  readonly saved: string | undefined
  readonly html: string
}

export function afterCheck({ request, isFound, saved, html }: Checked): readonly NextCommand[] {
  const again = reproduceCommand(request)
  const replay =
    saved === undefined || saved === '-'
      ? { what: 'Save it and replay it', command: `${again} --out trace.json; counterpoint replay trace.json` }
      : { what: 'Replay it', command: commandText('replay', [saved], []) }
  return [
    { what: isFound ? 'See it again' : 'Check it again', command: again },
    ...(isFound ? [replay] : []),
    { what: 'Make this report', command: `${again} --html ${quoted(fileOr(html, 'report.html'))}` },
  ]
}

interface Shown {
  /** The trace. */
  readonly file: string
  readonly model: string | undefined
  readonly html: string
  /** Whether its model still allows it. */
  readonly isAllowed: boolean
  /** The check that finds it; null: none does. */
  readonly check: string | null
}

export function afterShow({ file, model, html, isAllowed, check }: Shown): readonly NextCommand[] {
  const options: readonly CommandOption[] = [['--model', model]]
  return [
    { what: 'See it again', command: commandText('show', [file], options) },
    ...(isAllowed ? [{ what: 'Replay it', command: commandText('replay', [file], options) }] : []),
    ...(isAllowed && check !== null ? [{ what: 'Search for it again', command: check }] : []),
    { what: 'Make this report', command: commandText('show', [file], [...options, ['--html', fileOr(html, 'report.html')]]) },
  ]
}

interface Replayed extends Omit<Shown, 'isAllowed' | 'check'> {
  /** On what its steps were taken. */
  readonly target: readonly CommandOption[]
}

export function afterReplay({ file, model, target, html }: Replayed): readonly NextCommand[] {
  const options: readonly CommandOption[] = [['--model', model], ...target]
  return [
    { what: 'Replay it again', command: commandText('replay', [file], options) },
    { what: 'See the steps in the model', command: commandText('show', [file], [['--model', model]]) },
    { what: 'Make this report', command: commandText('replay', [file], [...options, ['--html', fileOr(html, 'report.html')]]) },
  ]
}

const labels: Readonly<Record<string, string>> = {
  'See it again': 'reproduce',
  'Check it again': 'reproduce',
  'Search for it again': 'reproduce',
  'Replay it': 'replay',
  'Save it and replay it': 'replay',
  'Make this report': 'report',
}

/** One below the other, for a terminal. */
export function commandLines(next: readonly NextCommand[]): string {
  const rows = next.map(({ what, command }) => [`${labels[what] ?? what}:`, command] as const)
  const column = Math.max(...rows.map(([label]) => label.length))
  return rows.map(([label, command]) => `${label.padEnd(column)} ${command}\n`).join('')
}

/** What went to standard output has no name. */
function fileOr(file: string, name: string): string {
  return file === '-' ? name : file
}
