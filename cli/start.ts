/** Runs the command line in this process. */
import { Console } from 'node:console'
import { inlineLess } from '../core/inlining.ts'
import { processIo } from './io.ts'
import { run } from './run.ts'
import { guardExit } from './unhandled.ts'

inlineLess()

// What a user's model prints must not get between the results.
globalThis.console = new Console(process.stderr, process.stderr)

const io = processIo()
const end = guardExit(io)
// Setting the status, rather than exiting, lets what was written arrive.
void run(process.argv.slice(2), io).then(end)
