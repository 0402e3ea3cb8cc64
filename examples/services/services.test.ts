import { checkCluster } from 'counterpoint/cluster'
import { expect, test } from 'vitest'

function checkServices(isFixed: boolean, signal: AbortSignal) {
  return checkCluster({
    programs: {
      payments: { entry: './payments.js', env: { PORT: 3000, FIXED: isFixed } },
      orders: { entry: './orders.ts', count: 2, env: { PAYMENTS: 'http://payments:3000' } },
    },
    calls: { pay: { nodes: 'orders', run: (node, order) => node.pay(order) } },
    always: {
      chargedOnce: (_nodes, _history, files) => {
        const ledger: number[] = JSON.parse(files.payments.read('ledger.json') ?? '[]')
        return new Set(ledger).size === ledger.length || `the ledger is ${ledger}`
      },
    },
    eventually: {
      noChargeLost: async (_nodes, history) => {
        const response = await fetch('http://payments:3000/charges')
        const ledger = (await response.json()) as number[]
        return history.every(({ type, value }) => type !== 'ok' || ledger.includes(value))
      },
    },
    runs: 100,
    signal,
  })
}

test('a retry charges twice if a restart forgets the charged orders', { timeout: 600_000 }, async ({ signal }) => {
  await expect(checkServices(false, signal)).rejects.toThrow(/chargedOnce is violated.*payments crashes/s)
})

test('each order is charged once if a restart reads them from the ledger', { timeout: 600_000 }, async ({ signal }) => {
  expect(await checkServices(true, signal)).toMatchObject({ untested: [], warnings: [] })
})
