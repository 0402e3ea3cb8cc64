import { setTimeout as sleep } from 'node:timers/promises'

const maxAttempts = 3

/** Charges an order, and returns its number. It retries if the payment service does not answer. */
export async function pay(order: number): Promise<number> {
  for (let attempt = 1; ; attempt++) {
    try {
      await requestCharge(order)
      return order
    } catch (error) {
      if (attempt === maxAttempts) throw error
      await sleep(200)
    }
  }
}

async function requestCharge(order: number): Promise<void> {
  const response = await fetch(`${process.env['PAYMENTS']}/charges`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ order }),
    signal: AbortSignal.timeout(1000),
  })
  if (!response.ok) throw new Error(`the payment service answered ${response.status}`)
}
