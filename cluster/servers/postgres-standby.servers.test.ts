/** Runs small programs beside a real streaming standby and beside a simulated replica, and requires the same results. */
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { makeTemplate, type PostgresPrograms, postgresPrograms, startPostgres } from '../../servers/postgres/postgres-server.ts'
import { ServerSandbox } from '../../servers/server-sandbox.ts'
import { callOnce, describeVersions, longLag, runSql } from './testing/postgres-servers.ts'

const file = join(import.meta.dirname, 'testing/postgres-standby-scenarios.mjs')
const { scenarios, schema, runScenario } = await import(file)
const titles = Object.keys(scenarios)
const toJson = (result: Promise<unknown>) => result.then((value) => JSON.parse(JSON.stringify(value)), String)

describeVersions((locate, version) => {
  const sandbox = new ServerSandbox('standby')
  const direct: Record<string, unknown> = {}

  beforeAll(async () => {
    const programs = postgresPrograms() as PostgresPrograms
    const data = await makeTemplate(sandbox, programs)
    const settings = ['synchronous_commit=on', 'wal_level=replica']
    const primary = await startPostgres(sandbox, programs, settings, { data, isStandby: false })
    const source = `primary_conninfo=host=127.0.0.1 port=${primary.port} user=postgres`
    const standby = await startPostgres(sandbox, programs, [...settings, source], { data, isStandby: true })
    const [primaryUrl, replicaUrl] = [primary, standby].map(({ port }) => `postgres://postgres@127.0.0.1:${port}/`)
    await runSql(`${primaryUrl}postgres`, 'create database app')
    for (const title of titles) {
      await runSql(`${primaryUrl}app`, `drop schema public cascade; create schema public; ${schema}`)
      direct[title] = await toJson(runScenario(title, { primary: `${primaryUrl}app`, replica: `${replicaUrl}app` }, true))
    }
  }, 300_000)
  afterAll(() => sandbox.close())

  // The first seed has slow commits, and the second has none.
  for (const [kind, seed] of [
    ['a private', 1],
    ["the user's", 6],
  ] as const)
    describe(`on ${kind} server`, { tags: version === 'the installed PostgreSQL' && seed === 6 ? ['smoke'] : [] }, () => {
      const relayed: Record<string, unknown> = {}
      beforeAll(async () => {
        const db = { server: kind === 'a private' ? 'postgres' : locate(), prepare: schema }
        const run = async (node: { runScenario: typeof runScenario }) => {
          for (const [i, title] of titles.entries()) {
            const [primary, replica] = ['db', 'replica'].map((host) => `postgres://postgres@${host}:5432/db${i}`)
            relayed[title] = await toJson(node.runScenario(title, { primary, replica }, false))
          }
        }
        await callOnce(file, db, run, { seed, faults: [longLag], replica: {} })
      }, 300_000)

      it.each(titles)('gives the results of a standby for %s', (title) => {
        expect(direct[title]).toBeInstanceOf(Array)
        expect(relayed[title]).toEqual(direct[title])
      })
    })
})
