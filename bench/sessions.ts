/**
 * `npm run bench -- sessions`: measures how the CPU time of the session guarantees grows with the length of a history. Many reads are stale,
 * but every guarantee holds, so no check can stop early. `--versions sequential` measures causal order, and `--smoke` uses tiny sizes.
 */
import { cpuUsage } from 'node:process'
import { parseArgs } from 'node:util'
import { type Operation, register, verifyOperations } from 'counterpoint/histories'
import { seeded } from '../core/random.ts'
import { type LevelName, sessionLevels } from '../properties/levels/names.ts'
import { formatCount, printTable } from './table.ts'

const clients = 10
const keys = 100
/** The most operations by which a replica lags. */
const maxLag = 200

const { values } = parseArgs({
  options: { smoke: { type: 'boolean', default: false }, versions: { type: 'string', default: 'real-time' } },
})
const versions = values.versions as 'real-time' | 'sequential'
const sizes = values.smoke ? [1000] : [100_000, 1_000_000]
const rows: string[][] = []
for (const hasShortSessions of [false, true]) {
  for (const size of sizes) {
    const sessions = hasShortSessions ? size / 10 : clients
    const operations = generateOperations(size, sessions)
    rows.push([formatCount(size), formatCount(sessions), ...sessionLevels.map((level) => measureSeconds(operations, level).toFixed(2))])
  }
}
printTable(['operations', 'sessions', ...sessionLevels], rows)

/** Simulates clients that read from lagging replicas of one log, with session tokens. Each write stores its position in the log. */
function generateOperations(size: number, sessions: number): Operation[] {
  const random = seeded(1)
  const writesByKey = Array.from({ length: keys }, (): number[] => [])
  const tokens = new Int32Array(sessions)
  return Array.from({ length: size }, (_, id): Operation => {
    const generation = Math.floor((id * sessions) / (size * clients))
    const process = generation * clients + random(clients)
    const key = random(keys)
    const writes = writesByKey[key] as number[]
    const isWrite = random(3) === 0
    const position = isWrite ? id : Math.max(tokens[process] as number, id - random(maxLag))
    tokens[process] = position
    if (isWrite) writes.push(id)
    const output = isWrite ? null : (writes.findLast((write) => write <= position) ?? null)
    return {
      id,
      process,
      key,
      f: isWrite ? 'write' : 'read',
      input: isWrite ? id : null,
      output,
      completion: 'ok',
      call: 2 * id,
      return: 2 * id + 1,
    }
  })
}

function measureSeconds(operations: readonly Operation[], level: LevelName): number {
  const before = cpuUsage()
  const { verdict } = verifyOperations(operations, register, { level, versions, timeMs: 600_000 })
  const { user, system } = cpuUsage(before)
  if (verdict !== 'holds') throw new Error(`${level} should hold, but is ${verdict}`)
  return (user + system) / 1e6
}
