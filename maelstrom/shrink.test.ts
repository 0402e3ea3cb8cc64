import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { ScheduleStep, TakenStep } from './schedule.ts'
import { shrink } from './shrink.ts'

const step = (name: string): ScheduleStep =>
  name.startsWith('call') ? { do: 'invoke', client: name, f: 'read', value: null } : { do: 'drop', message: name }
/** Each goes back to itself. */
const taken = (names: readonly string[]): readonly TakenStep[] => names.map((name, cause) => ({ step: step(name), newer: 0, cause }))
const nameOf = ({ step: one }: TakenStep): string => (one.do === 'invoke' ? one.client : one.do === 'drop' ? one.message : '')
const always = { runsMax: 10_000, mayGoOn: () => true }

describe('shrinking', () => {
  it('leaves exactly the steps that matter, wherever they are', async () => {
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

  it('takes over what a run says was possible', async () => {
    const attempt = async (steps: readonly TakenStep[]) => (steps.length > 0 ? { taken: steps.slice(0, 1) } : null)
    const { found } = await shrink({ taken: taken(['call 1', 'call 2', 'lost 1', 'lost 2']) }, attempt, always)
    expect(found.taken.map(nameOf)).toEqual(['call 1'])
  })

  it('stops at the limit, and says that more might go', async () => {
    const { runs, isMinimal, found } = await shrink({ taken: taken(Array.from({ length: 50 }, (_, i) => `lost ${i}`)) }, async () => null, {
      ...always,
      runsMax: 7,
    })
    expect([runs, isMinimal, found.taken.length]).toEqual([7, false, 50])
  })
})
