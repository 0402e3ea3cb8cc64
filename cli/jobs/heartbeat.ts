/** Lets a parent notice that its child process is stuck in an endless loop, in which the child can neither check a limit nor report. */
import { clock } from '../../core/clock.ts'

const intervalMs = 1000
/** The number of intervals without a heartbeat after which a child counts as stuck. */
const maxMissedBeats = 20

export interface HeartbeatMessage {
  /** The child's current task, such as `seed 1, run 7`. */
  readonly activity: string
}

/** The child's side. During an activity, it beats whenever the event loop turns, and whenever work that blocks the loop calls `beat`. */
export class Heartbeat {
  readonly #send: (message: HeartbeatMessage) => void
  #activity: string | undefined
  #sentMs = 0

  constructor(send: (message: HeartbeatMessage) => void) {
    this.#send = send
    setInterval(this.beat, intervalMs).unref()
  }

  begin(activity: string): void {
    this.#activity = activity
    this.#sentMs = clock.wall()
    this.#send({ activity })
  }

  readonly beat = (): void => {
    if (this.#activity !== undefined && clock.wall() - this.#sentMs >= intervalMs) this.begin(this.#activity)
  }

  end(): void {
    this.#activity = undefined
  }
}

/** The parent's side, which starts with the first heartbeat. It counts intervals, so the time for which both are suspended does not count. */
export class Watchdog {
  readonly #onStuck: (reason: string) => void
  #timer: NodeJS.Timeout | undefined
  #activity = ''
  #missedBeats = 0

  constructor(onStuck: (reason: string) => void) {
    this.#onStuck = onStuck
  }

  receive({ activity }: HeartbeatMessage): void {
    this.#activity = activity
    this.#missedBeats = 0
    this.#timer ??= setInterval(() => {
      if (++this.#missedBeats !== maxMissedBeats) return
      this.#onStuck(`${this.#activity} made no progress for ${(maxMissedBeats * intervalMs) / 1000} s; look for an endless loop`)
    }, intervalMs)
  }

  stop(): void {
    clearInterval(this.#timer)
  }
}
