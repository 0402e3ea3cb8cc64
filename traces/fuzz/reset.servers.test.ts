/** Checks that resetting a target leaks no state: each walk gives the same result in any order as on a freshly opened target. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { OperationResult } from '../../servers/operation-result.ts'
import type { WalkResult } from './take-walk.ts'
import { overrideAdapter, walksOn, walksOnAll, withAdapter } from './testing/walks.ts'
import { WalkRunner } from './walked-target.ts'

describe('resetting a target', () => {
  for (const { title, target, missing, sim, paths } of walksOnAll) {
    // In-process targets run alone, because they occupy the thread that relays traffic between servers.
    it.skipIf(missing !== null)(`gives the same results as reopening it: ${title}`, { concurrent: !target.isInProcess }, async () => {
      let openings = 0
      const counting = withAdapter(target, (adapter) => {
        openings += 1
        return adapter
      })
      const again = new WalkRunner(counting, {}, sim)
      const alone: object[] = []
      for (const [i, path] of paths.entries()) {
        // The shared runner is still fresh for the first path.
        const fresh = i === 0 ? again : new WalkRunner(target, {}, sim)
        alone.push(normalizeWalk(await retryOnTimeout(() => fresh.walk(path))))
        if (fresh !== again) await fresh.close()
      }
      // Servers are slow, so use a fixed order in which each of two walks follows both itself and the other.
      const inTurn = [0, 1, 1, 0].filter((number) => number < paths.length)
      const order = target.isInProcess ? fc.array(fc.nat(paths.length - 1), { minLength: 2, maxLength: 4 }) : fc.constant(inTurn)
      await fc.assert(
        fc.asyncProperty(order, async (numbers) => {
          for (const number of numbers)
            expect(normalizeWalk(await retryOnTimeout(() => again.walk(paths[number] ?? never())))).toEqual(alone[number])
        }),
        { numRuns: target.isInProcess ? 20 : 1, seed: 1 },
      )
      await again.close()
      expect(openings).toBe(1)
    })
  }

  it('falls back to reopening if reset is missing or returns false', async () => {
    const walks = walksOn('yjs')
    for (const reset of [undefined, async () => false]) {
      let openings = 0
      const target = withAdapter(walks.target, (adapter) => {
        openings += 1
        return overrideAdapter(adapter, { reset })
      })
      const walked = new WalkRunner(target, {}, walks.sim)
      for (const path of walks.paths) expect((await walked.walk(path)).verdict).toBe('conforms')
      await walked.close()
      expect(openings).toBe(walks.paths.length)
    }
  })

  it('causes divergences if the reset leaves state behind', async () => {
    const walks = walksOn('yjs')
    const forgetful = withAdapter(walks.target, (adapter) => overrideAdapter(adapter, { reset: async () => true }))
    const walked = new WalkRunner(forgetful, {}, walks.sim)
    const verdicts: string[] = []
    for (const path of walks.paths) verdicts.push((await walked.walk(path)).verdict)
    expect(verdicts).toEqual(['conforms', 'diverged', 'diverged'])
  })
})

/** Retries a walk up to five times if a request timed out, which can happen on a busy machine. */
async function retryOnTimeout(take: () => Promise<WalkResult>): Promise<WalkResult> {
  let walk = await take()
  for (let again = 0; again < 5 && walk.reason.endsWith('no response'); again++) walk = await take()
  return walk
}

/** Strips the details that vary between servers, such as process IDs and revisions in messages. */
function normalizeWalk({ verdict, steps }: WalkResult): object {
  const plain = (outcome: OperationResult): object =>
    outcome.kind === 'ok' ? outcome : { kind: outcome.kind, code: outcome.kind === 'error' ? outcome.code : null }
  return {
    verdict,
    steps: steps.map(({ outcome, completed, facts }) => ({
      outcome: plain(outcome),
      completed: completed.map((one) => ({ actor: one.actor, outcome: plain(one.outcome) })),
      facts,
    })),
  }
}

function never(): never {
  throw new Error('expected a value')
}
