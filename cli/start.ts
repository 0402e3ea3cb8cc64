/** Runs the command line in this process. */

import { Console } from 'node:console'
import { inlineLess } from '../core/inlining.ts'
import { launcherVariable } from '../core/launcher.ts'
import { detectLauncher } from './detect-launcher.ts'
import { allowInterruptThread } from './interrupt-thread.ts'
import { type Io, processIo } from './io.ts'
import { run } from './run.ts'
import { guardExit } from './unhandled.ts'

// Send `console` output from a user's model to stderr, so that it does not mix with the results.
globalThis.console = new Console(process.stderr, process.stderr)

const io: Io = { ...processIo(), tuneCompiler: inlineLess }
allowInterruptThread()
const end = guardExit(io)
process.env[launcherVariable] ||= detectLauncher(process.argv[1] as string, io)
void run(process.argv.slice(2), io).then(end)
