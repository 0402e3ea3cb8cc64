import { expect, it } from 'vitest'
import { checkCluster } from '../../api/cluster.ts'
import { createProject } from '../testing/project.ts'

it("leaves the secrets of a node's environment and requests out of the report", async () => {
  const entry = createProject({
    'main.mjs': `import { createServer } from 'node:http'
      process.env.LOADED_TOKEN = 'made_up_Assigned1'
      createServer((request, response) => response.end(request.url)).listen(80)
      export let isDone = false
      export async function pay() {
        await (await fetch('http://app/rates?api_key=made_up_Query2')).text()
        console.log(process.env.LOADED_TOKEN, process.env.GIVEN_KEY, new URL(process.env.STORE_URL).password)
        isDone = true
      }`,
  })('main.mjs')
  const { message } = await checkCluster({
    programs: { app: { entry, env: { GIVEN_KEY: 'made_up_Given3', STORE_URL: 'redis://:made_up_Password4@store' } } },
    calls: { pay: (node) => node.pay() },
    always: { isNeverDone: ({ app }) => !app[0]?.isDone },
    faults: [],
    runs: 1,
    quiet: true,
  }).catch((error) => error)
  expect(message).not.toContain('made_up')
  for (const name of ['LOADED_TOKEN', 'GIVEN_KEY', 'STORE_URL_PASSWORD', 'API_KEY']) expect(message).toContain(`<${name}>`)
})
