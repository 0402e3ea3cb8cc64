/** Runs small programs directly on a server and through the relay, and requires the same results. */
import { join } from 'node:path'
import chunk from 'lodash/chunk.js'
import once from 'lodash/once.js'
import { beforeAll, describe, expect, it } from 'vitest'
import type { Untyped } from '../disk.ts'
import { callOnce, describeVersions, runSql } from './testing/postgres-servers.ts'

const file = join(import.meta.dirname, 'testing/postgres-scenarios.mjs')
const { scenarios, schema, roles } = await import(file)
const titles = Object.keys(scenarios)
const toJson = (result: Promise<unknown>) => result.then((value) => JSON.parse(JSON.stringify(value)), String)
const runScenario = (module: Untyped, title: string, url: string) => toJson(module.scenarios[title](url))

/** Runs each scenario in a database of its own. A check takes only as many as the server has connections for. */
async function runRelayed(server: string, seed: number): Promise<Record<string, unknown>> {
  const results: Record<string, unknown> = {}
  const isPrivate = server === 'postgres'
  for (const some of chunk(titles, 40)) {
    const run = async (node: Untyped) => {
      for (const [i, title] of some.entries()) results[title] = await runScenario(node, title, `postgres://postgres@db/db${i}`)
    }
    await callOnce(file, { server, prepare: isPrivate ? `${roles}; ${schema}` : schema }, run, { seed })
  }
  return results
}

describeVersions((locate, version) => {
  const tags = version === 'the installed PostgreSQL' ? ['smoke'] : []
  const createRoles = once(() => runSql(locate(), roles))
  const runDirectly = once(async () => {
    const results: Record<string, unknown> = {}
    for (const [i, title] of titles.entries()) {
      const url = locate().replace(/postgres$/, `direct${i}`)
      for (const suffix of title === 'two databases' ? ['', '_other'] : ['']) {
        await runSql(locate(), `create database direct${i}${suffix}`)
        await runSql(url + suffix, schema)
      }
      results[title] = await runScenario({ scenarios }, title, url)
    }
    return results
  })

  // The first seed has slow commits, and the second has none. The gate tries each seed and each kind of server once.
  for (const [kind, seed, isInGate] of [
    ['a private', 1, true],
    ['a private', 6, false],
    ["the user's", 1, false],
    ["the user's", 6, true],
  ] as const)
    describe(`on ${kind} server, with the seed ${seed}`, { tags: isInGate ? tags : [] }, () => {
      let [direct, relayed]: Record<string, unknown>[] = []
      beforeAll(async () => {
        await createRoles()
        direct = await runDirectly()
        relayed = await runRelayed(kind === 'a private' ? 'postgres' : locate(), seed)
      }, 600_000)

      it.each(titles)('gives the results of a direct connection for %s', (title) => {
        expect(String(direct?.[title])).not.toMatch(/^\w*error: /i)
        expect(relayed?.[title]).toEqual(direct?.[title])
      })
    })
})
