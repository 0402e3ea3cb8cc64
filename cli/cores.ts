/** How many threads can run at once. */
import { readFileSync } from 'node:fs'
import { availableParallelism, loadavg } from 'node:os'
import { memoryLimit } from '../checker/search/limits.ts'
import { clamp } from '../core/collections.ts'

/**
 * In a container with a limit on processor time, Node 20 counts all cores of the host.
 * @param groups the folder of the control group
 */
export function usableCores(groups = '/sys/fs/cgroup'): number {
  const numbersIn = (file: string): number[] => {
    try {
      return readFileSync(`${groups}/${file}`, 'utf8').trim().split(' ').map(Number)
    } catch {
      return []
    }
  }
  // Version 2 has one file, and version 1 has two. No limit is written as `max`, or as -1.
  const [quota = 0, period = 1] = ['cpu.max', 'cpu/cpu.cfs_quota_us', 'cpu/cpu.cfs_period_us'].flatMap(numbersIn)
  return quota > 0 ? Math.min(availableParallelism(), Math.max(1, Math.floor(quota / period))) : availableParallelism()
}

/** A core that is busy is no help. */
export function freeCores(): number {
  return Math.min(usableCores(), Math.max(1, Math.round(availableParallelism() - (loadavg()[0] as number))))
}

/** How many threads to use by default where each loads the model and has states of its own. A limit on memory was meant for one. */
export function spareThreads(memoryBytes: number | undefined): number {
  return memoryBytes === undefined ? clamp(Math.floor(memoryLimit({}) / 2 ** 29), 1, freeCores()) : 1
}
