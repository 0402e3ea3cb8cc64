/** A project for tests of campaigns. */

/**
 * A TypeScript program whose call fails with the probability in `rate.json`. While the file `hold` exists, a process that has made 60 runs
 * writes its ID to `held`, and blocks. Only the first one does.
 */
export const campaignProject = {
  'package.json': '{ "type": "module" }',
  'rate.json': '0',
  'node_modules/dice/index.js': 'module.exports = (rate) => Math.random() < rate',
  'main.ts': `import { readFileSync } from 'node:fs'
    import { isMainThread } from 'node:worker_threads'
    import roll from 'dice'
    const rate: number = JSON.parse(readFileSync(new URL('./rate.json', import.meta.url), 'utf8'))
    export const state = { calls: 0, isBroken: !isMainThread }
    export function work(): void { console.log(state.calls++); state.isBroken ||= roll(rate) }`,
  'campaign.mjs': `import fs from 'node:fs'
    let runs = 0
    export default {
      programs: { app: { entry: './main.ts' } },
      calls: { work: (node) => node.work() },
      always: { intact: (nodes) => nodes.every(({ state }) => state.calls >= 0 && !state.isBroken) },
      beforeRun: async () => {
        if (++runs < 60 || !fs.existsSync('hold') || fs.existsSync('held')) return
        try { fs.writeFileSync('held', JSON.stringify({ pid: process.pid, parent: process.ppid }), { flag: 'wx' }) } catch { return }
        await new Promise(() => {})
      },
    }`,
} as const
