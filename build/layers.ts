/** The imports that are allowed between top-level folders, and the tests that a change can therefore affect. */

const libraries = [
  'io',
  'checker',
  'properties',
  'models',
  'tla',
  'runtime',
  'histories',
  'servers',
  'races',
  'cluster',
  'traces',
  'maelstrom',
  'databases',
  'reports',
]

/** The layer table: the folders that each top-level folder may import, besides `core/`. It applies to type imports too. */
export const layers: Readonly<Record<string, readonly string[]>> = {
  core: [],
  io: [],
  checker: [],
  properties: [],
  models: ['checker', 'properties'],
  tla: ['io', 'checker'],
  runtime: [],
  histories: ['io', 'properties', 'runtime'],
  servers: ['io'],
  races: ['properties', 'runtime', 'histories', 'servers'],
  cluster: ['io', 'properties', 'runtime', 'histories', 'servers'],
  traces: ['io', 'checker', 'properties', 'models', 'runtime', 'races', 'cluster', 'servers'],
  maelstrom: ['io', 'checker', 'properties', 'runtime', 'histories', 'cluster'],
  databases: ['properties', 'histories', 'servers'],
  reports: ['checker', 'properties', 'traces', 'races', 'histories'],
  api: libraries,
  cli: [...libraries, 'api'],
}

/** These folders use no files, processes, network or terminal. Their tests obey the layer table; other tests may import any folder. */
export const pureFolders: readonly string[] = ['core', 'checker', 'properties', 'models']

/** The paths outside the layer table on which no test of a pure folder depends. Any other, such as a lock file, can affect every test. */
const inertPath = /^(bench|contributing|docs|examples|released)\/|^[^/]+\.md$/

/** Returns the folders whose tests a change of the files at `paths` can affect. Only a pure folder can be ruled out. */
export function selectAffected(folders: readonly string[], paths: readonly string[]): string[] {
  return folders.filter((folder) => !pureFolders.includes(folder) || paths.some((path) => canAffect(path, folder)))
}

function canAffect(path: string, pureFolder: string): boolean {
  const [changed = ''] = path.split('/')
  return Object.hasOwn(layers, changed) ? dependsOn(pureFolder, changed) : !inertPath.test(path)
}

function dependsOn(folder: string, other: string): boolean {
  return other === folder || other === 'core' || (layers[folder] ?? []).some((imported) => dependsOn(imported, other))
}
