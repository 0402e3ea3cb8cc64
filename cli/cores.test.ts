import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { usableCores } from './cores.ts'

const all = availableParallelism()

it.each([
  [{}, all],
  [{ 'cpu.max': 'max 100000\n' }, all],
  [{ 'cpu.max': '150000 100000\n' }, 1],
  [{ 'cpu.max': '20000 100000\n' }, 1],
  [{ 'cpu.max': '100000000 100000\n' }, all],
  [{ 'cpu/cpu.cfs_quota_us': '-1\n', 'cpu/cpu.cfs_period_us': '100000\n' }, all],
  [{ 'cpu/cpu.cfs_quota_us': '100000\n', 'cpu/cpu.cfs_period_us': '100000\n' }, 1],
])('a control group with %j leaves the cores that its limit is worth', (files, cores) => {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-cores-'))
  try {
    mkdirSync(join(folder, 'cpu'))
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
    expect(usableCores(folder)).toBe(cores)
  } finally {
    rmSync(folder, { recursive: true })
  }
})
