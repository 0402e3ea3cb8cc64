/** Determines how many threads to use. */
import { readFileSync } from 'node:fs'
import { availableParallelism, cpus, loadavg } from 'node:os'
import { memoryLimit } from '../../checker/internal.ts'
import { clamp } from '../../core/collections.ts'
import type { Io } from '../io.ts'
import { formatBytes } from '../quantities.ts'
import { addressSpaceLimit } from './address-space.ts'

/** The number of cores, reduced to the CPU quota of the process. Node 20 ignores quotas and counts all cores of the host. */
export function usableCores(quota: number = readCpuQuota()): number {
  return Math.max(1, Math.floor(Math.min(availableParallelism(), quota)))
}

/**
 * Returns the CPU quota of the process in cores, or infinity if it has none.
 * @param mount the mount point of the cgroup file system
 * @param membership the file that lists the cgroups of this process
 */
export function readCpuQuota(mount = '/sys/fs/cgroup', membership = '/proc/self/cgroup'): number {
  const groups = readText(membership)
  // cgroup v2 has one hierarchy and one file. v1 has a hierarchy per controller, and two files.
  const quotas = [
    ...ancestors(/^0::(.*)$/m.exec(groups)?.[1]).map((group) => readText(`${mount}${group}/cpu.max`).split(' ')),
    ...ancestors(/^\d+:(?:[^:]*,)?cpu(?:,[^:]*)?:(.*)$/m.exec(groups)?.[1]).map((group) =>
      ['quota', 'period'].map((name) => readText(`${mount}/cpu${group}/cpu.cfs_${name}_us`)),
    ),
  ]
  // An unlimited group has the quota `max` (v2) or -1 (v1).
  const limits = quotas.map(([quota, period]) => Number(quota) / Number(period)).filter((cores) => cores > 0)
  return Math.min(...limits)
}

/**
 * A cgroup and all groups above it, whose quotas also apply. The root is the empty string; in a container it is the container's own group,
 * even if the membership file gives the path on the host.
 */
function ancestors(group = '/'): readonly string[] {
  const names = group.split('/').filter((name) => name !== '')
  return ['', ...names.map((_, i) => `/${names.slice(0, i + 1).join('/')}`)]
}

/** Returns an empty string if the file cannot be read. */
function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return ''
  }
}

/**
 * Returns the number of usable cores that are idle according to the load average, and at least 1. The load is that of the whole host, so it
 * is ignored if the process has a quota or only some of the cores, as in a container.
 */
export function freeCores(
  hostCores: number = cpus().length,
  load: number = loadavg()[0] as number,
  quota: number = readCpuQuota(),
): number {
  const cores = usableCores(quota)
  return Number.isFinite(quota) || cores < hostCores ? cores : Math.max(1, Math.round(cores - load))
}

/**
 * Returns the default thread count for independent searches: one per free core and 512 MiB of memory. Returns 1 if the user set a memory
 * limit, which is meant for one search.
 */
export function defaultThreadCount(memoryBytes: number | undefined): number {
  return memoryBytes === undefined ? clamp(Math.floor(memoryLimit({}) / 2 ** 29), 1, freeCores()) : 1
}

/**
 * Reduces a number of additional threads to what fits under `ulimit -v`, possibly to 0, and prints a notice if it does. V8 aborts the process
 * when it cannot reserve address space for a thread. Call this after loading the model: each thread needs about as much as the process then has.
 */
export function fitThreads(wanted: number, io: Io): number {
  const limit = addressSpaceLimit()
  if (limit === Number.POSITIVE_INFINITY) return wanted
  const peakBytes = 1024 * Number(/^VmPeak:\s*(\d+)/m.exec(readText('/proc/self/status'))?.[1] ?? 2 ** 20)
  const fitting = Math.max(0, Math.floor(limit / (1.2 * peakBytes)) - 1)
  if (fitting >= wanted) return wanted
  io.stderr.write(`using fewer threads: the address space limit of ${formatBytes(limit)} (ulimit -v) allows only ${fitting} more\n`)
  return fitting
}
