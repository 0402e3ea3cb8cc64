/** Turns the timers and immediates of a simulated node into events of its run. */
import type { Patches } from '../../runtime/patches.ts'
import { installImmediates, installTimers, type TimerRequest, type TimerStarter, VirtualTimer } from '../../runtime/timers.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { currentNode } from './context.ts'
import { findProcess } from './program-process.ts'

/** After this many immediates without time advancing, the next takes a millisecond, so that a loop that polls a clock ends. */
const maxImmediatesPerInstant = 16
const immediateCounts = new WeakMap<Incarnation, { readonly atMs: number; readonly count: number }>()

export function simulateTimers(patches: Patches): void {
  installTimers(patches, findTimerStarter)
  installImmediates(patches, findTimerStarter)
}

function findTimerStarter(): TimerStarter | undefined {
  const node = currentNode()
  return node && ((request) => new NodeTimer(node, request))
}

class NodeTimer extends VirtualTimer {
  readonly #node: Incarnation

  constructor(node: Incarnation, request: TimerRequest) {
    super(request)
    this.#node = node
    this.refresh()
  }

  override [Symbol.toPrimitive](): number {
    // Otherwise the table of IDs would retain the timer, and with it the node.
    this.#node.onStop(() => this.close())
    return super[Symbol.toPrimitive]()
  }

  protected schedule(delayMs: number, fire: () => void): () => void {
    const node = this.#node
    const hasRef = (): boolean => this.hasRef()
    const fireUnlessDormant = (): void => {
      if (this.hasRef() || !findProcess(node)?.isDormant) fire()
      else
        node.simulator.log?.addOutput('console', '(this unreferenced timer never fires, because the process has nothing else to wait for)')
    }
    if (delayMs > 0) return node.startTimer(Math.trunc(delayMs), fireUnlessDormant, hasRef)
    return scheduleImmediate(node, 'immediate', fire, hasRef)
  }
}

/** Schedules an event for the next turn of a node's event loop, and returns a function that cancels it. */
export function scheduleImmediate(node: Incarnation, text: string, run: () => void, hasRef: () => boolean): () => void {
  const last = immediateCounts.get(node)
  const count = last?.atMs === node.uptimeMs ? last.count + 1 : 1
  immediateCounts.set(node, { atMs: node.uptimeMs, count })
  return node.schedule(count > maxImmediatesPerInstant ? 1 : 0, text, run, hasRef)
}
