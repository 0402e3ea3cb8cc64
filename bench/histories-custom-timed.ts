/** Child script: verifies the histories of a file several times, and prints the `PassFigures` as JSON. Reading is not timed. */
import { readFileSync } from 'node:fs'
import { cpuUsage } from 'node:process'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { type History, type Spec, verify } from 'counterpoint/histories'
import { customSpecs } from './custom-histories.ts'
import type { PassFigures } from './histories-peer.ts'

const [family = '', file = '', passes] = process.argv.slice(2)
const histories = readFileSync(file, 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => JSON.parse(line) as History)
// The garbage from reading the file would otherwise be collected during the checks. A forced collection also discards optimized code, so
// there is none between the passes.
setFlagsFromString('--expose-gc')
runInNewContext('gc')()
let verdicts: string[] = []
const seconds = Array.from({ length: Number(passes) }, () => {
  const before = cpuUsage()
  verdicts = histories.map((history) => verify(history, customSpecs[family] as Spec).verdict)
  const { user, system } = cpuUsage(before)
  return (user + system) / 1e6
})
const figures: PassFigures = { verdicts, seconds }
console.log(JSON.stringify(figures))
