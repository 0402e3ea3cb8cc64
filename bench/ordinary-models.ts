/**
 * `npm run bench -- ordinary`: checks users' models with the packaged command line and one worker, including start-up. With plain fields,
 * the peer is a naive search, excluding start-up.
 *
 * If `RELEASE` is the folder of an earlier, built release, that is a peer too, also with slots. `--smoke` uses tiny sizes.
 */
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { runChild } from './child.ts'
import type { Measurement } from './measurement.ts'
import { measureProcess } from './process-usage.ts'
import { formatCount, formatMegabytes, printTable } from './table.ts'
import { ordinaryWorkloads, type Workload } from './workloads.ts'

type Figures = Pick<Measurement, 'distinct' | 'cpuSeconds' | 'peakBytes'>
type Storage = 'plain' | 'slots'

const smoke = process.argv.includes('--smoke')
const release = process.env['RELEASE']

/** Checks a model in a project that has one version of the package. Returns `null` if that version rejects the model. */
async function measurePackage(root: string, name: string, { options }: Workload, storage: Storage): Promise<Figures | null> {
  const project = mkdtempSync(join(tmpdir(), 'counterpoint-bench-'))
  try {
    cpSync(join(import.meta.dirname, 'ordinary'), project, { recursive: true })
    mkdirSync(join(project, 'node_modules'))
    symlinkSync(root, join(project, 'node_modules', 'counterpoint'))
    writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
    const source = [
      `import * as models from './${name}.ts'`,
      `import { storeInSlots } from './in-slots.ts'`,
      'const [model] = Object.values(models)',
      `export default ${storage === 'slots' ? 'storeInSlots(model)' : 'model'}`,
    ]
    writeFileSync(join(project, 'model.ts'), source.join('\n'))
    const settings = Object.entries(options.constants ?? {}).flatMap(([constant, value]) => ['--set', `${constant}=${value}`])
    const command = [process.execPath, join(root, 'dist/cli/main.js'), 'check', './model.ts', '--json', '--workers', '1', ...settings]
    const { output, cpuSeconds, peakBytes } = await measureProcess(command, project)
    const { verdict, distinct } = JSON.parse(output || '{}') as { verdict?: string; distinct: number }
    return verdict === 'holds' ? { distinct, cpuSeconds, peakBytes } : null
  } finally {
    rmSync(project, { recursive: true })
  }
}

async function measureRow(name: string, workload: Workload, storage: Storage): Promise<string[]> {
  const own = await measurePackage(resolve(import.meta.dirname, '..'), name, workload, storage)
  const peers = [
    storage === 'plain' ? runChild<Measurement>('measure.ts', [name, 'naive', String(smoke)]) : null,
    release === undefined ? null : await measurePackage(resolve(release), name, workload, storage),
  ]
  if (!own) throw new Error(`${workload.title}: expected the verdict holds`)
  const comparisons = peers.flatMap((peer) => {
    if (peer === null) return ['', '', '']
    if (peer.distinct !== own.distinct)
      throw new Error(`${workload.title}: found ${own.distinct} states, but a peer found ${peer.distinct}`)
    return [peer.cpuSeconds.toFixed(2), formatMegabytes(peer.peakBytes), (own.cpuSeconds / peer.cpuSeconds).toFixed(2)]
  })
  return [workload.title, storage, formatCount(own.distinct), own.cpuSeconds.toFixed(2), formatMegabytes(own.peakBytes), ...comparisons]
}

const rows: string[][] = []
for (const storage of ['plain', 'slots'] as const)
  for (const [name, workload] of Object.entries(ordinaryWorkloads(smoke))) {
    process.stderr.write(`${workload.title}, ${storage} ...\n`)
    rows.push(await measureRow(name, workload, storage))
  }
printTable(['model', 'state', 'states', 'cpu s', 'peak MB', 'naive', 'MB', 'ratio', 'release', 'MB', 'ratio'], rows)
