/**
 * Puts a Node.js program on the virtual runtime, so that the same messages in the same order produce the same run. `npm run generate`
 * bundles this module as maelstrom/virtual-clock.cjs, which the program's process loads with `--require`.
 */

import { Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { realTimers } from '../../core/timers.ts'
import { installClocks } from '../../runtime/clocks.ts'
import { Patches } from '../../runtime/patches.ts'
import { installRandomness } from '../../runtime/randomness.ts'
import { type RealIoObserver, type RealRequest, watchRealIo } from '../../runtime/real-io.ts'
import { elapsedMs, nextTurn } from '../../runtime/real-time.ts'
import { installTimers } from '../../runtime/timers.ts'
import { createRandomSource, ProcessClock, ProcessTimer } from './process-clock.ts'
import { type PreloadCommand, type PreloadReply, type PreloadSettings, replyPrefix, settingsVariable } from './protocol.ts'

/** The real time within which the program must read its input. */
const readTimeoutMs = 15_000
/** The number of consecutive turns of the event loop without work after which the program is idle. */
const quietTurnsUntilIdle = 3
/** The maximum number of turns to wait. A program that polls with `setImmediate` is never idle. */
const maxTurns = 20_000

/** Executes the tester's commands inside the program's process: it advances the clock, and waits until the program is idle. */
class ProgramController implements RealIoObserver {
  readonly #clock: ProcessClock
  /** The requests that may still be pending. */
  readonly #requests: RealRequest[] = []
  readonly #unknownIo: Set<string> = new Set()

  constructor(clock: ProcessClock) {
    this.#clock = clock
  }

  onRequest(request: RealRequest): void {
    this.#requests.push(request)
  }

  onUnknown(what: string): void {
    this.#unknownIo.add(what)
  }

  async execute({ id, read, advance }: PreloadCommand): Promise<PreloadReply> {
    const hasRead = await awaitInput(read)
    if (hasRead) await this.#advanceTo(this.#clock.uptimeMs + advance)
    const timer = this.#clock.findNextTimer()
    return { id, hasRead, next: timer === undefined ? null : timer.dueMs - this.#clock.uptimeMs, unknownIo: [...this.#unknownIo] }
  }

  async #advanceTo(endMs: number): Promise<void> {
    for (;;) {
      await this.#awaitIdle()
      const timer = this.#clock.findNextTimer()
      if (timer === undefined || timer.dueMs > endMs) break
      this.#clock.uptimeMs = timer.dueMs
      // Run the callback in its own event loop turn, so that its exceptions are uncaught as they normally would be.
      realTimers.setImmediate(timer.fire)
    }
    this.#clock.uptimeMs = endMs
  }

  async #awaitIdle(): Promise<void> {
    let quietTurns = 0
    for (let turn = 0; turn < maxTurns && quietTurns < quietTurnsUntilIdle; turn++) {
      await nextTurn()
      // Node lists immediates and the requests of sockets, but not all work of its thread pool.
      const isBusy = this.#requests.length > 0 || process.getActiveResourcesInfo().some((name) => /Req|Immediate/.test(name))
      quietTurns = isBusy ? 0 : quietTurns + 1
      // These turns are not counted, because their number depends on the machine's speed.
      for (const { isPending } of this.#requests.splice(0)) while (isPending()) await nextTurn()
    }
  }
}

/** Resolves to true once the program has consumed this many bytes of stdin, or to false after `readTimeoutMs`. */
async function awaitInput(bytes: number): Promise<boolean> {
  const deadlineMs = elapsedMs() + readTimeoutMs
  while (process.stdin.bytesRead < bytes && elapsedMs() < deadlineMs) await nextTurn()
  return process.stdin.bytesRead >= bytes
}

function install(settings: PreloadSettings): void {
  const clock = new ProcessClock(settings.startMs)
  const random = createRandomSource(clock, settings)
  const controller = new ProgramController(clock)
  serveCommands(controller)
  const patches = new Patches()
  installClocks(patches, () => clock)
  installTimers(patches, () => (request) => new ProcessTimer(clock, request))
  installRandomness(patches, () => random)
  watchRealIo(patches, () => controller)
}

/** Executes the tester's commands one at a time, without keeping the process alive. */
function serveCommands(controller: ProgramController): void {
  const write = process.stdout.write.bind(process.stdout)
  const commands = createInterface({ input: new Socket({ fd: 3, readable: true, writable: false }).unref() })
  let lastCommand = Promise.resolve()
  commands.on('line', (line) => {
    lastCommand = lastCommand.then(async () => {
      const reply = await controller.execute(JSON.parse(line))
      write(`${replyPrefix}${JSON.stringify(reply)}\n`)
    })
  })
  commands.on('error', () => {})
}

const settingsText = process.env[settingsVariable]
if (settingsText !== undefined) {
  // Child processes of the program keep their real clocks.
  delete process.env[settingsVariable]
  process.env['NODE_OPTIONS'] = (process.env['NODE_OPTIONS'] ?? '').replace(/(^| )--require[= ]"?[^"]*virtual-clock\.cjs"?/, '')
  install(JSON.parse(settingsText))
}
