import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { freeCores, readCpuQuota, usableCores } from './cores.ts'

const all = availableParallelism()

it.each([
  [{}, all],
  [{ 'cpu.max': 'max 100000\n' }, all],
  [{ 'cpu.max': '150000 100000\n' }, 1],
  [{ 'cpu.max': '20000 100000\n' }, 1],
  [{ 'cpu.max': '100000000 100000\n' }, all],
  [{ 'cpu/cpu.cfs_quota_us': '-1\n', 'cpu/cpu.cfs_period_us': '100000\n' }, all],
  [{ 'cpu/cpu.cfs_quota_us': '100000\n', 'cpu/cpu.cfs_period_us': '100000\n' }, 1],
  [{ self: '0::/work.slice/job.scope\n', 'work.slice/job.scope/cpu.max': '100000 100000\n' }, 1],
  [{ self: '0::/work.slice/job.scope\n', 'work.slice/cpu.max': '100000 100000\n', 'work.slice/job.scope/cpu.max': 'max 100000\n' }, 1],
  [{ self: '0::/work.slice\n', 'other.slice/cpu.max': '100000 100000\n' }, all],
  [{ self: '0::/docker/abc\n', 'cpu.max': '100000 100000\n' }, 1],
  [
    { self: '3:cpuset:/other\n2:cpu,cpuacct:/job\n0::/\n', 'cpu/job/cpu.cfs_quota_us': '50000\n', 'cpu/job/cpu.cfs_period_us': '50000\n' },
    1,
  ],
])('the smallest CPU quota of the cgroup and its ancestors limits the cores: %j', (files, cores) => {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-cores-'))
  try {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true })
      writeFileSync(join(folder, name), text)
    }
    expect(usableCores(readCpuQuota(folder, join(folder, 'self')))).toBe(cores)
  } finally {
    rmSync(folder, { recursive: true })
  }
})

it('a container keeps its cores on a busy host, whether it has a quota or a set of cores', () => {
  expect([freeCores(all, 500, all), freeCores(100 + all, 500, Number.POSITIVE_INFINITY)]).toEqual([all, all])
})

it('the load reduces the cores of a process that may use the whole machine', () => {
  expect([0, all - 1, 500].map((load) => freeCores(all, load, Number.POSITIVE_INFINITY))).toEqual([all, 1, 1])
})
