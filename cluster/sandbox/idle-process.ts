/** Shows each node an idle process. The real measurements describe the simulator, so they would differ between runs and make services shed load. */
import os from 'node:os'
import perfHooks, { type EventLoopUtilization } from 'node:perf_hooks'
import v8 from 'node:v8'
import { fillRecord } from '../../core/groups.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { simulateMethods } from './context.ts'

const mebibyte = 2 ** 20
const memory = { rss: 48 * mebibyte, heapTotal: 32 * mebibyte, heapUsed: 8 * mebibyte, external: 0, arrayBuffers: 0 } as const
const limitBytes = 4096 * mebibyte

export function simulateIdleProcess(patches: Patches): void {
  const usage = { ...fillRecord(Object.keys(process.resourceUsage()), 0), maxRSS: memory.rss / 1024 }
  const heap = {
    ...fillRecord(Object.keys(v8.getHeapStatistics()), 0),
    total_heap_size: memory.heapTotal,
    used_heap_size: memory.heapUsed,
    total_available_size: limitBytes - memory.heapUsed,
    heap_size_limit: limitBytes,
  }
  simulateMethods(patches, perfHooks.performance, { eventLoopUtilization: measureUtilization })
  simulateMethods(patches, perfHooks, { eventLoopUtilization: measureUtilization, monitorEventLoopDelay: createDelayHistogram })
  simulateMethods(patches, process.memoryUsage, { rss: () => memory.rss })
  simulateMethods(patches, process, {
    memoryUsage: () => ({ ...memory }),
    availableMemory: () => limitBytes - memory.rss,
    resourceUsage: () => ({ ...usage }),
    ...fillRecord(['cpuUsage', 'threadCpuUsage'], () => ({ user: 0, system: 0 })),
    ...fillRecord(['getActiveResourcesInfo', '_getActiveHandles', '_getActiveRequests'], () => []),
  })
  simulateMethods(patches, v8, { getHeapStatistics: () => ({ ...heap }), getHeapSpaceStatistics: () => [] })
  simulateMethods(patches, os, { loadavg: () => [0, 0, 0], totalmem: () => limitBytes, freemem: () => limitBytes - memory.rss })
}

function measureUtilization({ uptimeMs }: Incarnation, first?: EventLoopUtilization, second?: EventLoopUtilization): EventLoopUtilization {
  return { idle: first && second ? first.idle - second.idle : uptimeMs - (first?.idle ?? 0), active: 0, utilization: 0 }
}

/** The histogram always has one punctual sample. The mean of an empty one is NaN, which packages take for a blocked event loop. */
function createDelayHistogram(_: Incarnation, { resolution = 10 }: { resolution?: number } = {}): object {
  const intervalNs = resolution * 1e6
  let isEnabled = false
  const setEnabled = (value: boolean): boolean => {
    const changes = isEnabled !== value
    isEnabled = value
    return changes
  }
  const statistics = { count: 1, min: intervalNs, max: intervalNs, exceeds: 0 }
  return {
    ...statistics,
    ...Object.fromEntries(Object.entries(statistics).map(([name, value]) => [`${name}BigInt`, BigInt(value)])),
    mean: intervalNs,
    stddev: 0,
    percentiles: new Map([[100, intervalNs]]),
    percentile: () => intervalNs,
    percentileBigInt: () => BigInt(intervalNs),
    enable: () => setEnabled(true),
    disable: () => setEnabled(false),
    reset: () => {},
    [Symbol.dispose]: () => setEnabled(false),
  }
}
