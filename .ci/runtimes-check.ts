/**
 * `runtimes-check.ts Bun|Deno [OPTION...]` checks a column of the table in docs/reference/bun-and-deno.md, as a script and in the runtime's
 * own test runner. It then runs the corpus there, to which it passes the options. It needs the built package and .ci/runtimes.
 */
import { spawnSync } from 'node:child_process'

const { platform, arch } = process
const runtimes: Readonly<Record<string, { readonly program: string; readonly flags: readonly string[] }>> = {
  Bun: { program: `@oven/bun-${platform}-${arch === 'arm64' ? 'aarch64' : arch}/bin/bun`, flags: ['--no-install'] },
  Deno: { program: `@deno/${platform}-${arch}-glibc/deno`, flags: ['--allow-all', '--no-lock', '--no-check'] },
}
/** The variables turn off Bun's crash reports and Deno's check for updates. */
const env = { ...process.env, DO_NOT_TRACK: '1', DENO_NO_UPDATE_CHECK: '1' }
/** The time after which a command counts as hanging. */
const timeoutMs = 20 * 60_000

const [name = '', ...corpusOptions] = process.argv.slice(2)
const runtime = runtimes[name]
if (runtime === undefined) throw new Error('usage: runtimes-check.ts Bun|Deno [OPTION...]')
for (const [command, ...args] of [
  ['run', './.ci/table/check-table.js'],
  ['test', './.ci/table/runner.test.js'],
  ['run', './bench/corpus/main.ts', ...corpusOptions],
] as const) {
  const { status, error } = spawnSync(`.ci/runtimes/node_modules/${runtime.program}`, [command, ...runtime.flags, ...args], {
    env,
    stdio: 'inherit',
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  })
  if (status === 0) continue
  console.error(`not ok: ${name} ${command} ${args.join(' ')}: ${error?.message ?? `exit status ${status}`}`)
  process.exitCode = 1
}
