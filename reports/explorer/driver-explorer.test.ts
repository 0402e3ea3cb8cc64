import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { hasProcessList, processesOf } from '../../cli/testing/processes.ts'
import { electionDriver } from '../../traces/drivers/testing/election-command.ts'
import type { PathResponse, SearchResponse } from './api.ts'
import { exploreDriver } from './driver-explorer.ts'
import { callApi } from './testing/api-client.ts'

const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-driver-explorer-'))
afterAll(() => rmSync(cwd, { recursive: true }))

const options = { driver: electionDriver(), cwd, constants: { servers: 3, elections: 2, restarts: 0 } }

describe('exploreDriver', () => {
  it('finds a state by a predicate, whose link is valid in a session that numbers node states differently', { tags: 'slow' }, async () => {
    const [first, second] = [await exploreDriver('raft', options), await exploreDriver('raft', options)]
    try {
      const found = (await callApi(first, 'find', { path: [0], predicate: "s.node[2].role === 'leader'" })) as SearchResponse
      const path = found.path ?? []
      expect(path).toHaveLength(4)
      const [one, other] = (await Promise.all([first, second].map((explorer) => callApi(explorer, 'path', { path })))) as PathResponse[]
      expect(one?.digests).not.toEqual(other?.digests)
      expect(one?.linkDigests).toEqual(other?.linkDigests)
    } finally {
      await Promise.all([first.close(), second.close()])
    }
  })

  it.skipIf(!hasProcessList)('stops the driver when it is closed, or if it cannot start', async () => {
    await (await exploreDriver('raft', options)).close()
    await expect(exploreDriver('raft', { ...options, constants: { none: 1 } })).rejects.toThrow(/unknown constant "none"/)
    await expect.poll(() => processesOf(cwd)).toEqual([])
  })
})
