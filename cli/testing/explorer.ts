/** Runs `counterpoint explore` in the test's process. */
import type { Path } from '../../reports/explorer/api.ts'
import { type CliResult, runCli } from './io.ts'

/** Calls `use` with the printed URL and the path in it, and then simulates Ctrl-C. `use` is not called if the command fails earlier. */
export function runExplorer(
  argv: readonly string[],
  cwd: string,
  use: (explorer: { readonly url: string }, path: Path) => Promise<void>,
): Promise<CliResult> {
  return runCli(['explore', ...argv], {
    cwd,
    beforeInterrupt: (stdout) => {
      const [url] = /^http:\S+/m.exec(stdout) ?? []
      // A guided search also listens for Ctrl-C, before there is a URL. It must not be interrupted.
      if (url === undefined) return new Promise(() => {})
      return use({ url }, (/#path=([\d.]+)/.exec(url)?.[1] ?? '0').split('.').map(Number))
    },
  })
}
