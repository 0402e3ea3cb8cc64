/** The thread that takes the swarm walks of the default strategy, while the main thread continues its breadth-first search. */
import { checkOptionNames, prepareWalkOrders, type WalkOrder, type WalkReceipt, type WalkThread } from '../../checker/internal.ts'
import { pick } from '../../core/collections.ts'
import { runInSlices } from '../interrupt.ts'
import type { Io } from '../io.ts'
import { loadModel } from '../loading/load-model.ts'
import type { CheckRequest } from '../output/reproduce.ts'
import { fitThreads } from './cores.ts'
import { type OrderTask, TaskThread } from './task-thread.ts'

/** The time that the main thread sleeps before it looks for a receipt again. */
const waitMs = 20

/** A failure is not reported, because the main thread then takes the walks itself, and meets any error of the model. */
export class SpareWalkThread implements WalkThread {
  /** The thread is silent, because it loads the model again and visits states for which the main thread has already printed. */
  readonly #thread: TaskThread = new TaskThread({ isSilent: true })
  readonly #ending: AbortController = new AbortController()
  readonly #request: CheckRequest
  readonly #io: Io
  #status: 'unstarted' | 'busy' | 'idle' | 'failed' = 'unstarted'
  #receipt: WalkReceipt | null = null

  /** The journal and the signal cannot be sent to a thread. */
  constructor({ journal: _journal, signal: _signal, ...request }: CheckRequest, io: Io) {
    this.#request = request
    this.#io = io
  }

  get isRunning(): boolean {
    return this.#status === 'busy' || this.#status === 'idle'
  }

  submit(order: WalkOrder): boolean {
    const isIdle = this.#status === 'idle'
    // An empty order loads the model.
    if (this.#status === 'unstarted' && fitThreads(1, this.#io) > 0) void this.#run({ first: 0, work: 0 })
    else if (this.#status === 'unstarted') this.#status = 'failed'
    else if (isIdle) void this.#run(order)
    return isIdle
  }

  receive(): ReturnType<WalkThread['receive']> {
    if (this.#status !== 'busy') return this.#receipt
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, waitMs)
    return 'pending'
  }

  async end(): Promise<void> {
    this.#ending.abort()
    await this.#thread.end()
  }

  async #run(order: WalkOrder): Promise<void> {
    this.#status = 'busy'
    const outcome = await this.#thread.run<WalkReceipt>({ order, of: this.#request }, this.#ending.signal)
    this.#receipt = outcome !== null && 'work' in outcome ? outcome : null
    this.#status = this.#receipt === null ? 'failed' : 'idle'
  }
}

/** Set by the first order of a worker thread, all of whose orders belong to one check. */
let fillOrder: ReturnType<typeof prepareWalkOrders> | undefined

/** The worker thread's side. */
export async function runOrderTask({ order, of: request }: OrderTask, io: Io): Promise<WalkReceipt> {
  // The main thread enforces the time limit.
  const { timeMs: _, ...options } = pick(request, checkOptionNames)
  fillOrder ??= prepareWalkOrders((await loadModel(request.model, io.cwd)).model, options)
  return runInSlices(fillOrder(order), () => undefined)
}
