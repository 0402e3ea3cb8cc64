import { describe, expect, it } from 'vitest'
import { etcd, keyValue, type Value, verify } from '../../../properties/index.ts'
import { errorOf, readText, summarizeEvents } from '../../testing/read-text.ts'

const operation = (ClientId: number, Input: Value, Call: number, Output: Value, Return?: number): string =>
  JSON.stringify({ ClientId, Input, Call, Output, ...(Return === undefined ? {} : { Return }) })

describe('Porcupine operations', () => {
  it('are read from an array or a sequence, with named or numbered operations', () => {
    const operations = [
      operation(0, { Op: 1, Key: 'x', Value: 'a' }, 0, { Value: '', Err: 'OK' }, 10),
      operation(1, { op: 'Get', key: 'x' }, 5, 'a', 20),
      operation(0, { Op: 0, Key: 'x', Value: '' }, 25, { Value: 'a', Err: 'OK' }, 30),
    ]
    for (const text of [
      `[${operations.join(',\n')}]`,
      operations.join('\n'),
      operations.join('\n').replaceAll('ClientId', 'client_id').replace('"Op":1', '"Op":"1"'),
    ]) {
      const { format, model, history, reading } = readText(text)
      expect({ format, model, reading }).toMatchObject({ format: 'porcupine-json', model: 'key-value', reading: { initial: '' } })
      expect(summarizeEvents(history)).toEqual([
        '0 invoke put "a" of "x" at 0',
        '1 invoke get null of "x" at 5',
        '0 ok put "" of "x" at 10',
        '1 ok get "a" of "x" at 20',
        '0 invoke get null of "x" at 25',
        '0 ok get "a" of "x" at 30',
      ])
      expect(verify(history, keyValue, { reading }).verdict).toBe('holds')
    }
  })

  it('get a new process if they overlap within a client or follow an indeterminate one', () => {
    const text = [
      operation(3, { op: 'write', value: 1 }, 0, { error: 'timeout' }, 5),
      operation(3, { op: 'write', value: 2 }, 6, null, 9),
      operation(3, { op: 'read' }, 7, 2, 8),
      operation(3, { op: 'read' }, 10, 2),
      operation(3, { op: 'transfer', from: 'a', to: 'b' }, 11, null, 12),
    ].join('\n')
    expect(summarizeEvents(readText(text).history)).toEqual([
      '3 invoke write 1 at 0',
      '3 info write null at 5',
      "3'2 invoke write 2 at 6",
      "3'3 invoke read null at 7",
      "3'3 ok read 2 at 8",
      "3'2 ok write null at 9",
      "3'2 invoke read null at 10",
      '3\'3 invoke transfer {"from":"a","to":"b"} at 11',
      "3'3 ok transfer null at 12",
    ])
  })

  it.each([
    ['{"ClientId":0,"Input":{"op":"read"},"Call":"now","Return":1}', 'h:1:1: found the Call now, expected a time as a number'],
    ['{"ClientId":0,"Input":{"op":"read"},"Call":5,"Return":1}', 'h:1:1: found an operation that returns at 1, before its Call at 5'],
    ['{"Input":{"Op":7,"Key":"x"},"Call":0,"Return":1}', 'h:1:1: found the Input {Op: 7, Key: x}, expected the name of its operation'],
    ['{"Input":{"Op":1,"Key":"x","Lease":1},"Call":0,"Return":1}', 'expected only Op, Key, Value and Version when Op is a number'],
    ['[{"Input":{"op":"read"},"Call":0,"Return":1}\n{"Input":{}}]', 'h:2:1: found {, expected ] or , and another operation'],
    ['{"Input":{"op":"read"},"Call":0,"Return":1}\n{"Input":{"op":"re', 'h:2:16: unterminated string'],
  ])('%s is rejected', (text, message) => {
    expect(errorOf(() => readText(text))).toContain(message)
  })
})

describe("the output of etcd's robustness tests", () => {
  const request = (Type: string, fields: Value): Value => ({ Type, Txn: null, [`${Type[0]?.toUpperCase()}${Type.slice(1)}`]: fields })
  const put = { Type: 'put-operation', Put: { Key: 'k', Value: { Value: '16', Hash: 0 }, LeaseID: 0 }, Delete: { Key: '' } }
  const txn = (revision: number, KVs: Value = null): Value => ({
    Txn: { Failure: false, Results: [{ KVs, Count: KVs === null ? 0 : 1, Deleted: 0 }] },
    Revision: revision,
    Error: '',
  })
  const written = { Key: 'k', Value: { Value: '16' }, ModRevision: 2 }
  const range = { Start: 'a', End: 'z', Limit: 1, Revision: 0 }
  const history = (seen: Value): string =>
    [
      operation(1, request('txn', { Conditions: null, OperationsOnSuccess: [put], OperationsOnFailure: null }), 0, txn(2), 10),
      operation(1, request('defragment', {}), 11, { Revision: 2, Error: '' }, 12),
      operation(2, request('leaseGrant', { LeaseID: 7 }), 11, { Error: 'timeout' }, 13),
      operation(
        2,
        request('txn', {
          Conditions: [{ Key: 'k', ExpectedRevision: 2, ExpectedVersion: 0 }],
          OperationsOnSuccess: [{ Type: 'range-operation', Range: range }],
        }),
        14,
        txn(2, [written]),
        15,
      ),
      operation(1, request('range', { ...range, Revision: 1 }), 16, { Range: { KVs: [], Count: 0 }, Revision: 2, Error: '' }, 17),
      operation(1, request('range', range), 18, { Range: { KVs: seen, Count: 1 }, Revision: 2, Error: '' }, 19),
    ].join('\n')

  it.each([
    ['holds', [written]],
    ['violated', [{ ...written, Value: { Value: '17' } }]],
  ])('is checked against the etcd specification: %s', (verdict, seen) => {
    const { model, history: events, reading, setAside } = readText(history(seen))
    expect(model).toBe('etcd')
    expect(setAside).toMatchObject({ lines: 1, first: { line: 2 } })
    expect(summarizeEvents(events)[0]).toBe('1 invoke put {"key":"k","value":"16"} at 0')
    expect(verify(events, etcd, { reading }).verdict).toBe(verdict)
  })
})
