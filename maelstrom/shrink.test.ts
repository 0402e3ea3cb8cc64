import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { ScheduleStep, TakenStep } from './schedule.ts'
import { shrink } from './shrink.ts'

const step = (name: string): ScheduleStep =>
  name.startsWith('call') ? { do: 'invoke', client: name, f: 'read', value: null } : { do: 'drop', message: name }
/** Builds steps that are each their own cause. */
const taken = (names: readonly string[]): readonly TakenStep[] => names.map((name, cause) => ({ step: step(name), newer: 0, cause }))
const nameOf = ({ step: one }: TakenStep): string => (one.do === 'invoke' ? one.client : one.do === 'drop' ? one.message : '')
const always = { maxRuns: 10_000, canContinue: () => true }

describe('shrinking', () => {
  it('keeps exactly the necessary steps, wherever they are in the schedule', async () => {
    const names = fc.uniqueArray(
      fc.tuple(fc.constantFrom('call', 'lost'), fc.nat(99)).map(([kind, i]) => `${kind} ${i}`),
      { minLength: 1, maxLength: 40 },
    )
    await fc.assert(
      fc.asyncProperty(names, fc.array(fc.nat(), { minLength: 1, maxLength: 4 }), async (all, picks) => {
        const needed = new Set(picks.map((pick) => all[pick % all.length] as string))
        const attempt = async (steps: readonly TakenStep[]) =>
          [...needed].every((name) => steps.some((one) => nameOf(one) === name)) ? { taken: taken(steps.map(nameOf)) } : null
        const { found, isMinimal } = await shrink({ taken: taken(all) }, attempt, always)
        expect(found.taken.map(nameOf)).toEqual(all.filter((name) => needed.has(name)))
        expect(isMinimal).toBe(true)
      }),
    )
  })

  it('continues from the steps that a run actually took', async () => {
    const attempt = async (steps: readonly TakenStep[]) => (steps.length > 0 ? { taken: steps.slice(0, 1) } : null)
    const { found } = await shrink({ taken: taken(['call 1', 'call 2', 'lost 1', 'lost 2']) }, attempt, always)
    expect(found.taken.map(nameOf)).toEqual(['call 1'])
  })

  it('stops at the run limit and reports that the result is not minimal', async () => {
    const { runs, isMinimal, found } = await shrink({ taken: taken(Array.from({ length: 50 }, (_, i) => `lost ${i}`)) }, async () => null, {
      ...always,
      maxRuns: 7,
    })
    expect([runs, isMinimal, found.taken.length]).toEqual([7, false, 50])
  })
})
