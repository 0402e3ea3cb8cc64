import { UserError } from '../../core/errors.ts'
import { redact } from '../../core/redact.ts'
import { clip } from '../../core/text/text.ts'

/** One line of a conversation with a driver: `→` was sent to it, and `←` was received from it. */
export type ExchangeLine = readonly [direction: '→' | '←', text: string]

export interface DriverFault {
  /** The misbehaviour, as a phrase whose subject is the driver, such as `exited with status 1`. */
  readonly problem: string
  readonly remedy: string
  /** Labelled excerpts of the conversation. Defaults to its most recent lines. */
  readonly exchanges?: Readonly<Record<string, readonly ExchangeLine[]>>
}

const maxExchangeLines = 12
const maxStderrLines = 20
const maxLineWidth = 400

/** Builds a `bad-driver` error. The first line of its message states the fault; the others quote the exchange and the driver's stderr. */
export function createDriverError(command: string, { problem, remedy, exchanges = {} }: DriverFault, stderr: string): UserError {
  const section = (title: string, lines: readonly string[], max: number): string[] =>
    lines.length === 0
      ? []
      : [
          `${title}:`,
          ...(lines.length > max ? ['  ...'] : []),
          ...lines.slice(-max).map((line) => `  ${clip(redact(line, [command]), maxLineWidth)}`),
        ]
  const quoted = Object.entries(exchanges).flatMap(([title, lines]) =>
    section(
      title,
      lines.map((line) => line.join(' ')),
      maxExchangeLines,
    ),
  )
  const logged = stderr.trim() === '' ? ['stderr: empty'] : section('stderr', stderr.trimEnd().split(/\r?\n/), maxStderrLines)
  const summary = `driver \`${clip(redact(command, [command]), 120)}\` ${redact(problem, [command])}; ${remedy}`.replace(/\s*\n\s*/g, ' ')
  return new UserError('bad-driver', [summary, ...quoted, ...logged].join('\n'))
}
