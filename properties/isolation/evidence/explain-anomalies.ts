/** Explains non-cycle anomalies. inference.ts documents the steps that witness each one. */
import type { Anomaly } from '../anomaly.ts'
import { initialVersion, transactionOfStep } from '../table/transaction-table.ts'
import { assumedOrder, orderOfWrites, type Scene } from './explain-orders.ts'
import { Phrases } from './explain-phrases.ts'
import { isAppend, versionSeen } from './explain-steps.ts'
import { keyText } from './explain-words.ts'

/** The text that explains a non-cycle anomaly. */
export interface Account {
  /** The observations that lead to the conclusion, one sentence each. */
  readonly because: readonly string[]
  readonly conclusion: string
}

/** Describes a non-cycle anomaly, and marks its witness steps for display. */
export function accountOf(scene: Scene, anomaly: Anomaly): Account {
  const { name, steps = [] } = anomaly
  scene.cast.show(...steps)
  const [first = -1, second = -1, third = -1, fourth = -1] = steps
  const say = new Phrases(scene, steps)
  switch (name) {
    case 'G1a':
      return {
        because: [`${say.read(first)}${say.listed(first, second)}, which ${say.who(second)} ${say.verb(second)} before it aborted.`],
        conclusion: 'No transaction may see an aborted write.',
      }
    case 'G1b':
      return {
        because: [
          say.isList(first)
            ? `${say.read(first)}, which ends with ${say.write(second)} and not with its last, of ${say.value(third)}.`
            : `${say.read(first)}, which ${say.who(second)} wrote and then overwrote with ${say.value(third)}.`,
        ],
        conclusion: 'No other transaction may see a value that its writer overwrote.',
      }
    case 'internal':
      return {
        because: [
          say.isRead(second)
            ? `${say.read(second)}, and then ${say.as(first)}, with nothing but its own writes between.`
            : say.ownWrite(first, second),
        ],
        conclusion: 'A transaction must see its own last write, or else the value that it read before.',
      }
    case 'future-read':
      return {
        because: [`${say.read(first)}${say.listed(first, second)}, which it ${say.verb(second)} only after that.`],
        conclusion: 'A value cannot be read before it is written.',
      }
    case 'thin-air-read':
      return {
        because: [`${say.read(first)}, and nothing ${say.isList(first) ? 'appended' : 'wrote'} ${say.unwritten(first)}.`],
        conclusion: 'A value that was never written cannot be read.',
      }
    case 'dirty-update':
      return {
        because: [
          `${say.read(third)}, where ${say.write(second)} comes after ${say.who(first)}'s of ${say.value(first)}, and ${say.who(first)} aborted.`,
        ],
        conclusion: 'A committed transaction must not build on an aborted write.',
      }
    case 'duplicate-elements':
      return {
        because: [
          `${say.read(first)}: ${say.repeated(first, second)}, and ${second === -1 ? 'nothing appended it' : `${say.who(second)} appended it once`}.`,
        ],
        conclusion: 'An element appended once cannot occur twice.',
      }
    case 'incompatible-order':
      return {
        because: [`${say.read(first)}.`, `${say.read(second)}.`],
        conclusion: 'Neither list is a prefix of the other, so no order of appends explains both.',
      }
    case 'cyclic-versions':
      return { because: versionCycle(scene, anomaly, say), conclusion: 'No version order satisfies all of this.' }
    case 'lost-update':
      return {
        because: [
          `${say.read(first)}, and ${say.verb(second)} ${say.value(second)}.`,
          `${say.read(third, 'also read')}, and ${say.verb(fourth)} ${say.value(fourth)}.`,
        ],
        conclusion: 'Both updated the same version, so one update was lost.',
      }
    case 'fractured-read':
      return {
        because: [`${say.observed(first, second)}.`, `${say.read(third)}${missed(scene, say, third, fourth)}.`],
        conclusion: `${say.who(first)} saw some of ${say.who(second)}'s writes, but not all.`,
      }
    case 'non-repeatable-read':
      return {
        because: [`${say.read(first)} and later ${say.as(second)}.`],
        conclusion: 'A transaction must see a single version of a key.',
      }
    default:
      return { because: steps.map((step) => `${say.step(step)}.`), conclusion: `That is ${name}.` }
  }
}

/** Describes a cycle in the version order of one key. */
function versionCycle(scene: Scene, { steps = [], key }: Anomaly, say: Phrases): string[] {
  const [first = -1, second = -1, third = -1] = steps
  const { table } = scene.facts
  const isOfLists = isAppend(table, first)
  if (isOfLists) return [`${say.who(first)} ${say.wrote(first)}, and after that ${say.value(second)}.`, `${say.read(third)}.`]
  if (say.isRead(second)) {
    const how = assumedOrder(scene, key, table.version[first] as number, initialVersion)
    return [`${say.who(first)} ${say.wrote(first)}.`, `${say.read(second)}${how === null ? '' : `, too late (${how})`}.`]
  }
  return steps.map((step, i) => {
    const next = steps[(i + 1) % steps.length] as number
    const how = assumedOrder(scene, key, table.version[step] as number, table.version[next] as number)
    return `${say.write(step)} to ${keyText(table, key)} comes before ${say.who(next)}'s of ${say.value(next)}${how === null ? '' : ` (${how})`}.`
  })
}

/** Returns a clause stating that the read observed a version older than the write. */
function missed(scene: Scene, say: Phrases, read: number, write: number): string {
  const { facts } = scene
  const { versions, key } = facts.table
  const version = versionSeen(facts, read)
  const text = `although ${say.who(write)} ${say.wrote(write)}`
  if (version === initialVersion) return `, ${text}`
  const source = versions.writer[version] as number
  if (say.isList(read)) return `, which ends with ${say.write(source)}, ${text}`
  const { how } = orderOfWrites(scene, transactionOfStep(facts.table, source), transactionOfStep(facts.table, write), key[write] as number)
  return `, which ${say.who(source)} wrote, ${text} over it${how === null ? '' : ` (${how})`}`
}
