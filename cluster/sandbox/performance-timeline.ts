/** Gives each node its own marks, measures and performance observers. Node would retain real ones, and call observers outside the sandbox. */
import perfHooks, { type PerformanceEntry } from 'node:perf_hooks'
import { sortBy } from '../../core/collections.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { simulateMethods } from './context.ts'
import { releaseWithNode, simulateConstructor } from './node-resources.ts'

interface Timeline {
  entries: PerformanceEntry[]
  readonly listeners: Set<(entry: PerformanceEntry) => void>
}

type ObserverCallback = (list: object, observer: object) => void

const timelines = new WeakMap<Incarnation, Timeline>()

function timelineOf(node: Incarnation): Timeline {
  return getOrMake(timelines, node, (): Timeline => ({ entries: [], listeners: new Set() }))
}

/** The virtual clocks must be installed first, because they supply the default end of a measure. */
export function simulateTimeline(patches: Patches): void {
  const { measure, clearMeasures } = performance
  simulateMethods(patches, performance, {
    mark: (node, name: string, options?: object) =>
      addEntry(node, Reflect.construct(perfHooks.PerformanceMark, [name, { startTime: node.uptimeMs, ...options }])),
    measure: (node, name: string, start?: string | object, end?: string) => {
      const resolveMark = (bound: unknown): unknown =>
        timelineOf(node).entries.findLast((entry) => entry.entryType === 'mark' && entry.name === bound)?.startTime ?? bound
      const bounds = typeof start === 'object' ? { start: undefined, end, ...start } : { start, end }
      const entry = Reflect.apply(measure, performance, [
        name,
        { ...bounds, start: resolveMark(bounds.start), end: resolveMark(bounds.end) },
      ])
      clearMeasures.call(performance, name)
      return addEntry(node, entry)
    },
    clearMarks: (node, name?: string) => clearEntries(node, 'mark', name),
    clearMeasures: (node, name?: string) => clearEntries(node, 'measure', name),
    getEntries: (node) => selectEntries(timelineOf(node).entries),
    getEntriesByType: (node, type: string) => selectEntries(timelineOf(node).entries, type),
    getEntriesByName: (node, name: string, type?: string) => selectEntries(timelineOf(node).entries, type, name),
  })
  simulateConstructor(patches, perfHooks, 'PerformanceObserver', (node, args, construct) =>
    simulateObserver(node, construct(args), args[0] as ObserverCallback),
  )
  patches.define(globalThis, 'PerformanceObserver', { value: perfHooks.PerformanceObserver, writable: true })
}

function addEntry(node: Incarnation, entry: PerformanceEntry): PerformanceEntry {
  const { entries, listeners } = timelineOf(node)
  entries.push(entry)
  for (const listener of listeners) listener(entry)
  return entry
}

function clearEntries(node: Incarnation, type: string, name?: string): void {
  const timeline = timelineOf(node)
  timeline.entries = timeline.entries.filter((entry) => !matches(entry, type, name))
}

function selectEntries(entries: readonly PerformanceEntry[], type?: string, name?: string): PerformanceEntry[] {
  return sortBy(entries, ({ startTime }) => startTime).filter((entry) => matches(entry, type, name))
}

function matches(entry: PerformanceEntry, type: string = entry.entryType, name: string = entry.name): boolean {
  return entry.entryType === type && entry.name === name
}

function simulateObserver(node: Incarnation, observer: object, callback: ObserverCallback): object {
  const timeline = timelineOf(node)
  const pending: PerformanceEntry[] = []
  let types: readonly unknown[] = []
  const deliver = (): void => {
    const entries = pending.splice(0)
    const list = {
      getEntries: () => selectEntries(entries),
      getEntriesByType: (type: string) => selectEntries(entries, type),
      getEntriesByName: (name: string, type?: string) => selectEntries(entries, type, name),
    }
    if (entries.length > 0) callback.call(observer, list, observer)
  }
  const enqueue = (entry: PerformanceEntry): void => {
    if (types.includes(entry.entryType) && pending.push(entry) === 1) node.schedule(0, 'observes performance entries', deliver)
  }
  const observe = ({ type, entryTypes, buffered }: { type?: string; entryTypes?: string[]; buffered?: boolean }): void => {
    types = entryTypes ?? [...types, type]
    timeline.listeners.add(enqueue)
    if (buffered && type !== undefined) for (const entry of selectEntries(timeline.entries, type)) enqueue(entry)
  }
  const disconnect = (): void => {
    types = []
    pending.length = 0
    timeline.listeners.delete(enqueue)
  }
  releaseWithNode(node, disconnect)
  return Object.assign(observer, { observe, disconnect, takeRecords: () => pending.splice(0) })
}
