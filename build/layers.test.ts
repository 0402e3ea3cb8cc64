import { expect, it } from 'vitest'
import { selectAffected } from './layers.ts'

const folders = ['checker', 'properties', 'models', 'tla', 'traces/systems']

it.each([
  ['checker/search/bfs.ts', ['checker', 'models']],
  ['properties/testing/litmus.jsonl', ['properties', 'models']],
  ['models/raft/raft.ts', ['models']],
  ['core/json.ts', ['checker', 'properties', 'models']],
  ['races/search.ts', []],
  ['docs/README.md', []],
  ['CHANGELOG.md', []],
  ['package-lock.json', ['checker', 'properties', 'models']],
  ['build/vitest.setup.ts', ['checker', 'properties', 'models']],
  ['new-folder/a.ts', ['checker', 'properties', 'models']],
])('a change of %s affects the pure folders %j, and every folder whose tests may import anything', (path, pure) => {
  expect(selectAffected(folders, [path])).toEqual([...pure, 'tla', 'traces/systems'])
})
