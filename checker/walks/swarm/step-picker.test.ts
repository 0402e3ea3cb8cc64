import { describe, expect, it } from 'vitest'
import { RandomStream } from '../../../core/random-stream.ts'
import type { BoundAction } from './bound-actions.ts'
import { StepPicker } from './step-picker.ts'

interface Option {
  readonly name: string
  readonly weight?: number
  readonly from?: number
  /** Whether `tryOption` finds it disabled. */
  readonly isRejected?: boolean
}

/** A bound action with the rate of its action, or without one if it delivers messages. */
interface Source {
  readonly rate?: number
  readonly options: readonly Option[]
}

/** Picks steps from one state under fixed weights, and counts them by name. The link from node 1 has the weight 1/4. */
function pickSteps(sources: readonly Source[], count: number): { taken: Record<string, number>; listed: number[] } {
  const boundActions = sources.map(
    ({ rate }, action): BoundAction => ({ action, process: 1, isDelivery: rate === undefined, redelivers: false }),
  )
  const taken: Record<string, number> = {}
  const listed = sources.map(() => 0)
  const random = new RandomStream(1)
  const picker = new StepPicker<Option>(
    {
      boundActions,
      listOptions: (boundAction) => {
        listed[boundAction] = (listed[boundAction] as number) + 1
        return (sources[boundAction] as Source).options
      },
      tryOption: (_, { name, isRejected = false }) => {
        if (!isRejected) taken[name] = (taken[name] ?? 0) + 1
        return !isRejected
      },
      identify: (option) => option,
      senderOf: ({ from = 0 }) => from,
    },
    () => random.next(),
  )
  Object.assign(picker.policy, {
    weighBoundAction: ({ action }: BoundAction) => sources[action]?.rate,
    weighArgument: ({ weight = 1 }: Option) => weight,
    weighLink: (from: number) => (from === 1 ? 1 / 4 : 1),
    recordStep: () => {},
  })
  for (let i = 0; i < count; i++) if (!picker.takeStep()) taken['none'] = (taken['none'] ?? 0) + 1
  return { taken, listed }
}

describe('StepPicker', () => {
  it('picks each enabled step in proportion to its weight', () => {
    const count = 20_000
    const { taken } = pickSteps(
      [
        { rate: 1, options: [] },
        { rate: 1, options: [{ name: 'shared' }, { name: 'held', weight: 1 / 8 }, { name: 'late', isRejected: true }, { name: 'other' }] },
        { rate: 1 / 8, options: [{ name: 'rare' }] },
        { options: [{ name: 'message' }, { name: 'slow', from: 1 }, { name: 'refused', isRejected: true }] },
      ],
      count,
    )
    const weights = { shared: 1 / 4, held: 1 / 32, other: 1 / 4, rare: 1 / 8, message: 1, slow: 1 / 4 }
    const total = Object.values(weights).reduce((sum, weight) => sum + weight)
    expect(Object.keys(taken).sort()).toEqual(Object.keys(weights).sort())
    for (const [name, weight] of Object.entries(weights)) {
      const expected = (count * weight) / total
      expect(Math.abs((taken[name] as number) - expected), name).toBeLessThan(4 * Math.sqrt(expected))
    }
  })

  it('evaluates the guard of a rare action only when it is drawn', () => {
    const { taken, listed } = pickSteps([{ rate: 1 / 64, options: [{ name: 'rare' }] }, { options: [{ name: 'message' }] }], 1000)
    expect(listed).toEqual([taken['rare'], 1000])
  })

  it('takes the only enabled step, however low its weight is', () => {
    const sources = [
      { rate: 1, options: [] },
      { rate: 2 ** -32, options: [{ name: 'only', weight: 2 ** -12 }] },
      { options: [{ name: 'refused', isRejected: true }] },
    ]
    expect(pickSteps(sources, 100).taken).toEqual({ only: 100 })
  })

  it('takes no step if all are disabled', () => {
    expect(pickSteps([{ rate: 1, options: [] }, { options: [{ name: 'refused', isRejected: true }] }], 10).taken).toEqual({ none: 10 })
  })
})
