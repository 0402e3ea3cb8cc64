import { expect, it } from 'vitest'
import { describeRequest, redactTokens } from './describe-request.ts'

it.each([
  ['https://ann:secret@example.com/v2/order-items/12345?key=1', '/v2/order-items/12345'],
  ['/services/T024BE7LD/B0G9QF9C6/x8JqP2mZr7VtL0aYw3NcKd5s', '/services/***/***/***'],
  ['/bot123456:ABC-DEF1234ghIkl/sendMessage', '/***/sendMessage'],
  ['/reset/0b9e7c1a-52f4-4d0e-9a3b-6f1c2d8e4a70', '/reset/***'],
  ['/tokens/opensesame', '/tokens/***'],
])('shows %s without its credentials', (url, path) => {
  expect(redactTokens(describeRequest('get', url))).toBe(`GET ${path}`)
})
