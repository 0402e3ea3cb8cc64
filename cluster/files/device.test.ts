import { describe, expect, it } from 'vitest'
import { checkCluster } from '../../api/cluster.ts'
import { createProject } from '../testing/project.ts'
import type { ClusterFiles } from './cluster-files.ts'
import { attempt } from './testing/real-tree.ts'

describe('the files that a property reads', () => {
  it('include unsynced writes while the node is up, and are those that its restart finds while it is down', async () => {
    const locate = createProject({
      log: '',
      'main.cjs': `const fs = require('fs'), path = __dirname + '/log'
        exports.text = fs.readFileSync(path, 'utf8')
        exports.add = (value) => { fs.appendFileSync(path, value + ';'); exports.text += value + ';' }`,
    })
    let seen: { whileUp?: string | undefined; whileDown?: string | undefined } = {}
    let losses = 0
    await checkCluster({
      // The client keeps the property running while the store is down.
      programs: { store: { entry: locate('main.cjs') }, client: {} },
      calls: { add: { nodes: 'store', run: (node, value) => node.add(value) } },
      beforeRun: () => (seen = {}),
      always: {
        isCurrent: ({ store: [node] }, _, files) => {
          const text = files.store.read(locate('log'))
          if (node === undefined) {
            seen.whileDown = text
            return true
          }
          const { whileUp, whileDown = text } = seen
          if (whileUp !== undefined && !text?.startsWith(whileUp)) losses++
          seen = { whileUp: text }
          return text === node.text && text === whileDown
        },
      },
      faults: ['crash'],
      loseUnsyncedWrites: true,
      runs: 10,
      quiet: true,
    })
    expect(losses).toBeGreaterThan(0)
  })

  /** Returns the result of `read` in a property of a node that has written the file `state/file`. */
  async function readInProperty(read: (files: ClusterFiles) => unknown): Promise<unknown> {
    const main = `require('fs').mkdirSync('state'); require('fs').writeFileSync('state/file', 'é')`
    let result: unknown
    await checkCluster({
      programs: { app: { entry: createProject({ 'main.cjs': main })('main.cjs') } },
      calls: { idle: () => {} },
      eventually: {
        reads: (_nodes, _history, files) => {
          result = read(files.app)
          return true
        },
      },
      faults: [],
      runs: 1,
      quiet: true,
    })
    return result
  }

  it('are text, bytes or names, relative to the working directory', async () => {
    const read = (files: ClusterFiles): unknown => [files.read('state/file'), files.readBytes('state/file'), files.list('state')]
    expect(await readInProperty(read)).toEqual(['é', Buffer.from('é'), ['file']])
  })

  it('are undefined or empty if they do not exist', async () => {
    const read = (files: ClusterFiles): unknown => [files.read('absent'), files.readBytes('absent'), files.list('absent')]
    expect(await readInProperty(read)).toEqual([undefined, undefined, []])
  })

  it('are undefined or empty below a file', async () => {
    const read = (files: ClusterFiles): unknown => [files.read('state/file/absent'), files.list('state/file/absent')]
    expect(await readInProperty(read)).toEqual([undefined, []])
  })

  it('cannot be read without a path', async () => {
    expect(await readInProperty((files) => attempt(() => files.read(undefined as never)))).toMatch(/ERR_INVALID_ARG_TYPE|TypeError/)
  })

  it('are copies, which the property may change', async () => {
    const read = (files: ClusterFiles): unknown => {
      files.readBytes('state/file')?.fill(0)
      files.list('state').pop()
      return [files.readBytes('state/file'), files.list('state')]
    }
    expect(await readInProperty(read)).toEqual([Buffer.from('é'), ['file']])
  })
})
