/** The option `--break-at`, which needs a debugger that is attached to this process. */
import { badOption } from '../../core/errors.ts'
import type { Io } from '../io.ts'

export const breakAtOption = ['--break-at <step>', 'stop in the debugger just before this step of the final run'] as const

const loopback = '127.0.0.1'

/** Opens an inspector and waits for a debugger, unless the process already has one. */
export async function attachDebugger(io: Io): Promise<void> {
  const inspector = await import('node:inspector')
  if (inspector.url() !== undefined) {
    // With these flags, the process has already waited for a debugger.
    if (process.execArgv.some((flag) => /^--inspect-(brk|wait)/.test(flag))) return
    io.stderr.write('--break-at stops only if a debugger is attached already. To wait for one, start node without --inspect.\n')
    return
  }
  // The hint comes first: a debugger that attaches between the opening and the wait would not end the wait.
  io.stderr.write(
    'Waiting for a debugger. Attach your editor to the address below, open chrome://inspect, or run: node inspect HOST:PORT\n',
  )
  // Another process may be using the usual port. Node then prints an error, and returns without an inspector.
  for (const port of [process.debugPort, 0]) if (inspector.url() === undefined) inspector.open(port, loopback, true)
  if (inspector.url() === undefined) throw badOption(`--break-at: no inspector could listen on ${loopback}; start node with --inspect-brk`)
}
