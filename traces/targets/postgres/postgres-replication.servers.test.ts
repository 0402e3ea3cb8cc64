/** Replays replication traces on a PostgreSQL primary and its standbys, with and without the settings that prevent them. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { makeTemplate, type PostgresPrograms, postgresPrograms, postgresRemedy } from '../../../servers/postgres/postgres-server.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { addedRemedy, newerPostgres } from '../../../servers/testing/added-servers.ts'
import { type RealRun, replayOn } from '../../replay/replayer.ts'
import { ReplicationGroup } from '../../replay/replication/replication-group.ts'
import { asInTheTrace, type ReplicationLevel, settingsOf } from '../../replay/replication/replication-levels.ts'
import { type LongForkOptions, longForkScenario } from '../../replay/replication/testing/long-fork.ts'
import { traceNamed } from '../../replay/replication/testing/traces.ts'
import type { Scenario } from '../../replay/scenario.ts'
import { repeats } from '../../replay/testing/repeats.ts'
import { PostgresReplication } from './postgres-replication.ts'
import { postgresReplicationLevels, postgresReplicationTarget as target } from './postgres-replication-target.ts'

const formatVerdict = ({ verdict, reason }: RealRun): string => `${verdict}: ${reason}`

/** Returns a function that replays a named trace on fresh copies of one data directory. */
function replayer(
  programs: PostgresPrograms | null,
): (name: string, level?: string | ReplicationLevel, scenario?: Scenario) => Promise<string> {
  let templateSandbox: ServerSandbox
  let template = ''
  beforeAll(async () => {
    templateSandbox = new ServerSandbox('postgres-replication-test')
    template = await makeTemplate(templateSandbox, programs as PostgresPrograms)
  })
  afterAll(() => templateSandbox.close())
  return async (name, level = asInTheTrace, scenario) => {
    const replayed = traceNamed(name)
    const settings = settingsOf(replayed.trace, typeof level === 'string' ? (postgresReplicationLevels[level] ?? {}) : level)
    const sandbox = new ServerSandbox('postgres-replication-test')
    const system = new PostgresReplication(sandbox, programs as PostgresPrograms, settings, template)
    const group = new ReplicationGroup(system, settings, typeof level === 'string' ? level : 'synchronous')
    try {
      return formatVerdict(await replayOn(group, scenario ?? target.plan(replayed)))
    } finally {
      await sandbox.close()
    }
  }
}

const programs = postgresPrograms()

describe.skipIf(programs === null)(`PostgreSQL replication${programs === null ? ` (skipped: ${postgresRemedy})` : ''}`, () => {
  const run = replayer(programs)

  it.each<[string, RegExp]>([
    ['a stale read', /stale read: client 1 read null/],
    ['reads that go backwards over two replicas', /read null, the initial value, after it had read\s+1/],
    ['an acknowledged write that a failover loses', /^reproduced: acknowledged write 1 is lost$/],
    ['a write whose predecessor a failover loses', /reordered writes: server 1 did not find 1\b/],
    ['two sides that accept writes', /server 0 acknowledged write 1 and server 1 write 2, but neither has the other's write/],
    ['a write that is acknowledged by its primary alone', /^reproduced: acknowledged write 1 is lost$/],
    ['a wait for acknowledgements that is given up', /^reproduced: acknowledged write 1 is lost$/],
    ['a replica promoted that lags', /^reproduced: acknowledged write 1 is lost$/],
    ['a write seen at a replica first', /read null, the initial value, after it had read\s+1/],
    ['a client that waits for a replica that is down', /client 0 is still waiting for a response to its write of 1/],
  ])('reproduces %s', { repeats }, async (name, reason) => {
    const done = await run(name)
    expect(done).toMatch(/^reproduced/)
    expect(done).toMatch(reason)
  })

  const waits = 'client 0: write 1 at 0: waits for a synchronous standby'

  it.each<[string, string, string]>([
    ['a stale read', 'reads at the primary', 'client 1: read at 1: observed 1, but the model predicts nothing'],
    ['a stale read', 'remote apply', waits],
    ['reads that go backwards over two replicas', 'remote apply', waits],
    ['an acknowledged write that a failover loses', 'synchronous', waits],
    ['two sides that accept writes', 'old primary stopped', 'client 0: write 1 at 0: error not connected: the server is down'],
    ['two sides that accept writes', 'synchronous, any 1', waits],
    ['a write that is acknowledged by its primary alone', 'remote apply', waits],
    [
      'a wait for acknowledgements that is given up',
      'synchronous',
      'client 0: stop waiting: error too few replicas: canceling wait for synchronous replication due to user request',
    ],
    ['a replica promoted that lags', 'synchronous', 'client 0: await response: waits for a synchronous standby'],
    ['a write seen at a replica first', 'reads at the primary', 'client 1: read at 1: observed nothing, but the model predicts 1'],
    [
      'a read of a write that has too few acknowledgements',
      'synchronous, any 1',
      'client 1: read at 0: observed nothing, but the model predicts 1',
    ],
  ])('prevents %s with %s', { repeats }, async (name, level, reason) => {
    expect(await run(name, level)).toBe(`prevented: ${reason}`)
  })

  describe('with two writes waiting for a standby', () => {
    const fork = (options: LongForkOptions): Promise<string> =>
      run('a replica promoted that lags', { isRelayed: true, ignoresTooFew: true }, longForkScenario(options))

    it('reproduces a long fork between a standby and the primary if one client stops waiting', {
      repeats,
    }, async () => {
      expect(await fork({ second: 'primary' })).toMatch(/^reproduced: snapshot-isolation violated, .*long-fork/)
    })

    it('shows neither write on the primary while both clients wait', { repeats }, async () => {
      expect(await fork({ second: 'primary', isPatient: true })).toBe(
        'prevented: client 3: reads all at 0: observed [], but the model predicts [2]',
      )
    })

    it('prevents a long fork between two standbys', { repeats }, async () => {
      expect(await fork({ second: 'standby' })).toBe('prevented: 0 → 2: write 2: observed [1,2], but the model predicts [2]')
    })
  })

  it('replicates the result of a nondeterministic statement', async () => {
    expect(await run('a statement with a different result on each server')).toBe(
      "prevented: observer: read each server: observed 1, 1, but the model predicts 1, 1'",
    )
  })

  it('rejects a trace that demotes a server', () => {
    expect(() => target.plan(traceNamed('two sides that accept writes, each with a replica'))).toThrow('a server follows a new primary')
  })
})

const newer = newerPostgres()

describe.skipIf(newer === null)(`replication on a newer PostgreSQL${newer === null ? ` (skipped: ${addedRemedy})` : ''}`, () => {
  const run = replayer(newer)

  it.each([
    ['a stale read', undefined, /^reproduced/],
    ['an acknowledged write that a failover loses', undefined, /^reproduced/],
    ['an acknowledged write that a failover loses', 'synchronous', /^prevented: .* waits for a synchronous standby$/],
    ['a write seen at a replica first', undefined, /^reproduced/],
  ])('gives the expected verdict for %s (level: %s)', { repeats }, async (name, level, verdict) => {
    expect(await run(name, level)).toMatch(verdict)
  })
})

describe('the postgres-replication target', () => {
  it('rejects mode=wait and --target before starting servers', async () => {
    const replayed = traceNamed('a read of a write that has too few acknowledgements')
    const scenario = target.plan(replayed)
    await expect(target.open({}, scenario, replayed)).rejects.toThrow(/does not support mode wait/)
    await expect(target.open({ url: 'postgres://127.0.0.1' }, scenario, replayed)).rejects.toThrow(/needs private servers/)
  })
})
