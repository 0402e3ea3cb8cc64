import timers from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { checkRaces, controlled, RaceError } from '../../api/races.ts'

describe.each([
  ['Date.now', () => Date.now()],
  ['performance.now', () => performance.now()],
  ['process.hrtime', () => Number(process.hrtime.bigint()) / 1e6],
  ['process.uptime', () => 1000 * process.uptime()],
])('with %s', (_, now) => {
  function checkLease(leaseMs: number) {
    const workAfter = (delayMs: number) => async (app: { expiresMs: number; running: number; peak: number }) => {
      await timers.setTimeout(delayMs)
      if (now() < app.expiresMs) return
      app.expiresMs = now() + leaseMs
      app.peak = Math.max(app.peak, ++app.running)
      await timers.setTimeout(8000)
      app.running--
    }
    return checkRaces({
      setup: () => ({ expiresMs: 0, running: 0, peak: 0 }),
      calls: { first: workAfter(0), second: workAfter(6000) },
      check: ({ peak }) => peak === 1,
    })
  }

  it('finds a job that outlives its lease, and passes a longer lease', async () => {
    await expect(checkLease(5000)).rejects.toThrow(RaceError)
    expect(await checkLease(9000)).toMatchObject({ exhausted: true })
  })

  it('never goes back between setup, the calls, check and teardown', async () => {
    const sleep = async (readings: number[]) => {
      readings.push(now())
      await timers.setTimeout(60_000)
      readings.push(now())
    }
    await checkRaces({
      setup: () => [now()],
      calls: { a: sleep, b: sleep },
      check: (readings) => void readings.push(now()),
      teardown: (readings) => {
        readings.push(now())
        expect(readings).toEqual(readings.toSorted((a, b) => a - b))
      },
    })
  })
})

it('passes calls that use process.hrtime for unique names and return their duration', async () => {
  const save = async (names: Set<bigint>) => {
    const start = process.hrtime.bigint()
    await controlled(async () => void names.add(start))()
    return { tookMs: Number(process.hrtime.bigint() - start) / 1e6 }
  }
  const scenario = { setup: () => new Set<bigint>(), calls: { a: save, b: save } }
  expect(await checkRaces({ ...scenario, check: ({ size }) => size === 2 })).toMatchObject({ exhausted: true })
  expect(await checkRaces({ ...scenario, observe: ({ size }) => size })).toMatchObject({ exhausted: true })
})
