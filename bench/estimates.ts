/**
 * `npm run bench -- estimates`: measures how often the estimated range in the progress line contains the final state count, over the
 * larger instances of all models. `--smoke` takes only the smallest of them.
 */

import { explore } from '../checker/index.ts'
import { withSettings } from '../checker/settings.ts'
import { createSteppingClock } from '../checker/testing/settings.ts'
import { models } from '../models/index.ts'
import { printTable } from './table.ts'

const [smallest, largest] = [40_000, process.argv.includes('--smoke') ? 50_000 : 5_000_000]

// A fast fake clock simulates a long search: progress is reported at every opportunity.
const clock = createSteppingClock(100)

const tallies = [2, 5, 10, 25, 50].map((percent) => ({ percent, searches: 0, ranges: 0, right: 0 }))
for (const model of models)
  for (const { expect, distinct = 0, constants = {}, bugs = [] } of model.instances) {
    if (expect !== 'holds' || distinct <= smallest || distinct > largest) continue
    process.stderr.write(`${model.name}, ${distinct} states ...\n`)
    const pending = new Set(tallies)
    for (const { distinct: found, expected } of explore(model, withSettings({ clock }, { constants, bugs, checkPurity: false }))) {
      for (const tally of pending) {
        if (100 * found < tally.percent * distinct) break
        pending.delete(tally)
        tally.searches++
        if (expected) tally.ranges++
        if (expected && expected.least <= distinct && distinct <= expected.most) tally.right++
      }
      if (pending.size === 0) break
    }
  }
printTable(
  ['states found', 'searches', 'with a range', 'range contains the total'],
  tallies.map(({ percent, searches, ranges, right }) => [`${percent} %`, `${searches}`, `${ranges}`, `${right}`]),
)
