import { expect, it } from 'vitest'
import { ClusterSearch, withClusterTest } from './search.ts'

it('a search announces a run before its beforeRun, in which a process may get stuck', async () => {
  const events: string[] = []
  const start = (): object => ({})
  const options = { nodes: 1, start, beforeRun: () => void events.push('beforeRun') }
  await withClusterTest(options, { defaultRuns: 1, start }, (test) =>
    new ClusterSearch(test, {
      shortcuts: { isExact: false, statefulPackages: [] },
      onRun: (index) => events.push(`run ${index}`),
    }).runBatch(3, 4),
  )
  expect(events).toEqual(['run 3', 'beforeRun'])
})
