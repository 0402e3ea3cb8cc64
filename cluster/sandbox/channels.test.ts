import { expect, it } from 'vitest'
import { observeProject } from '../programs/testing/starts.ts'
import { findFailure, observeRuns } from '../testing/check.ts'

it('keeps a broadcast within its node and its run', async () => {
  const heard: number[][] = []
  const start = ({ id }: { id: number }) => {
    new BroadcastChannel('tabs').onmessage = ({ data }) => heard.push([id, data])
    setTimeout(() => new BroadcastChannel('tabs').postMessage(id), 5)
  }
  await observeRuns({ nodes: 2, faults: [], start })
  expect(heard.slice(0, 4).map(String)).toEqual(['0,0', '1,1', '0,0', '1,1'])
})

it('lets time pass while two ports answer each other', async () => {
  let count = 0
  const start = () => {
    const { port1, port2 } = new MessageChannel()
    for (const port of [port1, port2]) port.on('message', () => port.postMessage(++count))
    port1.postMessage(0)
    setTimeout(() => port1.close(), 3)
  }
  expect(await observeRuns({ nodes: 1, faults: [], start })).toMatchObject({ warnings: [] })
  expect(count).toBeGreaterThan(16)
})

it('reports the exception of a listener as a failure of its node', async () => {
  const start = () => {
    const { port1, port2 } = new MessageChannel()
    port1.on('message', (text) => JSON.parse(text))
    port2.postMessage('{')
  }
  expect((await findFailure({ nodes: 1, start })).message).toContain('node 0 throws SyntaxError')
})

it('evaluates a package at each start if it opens a channel as it loads', { tags: 'slow' }, async () => {
  const files = {
    'main.mjs': `export { observe } from 'tabs'`,
    'node_modules/tabs/index.js': `const { port1, port2 } = new MessageChannel()
      exports.observe = () => new Promise((resolve) => { port1.onmessage = ({ data }) => resolve(data); port2.postMessage('hello') })`,
  }
  expect((await observeProject(files, { starts: 2 })).results).toEqual(['hello', 'hello'])
})
