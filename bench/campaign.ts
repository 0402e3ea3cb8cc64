/**
 * `npm run bench -- campaign`: the runs per second of a campaign on two Express services, with one worker and with more. The times include
 * start-up and the first 30 runs, which one worker makes alone. `--time` sets the length of each campaign.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { formatCount, printTable } from './table.ts'

const { smoke, time } = parseArgs({
  options: { smoke: { type: 'boolean', default: false }, time: { type: 'string', default: '2m' } },
}).values
const root = join(import.meta.dirname, '..')

const service = `import express from 'express'
express().use(express.json()).post('/', (request, response) => response.json(request.body)).listen(3000)`
const campaign = `const post = (value) => ({ method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ value }) })
export default {
  programs: { echo: { entry: './service.mjs', count: 2 }, client: {} },
  calls: { echo: async (_, value) => (await fetch('http://echo:3000', post(value))).json() },
}`

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-bench-'))
try {
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
  writeFileSync(join(folder, 'service.mjs'), service)
  writeFileSync(join(folder, 'campaign.mjs'), campaign)
  let baseline: number | undefined
  const rows = [...new Set([1, 2, availableParallelism()])].map((workers) => {
    const args = ['check', './campaign.mjs', '--json', '--workers', `${workers}`, ...(smoke ? ['--runs', '40'] : ['--time', time])]
    const startedMs = performance.now()
    const { runs } = JSON.parse(
      execFileSync(process.execPath, [join(root, 'dist/cli/main.js'), ...args], { cwd: folder, encoding: 'utf8' }),
    )
    const rate = (1000 * runs) / (performance.now() - startedMs)
    baseline ??= rate
    return [`${workers}`, formatCount(runs), rate.toFixed(1), (rate / baseline).toFixed(2)]
  })
  printTable(['workers', 'runs', 'runs/s', 'speed-up'], rows)
} finally {
  rmSync(folder, { recursive: true })
}
