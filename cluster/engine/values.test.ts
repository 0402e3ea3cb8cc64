import { expect, it } from 'vitest'
import { snapshotValue } from './values.ts'

it.each([
  ['{"a":1}', { a: 1 }],
  ['GET a\r\n', 'GET a\r\n'],
  [' \x02\0\0', '0x20020000'],
  ['\x82\x05items\x02', '0x8205 items 0x02'],
  ['MQTT\x04\0name', 'MQTT 0x0400 name'],
])('shows the bytes %j as %j', (bytes, shown) => {
  expect(snapshotValue(Buffer.from(bytes, 'latin1'))).toEqual(shown)
})
