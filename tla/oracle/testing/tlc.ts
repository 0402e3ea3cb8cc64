/** Runs TLC from a jar. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export interface OracleOutcome {
  readonly verdict: 'holds' | 'violated' | 'inconclusive' | 'error'
  /** The number of distinct states, if the verdict is `holds`. */
  readonly distinct?: number
  /** The error, violation or warnings. */
  readonly message: string
}

/** Calls `use` with a temporary directory that contains `files`, and then deletes it. */
export function withFiles<T>(files: Readonly<Record<string, string>>, use: (directory: string) => T): T {
  const directory = mkdtempSync(join(tmpdir(), 'counterpoint-oracle-'))
  try {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text)
    return use(directory)
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

/** Runs a class of the jar with `directory` as its home, in which TLC's usage reporting is switched off. */
function runJava(jar: string, directory: string, args: readonly string[], input = ''): { status: number | null; output: string } {
  mkdirSync(join(directory, '.tlaplus'))
  writeFileSync(join(directory, '.tlaplus', 'esc.txt'), 'NO_STATISTICS\n')
  const options = ['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Xmx512m', `-Duser.home=${directory}`, `-Djava.io.tmpdir=${directory}`]
  const { status, stdout, stderr, error } = spawnSync('java', [...options, '-cp', jar, ...args], {
    cwd: directory,
    input,
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
    timeout: 600_000,
  })
  if (error !== undefined) throw new Error(`cannot run java: ${error.message}`)
  if (!stdout.includes('TLC2 Version')) throw new Error(`TLC did not start from ${jar}; set TLC_JAR to tla2tools.jar\n${stdout}${stderr}`)
  return { status, output: stdout }
}

/** Checks `Test.tla` with `Test.cfg`, both of which are among `files`. */
export function checkWithTlc(jar: string, files: Readonly<Record<string, string>>): OracleOutcome {
  const { status, output } = withFiles(files, (directory) => runJava(jar, directory, ['tlc2.TLC', '-noGenerateSpecTE', '-fpmem', '0.01', 'Test']))
  if (status === 0) return { verdict: 'holds', distinct: Number([...output.matchAll(/(\d+) distinct states found/g)].at(-1)?.[1]), message: '' }
  const message = output.slice(Math.max(0, output.search(/^(Error:|\*\*\* ?(Parse )?Error|Semantic errors)/m))).slice(0, 400)
  // Statuses 11 to 14 are a deadlock, a safety violation, a liveness violation and a failed Assert.
  const isViolation = (status !== null && status >= 11 && status <= 14) || /^Error: The invariant of \w+ is equal to FALSE/.test(message)
  return { verdict: isViolation ? 'violated' : 'error', message }
}

/** Evaluates one-line expressions in TLC's REPL, which continues after an error and so needs only one JVM. Returns what it prints for each. */
export function evaluateWithTlc(jar: string, expressions: readonly string[]): string[] {
  const answers: string[] = []
  while (answers.length < expressions.length) {
    const remaining = expressions.slice(answers.length)
    // The space keeps the REPL from reading `!` as a reference to its history.
    const input = `${remaining.join('\n').replaceAll('!', '! ')}\n`
    const { output } = withFiles({}, (directory) => runJava(jar, directory, ['tlc2.REPL'], input))
    const printed = output.split('(tla+) ').slice(1, remaining.length + 1)
    if (printed.length === 0) throw new Error(`TLC's REPL printed no prompt:\n${output}`)
    // Some errors end the REPL without an answer.
    answers.push(...printed.map((text) => text.trim() || 'Error that ends the REPL'))
  }
  return answers
}
