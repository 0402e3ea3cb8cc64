import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { shellQuote } from '../../core/text/shell-quote.ts'
import { checkDriver } from './check-driver.ts'

function commandOf(program: string, script: string, ...switches: string[]): string {
  return [program, fileURLToPath(new URL(script, import.meta.url)), ...switches].map((word) => shellQuote(word)).join(' ')
}

const lock = (version: number, bug = ''): string => commandOf(process.execPath, 'chubby/testing/ttl-lock.mjs', `${version}`, bug)
const raft = (...bugs: string[]): string => commandOf(process.execPath, '../../examples/drivers/raft/driver.mjs', ...bugs)
/** A short lease keeps the searches small. */
const quick = { walks: 1, constants: { lease: 1 } }

describe('the searches of a default check', () => {
  it.each([
    { version: 1, bug: 'token-in-memory', fault: 'failover', property: 'ordered', constants: { lease: 1 } },
    { version: 2, bug: 'release-by-name', fault: 'second acquire', property: 'exclusive', constants: { lease: 1 } },
    { version: 1, bug: 'no-drift-margin', fault: 'clock drift', property: 'exclusive', constants: { maxDrift: 1 } },
  ])('find $bug in a lock of version $version', async ({ version, bug, fault, property, constants }) => {
    const { violations, driver } = await checkDriver('chubby', { driver: lock(version, bug), walks: 1, constants })
    expect([violations[0]?.property, driver.searches?.at(-1)?.fault]).toEqual([property, fault])
  })

  it('leave out a skipped property', async () => {
    const result = await checkDriver('chubby', { driver: lock(2, 'release-by-name'), ...quick, skipProperties: ['exclusive'] })
    expect(result).toMatchObject({ verdict: 'holds', unchecked: ['exclusive'] })
  })

  it('pass a correct lock', async () => {
    const { verdict, driver } = await checkDriver('chubby', { driver: lock(2), ...quick, walks: 10 })
    expect(verdict).toBe('holds')
    expect(driver.searches).toMatchObject(
      ['failover', 'dead client', 'restart', 'second acquire'].map((fault) => ({ fault, isExhaustive: true })),
    )
  })

  it('find a store that does not order equal timestamps', async () => {
    const store = `PYTHONDONTWRITEBYTECODE=1 ${commandOf('python3', '../../examples/drivers/dynamo/driver.py', 'ties-unbroken')}`
    const { violations, driver } = await checkDriver('dynamo', { driver: store, walks: 1 })
    expect([violations[0]?.property, driver.searches?.at(-1)?.fault]).toEqual(['convergence', 'clock skew'])
  })
})

describe('a driver of version 1', () => {
  it('gets no second acquire, and its pass says so', async () => {
    const { verdict, untested } = await checkDriver('chubby', { driver: lock(1, 'release-by-name'), ...quick })
    expect(verdict).toBe('holds')
    expect(untested?.join()).toMatch(/version 1 gets no repeated requests, and no restarts of clients or the resource/)
  })

  it('gets no request as a follower, and its pass says so', async () => {
    const driver = `${raft('follower-reads-locally')} | { read -r greeting; echo "$greeting" | sed 's/"driver":2/"driver":1/'; cat; }`
    const { verdict, untested } = await checkDriver('raft', { driver, constants: { servers: 2 }, walks: 10 })
    expect(verdict).toBe('holds')
    expect(untested?.join()).toMatch(/version 1 gets no requests on followers/)
  })

  it.each([{ reacquires: 1 }, { uses: 2 }, { restarts: 1 }])('is rejected with %j', async (constants) => {
    await expect(checkDriver('chubby', { driver: lock(1), constants })).rejects.toThrow('needs version 2 of the node protocol')
  })
})
