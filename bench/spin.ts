/** Runs Spin on a Promela version of two-phase commit that has the same states and transitions as our model. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseChildSeconds } from './process-usage.ts'

export interface SpinRun {
  readonly version: string
  /** Spin prints counts with eight significant digits. */
  readonly distinct: number
  readonly generated: number
  /** CPU time of the search, excluding compilation. */
  readonly cpuSeconds: number
}

/**
 * Runs Spin with an oversized hash table and without partial order reduction, which would skip states.
 *
 * @returns `null` if Spin or a C compiler is missing
 */
export function runSpin(resourceManagers: number): SpinRun | null {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-spin-'))
  const run = (command: string): string => execFileSync('sh', ['-c', command], { cwd: folder, encoding: 'utf8' })
  try {
    if (run('command -v spin && command -v cc || true').split('\n').length < 3) return null
    writeFileSync(join(folder, 'model.pml'), generatePromela(resourceManagers))
    run('spin -a model.pml && cc -O2 -w -DNOREDUCE -DSAFETY -o search pan.c')
    const output = run(`./search -n -w${3 * resourceManagers} && times`)
    return {
      version: run('spin -V').split(' ')[2] ?? '',
      distinct: Number(/(\S+) states, stored/.exec(output)?.[1]),
      generated: Number(/(\S+) transitions/.exec(output)?.[1]),
      cpuSeconds: parseChildSeconds(output),
    }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Generates the Promela model. Each action is one `d_step`, and sets are bit masks. */
function generatePromela(resourceManagers: number): string {
  const all = 2 ** resourceManagers - 1
  const each = Array.from({ length: resourceManagers }, (_, rm) => [
    `tm == 0 && (said & ${2 ** rm}) -> known = known | ${2 ** rm}`,
    `rm[${rm}] == 0 -> rm[${rm}] = 1; said = said | ${2 ** rm}`,
    `rm[${rm}] == 0 -> rm[${rm}] = 3`,
    `commits -> rm[${rm}] = 2`,
    `aborts -> rm[${rm}] = 3`,
  ]).flat()
  const steps = [`tm == 0 && known == ${all} -> tm = 1; commits = 1`, 'tm == 0 -> tm = 2; aborts = 1', ...each]
  return `byte rm[${resourceManagers}];
unsigned tm : 2;
unsigned said : ${resourceManagers};
unsigned known : ${resourceManagers};
bit commits, aborts;
active proctype system() {
  do
${steps.map((step) => `  :: d_step { ${step} }`).join('\n')}
  od
}
`
}
