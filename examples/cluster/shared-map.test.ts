import { checkCluster } from 'counterpoint/cluster'
import { keyValue } from 'counterpoint/histories'
import { expect, test } from 'vitest'
import { startPeer } from './shared-map.ts'

const key = (unique: number) => `k${unique % 2}`

function checkPeers(savesAtOnce: boolean, signal: AbortSignal) {
  return checkCluster({
    start: (context) => startPeer(context, { savesAtOnce }),
    calls: {
      put: { key, run: (map, value, name) => void map.set(name, value) },
      delete: { key, run: (map, _, name) => map.delete(name) },
      get: { key, run: (map, _, name) => map.get(name) },
    },
    consistency: { spec: keyValue, levels: ['eventual', 'read-your-writes'] },
    runs: 200,
    signal,
  })
}

test('Yjs peers agree, but lose an edit, if they save it later', { timeout: 60_000 }, async ({ signal }) => {
  await expect(checkPeers(false, signal)).rejects.toThrow(/is violated: (lost write|stale read).*crashes/s)
})

test('Yjs peers keep every edit if they save it at once', { timeout: 60_000 }, async ({ signal }) => {
  expect(await checkPeers(true, signal)).toMatchObject({ untested: [], warnings: [] })
})
