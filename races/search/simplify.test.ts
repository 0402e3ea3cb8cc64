import { expect, it } from 'vitest'
import { simplifySchedule } from './simplify.ts'

const simplify = (replay: string, fails: (replay: string) => boolean) =>
  simplifySchedule(replay, async (candidate) => (fails(candidate) ? candidate : null))

it('reduces three calls in lockstep to the one preemption of a lost update', async () => {
  const findStep = (replay: string, call: string, step: number) => [...replay.matchAll(new RegExp(call, 'g'))][step]?.index as number
  const readsBeforeWrite = (replay: string, reader: string, writer: string) => findStep(replay, reader, 10) < findStep(replay, writer, 12)
  const simplest = await simplify(`${'abc'.repeat(20)}~@`, (one) => readsBeforeWrite(one, 'a', 'b') && readsBeforeWrite(one, 'b', 'a'))
  expect(simplest).toMatch(/^a{12}b{20}c{20}a{8}$/)
})

it('keeps only the expiries and the starts within a tick that the failure needs', async () => {
  expect(await simplify('aB3b!b!', (replay) => replay.endsWith('!'))).toBe('abb.b!')
  expect(await simplify('aB3b!', (replay) => replay.includes('B3'))).toBe('aB3b.')
})
