/** A rate limiter on MariaDB. The race is found by `checkRaces`, and then confirmed without it. */
import { checkRaces } from 'counterpoint/races'
import mysql from 'mysql2'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { mariadbSkipNote, startTestMariadb } from '../../races/testing/mariadb.ts'
import { isAdmitted, reportViolation, skipped, withVersion } from './found.ts'

const reason = skipped || mariadbSkipNote

describe.skipIf(reason !== '')(`${withVersion('rate-limiter-flexible')} on one MariaDB connection${reason}`, () => {
  let server: Awaited<ReturnType<typeof startTestMariadb>>
  let storeClient: mysql.Connection
  let limiter: import('rate-limiter-flexible').RateLimiterMySQL

  beforeAll(async () => {
    const { RateLimiterMySQL } = await import('rate-limiter-flexible')
    server = await startTestMariadb()
    storeClient = mysql.createConnection(server.url)
    const options = { storeClient, dbName: 'app', points: 1, duration: 3600, clearExpiredByTimeout: false }
    await new Promise<void>((resolve, reject) => {
      limiter = new RateLimiterMySQL(options, (error) => (error ? reject(error) : resolve()))
    })
  })
  afterAll(async () => {
    await storeClient.promise().end()
    await server.stop()
  })

  const reset = () => limiter.delete('ann')
  const consume = () => isAdmitted(limiter.consume('ann'))

  it('refuses both of two overlapping requests if the limit is one', async (context) => {
    const search = checkRaces({ signal: context.signal, setup: reset, calls: { first: consume, second: consume } })
    expect(await reportViolation(search, context)).toMatch(/this schedule:.*first = false, second = false/)
  })

  it('refuses both, without Counterpoint', async () => {
    await reset()
    expect(await Promise.all([consume(), consume()])).toEqual([false, false])
  })
})
