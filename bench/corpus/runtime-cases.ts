/**
 * Repeats a representative part of the corpus on Bun and Deno. These cases run when main.ts itself runs there, as in `.ci/run all runtimes`.
 * Each keeps the verdicts of Node, or says to use Node. The record has `null` for the latter; any other miss is an error.
 */
import { thrownText } from '../../core/errors.ts'
import { type CorpusCase, nameOf, unvaried } from './case.ts'

const representatives: readonly (readonly [subject: string, ...entryPoints: CorpusCase['entryPoint'][]])[] = [
  ['waiter does not retest', 'checkRaces', 'operations', 'fast-check', 'defineSystem'],
  ['waiter does not retest, slow acquire', 'checkRaces'],
  ['await between test and wait', 'checkRaces'],
  ['lock is free during its handover', 'checkRaces'],
  ['handover doubles a permit', 'checkRaces'],
  ['counter in memory', 'checkRaces'],
  ['counter in a file', 'checkRaces'],
  ['cache stores a late reply', 'checkRaces'],
  ['key joins a batch that was sent', 'checkRaces'],
  ['limiter frees a slot before its waiter wakes', 'operations'],
  ['debounce', 'checkRaces'],
  ['token refresh', 'checkRaces'],
  ['rate limit', 'checkRaces'],
  ['expiring lock', 'checkRaces'],
  ['inventory', 'checkRaces'],
  ['find or create', 'checkRaces'],
  ['deadlock', 'checkRaces'],
  ['coupon', 'checkRaces'],
  ['job claim', 'checkRaces'],
  ['leased lock: timer not cancelled', 'defineSystem'],
  ['retried increment', 'assertConsistency'],
  ['unanswered PUBREL', 'fuzz'],
  ['transfers: check-before-await', 'checkCluster'],
  ['leaseElection: timeout-ends-loop', 'checkCluster'],
  ['Raft with leases: term-not-persisted', 'replay'],
  ['Raft over HTTP: vote-not-persisted', 'replay'],
  ['lease server: noFence', 'replay'],
]

/** The subjects whose I/O is not controlled there. A find is luck, and is not recorded. */
const foundByChance: readonly string[] = ['counter in a file']

/** Matches a refusal or a warning that names the cause and the remedy. */
const hostLimit = /(Bun|Deno) lacks .*; run this test with Node/

/** Returns the variations of some of `cases` on each runtime. */
export function listRuntimeCases(cases: readonly CorpusCase[]): CorpusCase[] {
  return representatives.flatMap(([subject, ...entryPoints]) =>
    entryPoints.flatMap((entryPoint) => {
      const original = cases.find((one) => one.subject === subject && one.entryPoint === entryPoint)
      if (original === undefined) throw new Error(`the corpus lacks ${nameOf({ subject, entryPoint, variation: unvaried })}`)
      return (['Bun', 'Deno'] as const).map((runtime) => moveToRuntime(original, runtime))
    }),
  )
}

function moveToRuntime(original: CorpusCase, runtime: 'Bun' | 'Deno'): CorpusCase {
  let needsNode = false
  const allowRefusal = (error: unknown): null => {
    if (!hostLimit.test(thrownText(error))) throw error
    needsNode = true
    return null
  }
  return {
    ...original,
    variation: `on ${runtime}`,
    runtime,
    findBug: async (servers) => {
      const { warn } = console
      let isWarned = false
      console.warn = (text: string) => {
        isWarned ||= hostLimit.test(text)
      }
      try {
        const work = await original.findBug(servers).catch(allowRefusal)
        if (work !== null && foundByChance.includes(original.subject)) {
          needsNode = true
          return null
        }
        if (work === null && !needsNode && !isWarned) throw new Error('the bug passes, and nothing says to use Node')
        return work
      } finally {
        console.warn = warn
      }
    },
    // The fix may be refused only if the bug was.
    passFix: async (servers) =>
      original.passFix?.(servers).catch((error: unknown) => (needsNode ? allowRefusal(error) : Promise.reject(error))),
  }
}
