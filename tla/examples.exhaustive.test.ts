/** Compares our results with those published for github.com/tlaplus/Examples, which `testing/examples.jsonl` lists. */
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { check } from '../checker/index.ts'
import { hasClones, locateUpstream, readManifest, skipNote } from '../core/testing/upstream.ts'
import { loadTla } from './index.ts'

/** The paths are relative to the folder `specifications`. */
interface Published {
  readonly module: string
  readonly config: string
  readonly result: string
  readonly distinct?: number
  readonly depth?: number
}

const examples = readManifest<Published>(join(import.meta.dirname, 'testing/examples.jsonl'))

/** Published as successes but inconclusive here, because a VIEW merges states or no behaviour is fair. */
const inconclusive = ['FiniteMonotonic/MCDistributedReplicatedLog', 'FiniteMonotonic/MCReplicatedLog']
/** Their published depth is one greater: with several workers, TLC may first reach a state by a longer path. */
const deeper = ['MultiCarElevator/ElevatorSafetySmall', 'Prisoners_Single_Switch/PrisonerLightUnknown', 'ewd840/EWD840']
/** Examples too large to run here. Those that hold were checked in separate runs. */
const untried: Readonly<Record<string, string>> = {
  'CoffeeCan/CoffeeCan3000Beans':
    'holds, after 12 minutes; what remains in memory of 4,504,500 initial states would leave the others too little memory',
  'KeyValueStore/MCKVSSafetyLarge': 'holds, after two hours with --symmetry --disk: 594,616,815 orbits of 3,557,499,075 states',
  'KeyValueStore/MCKVSSafetyMedium': 'not run to its end: it takes more than 15 minutes in this test',
  'MultiCarElevator/ElevatorSafetyLarge': 'holds, after 10 minutes: 59,007,145 states',
  'NanoBlockchain/MCNanoLarge': 'holds, after two hours: 120,130,843 states, as others have counted with TLC',
  'TLC/TestMCReachability':
    'out of reach: about 1.7 billion sets of nodes can be the explored ones (by sampling), each with many trees, and liveness needs all states in memory',
  'bcastFolklore/bcastFolklore': 'not run to its end: liveness on more than 500,000 states is too slow for this test',
  'dag-consensus/TLCSailfish2':
    'out of reach: each of rounds 2 to 5 can have its edges in at least 4 * 5 * 5 * 5 ways, so there are more than 6 * 10^10 states',
}

const nameOf = ({ config }: Published): string => config.replace('.cfg', '')
const isTried = (one: Published): boolean => !(nameOf(one) in untried)

describe.skipIf(!hasClones)(`published results${skipNote} of`, () => {
  it.each(examples.filter(isTried).map((one) => [nameOf(one), one] as const))('%s', async (name, { module, config, ...published }) => {
    const locate = (path: string): string => locateUpstream('Examples', `specifications/${path}`)
    // The modules that it extends are in its folder, and must be unchanged too.
    locate(dirname(module))
    const run = async () => check(loadTla(locate(module), { config: locate(config) }))
    const { verdict, distinct, depth, untested } = await run()
    expect(untested.filter((text) => text.includes('PlusCal'))).toEqual([])
    expect(verdict).toBe(inconclusive.includes(name) ? 'inconclusive' : published.result === 'success' ? 'holds' : 'violated')
    // A specification without a behaviour has no state count.
    if (!published.distinct) return
    expect(distinct).toBe(published.distinct)
    expect(depth).toBe((published.depth ?? 0) - (deeper.includes(name) ? 1 : 0))
  })
})
