/** Readers leave values to the specification, and no verdict rests on input that they dropped. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import {
  bank,
  defineSpec,
  fencedLock,
  isHistoryError,
  log,
  register,
  type Spec,
  taggedKeyValue,
  versionedKeyValue,
} from '../properties/index.ts'
import type { SpecDefinition } from '../properties/spec.ts'
import { formatFieldMap, parseFieldMap } from './formats/field-map.ts'
import { historyKind } from './reading/history-kind.ts'
import { acceptUnread, errorOf, readText, summarizeEvents } from './testing/read-text.ts'
import { type VerifyFileOptions, verifyFile } from './verdicts/verify-file.ts'
import { verifyTransactionsFile } from './verdicts/verify-transactions.ts'
import { verifyWorkloadFile } from './verdicts/verify-workload.ts'

const folder = mkdtempSync(join(tmpdir(), 'reader-contract-'))
afterAll(() => rmSync(folder, { recursive: true }))

function save(text: string): string {
  writeFileSync(join(folder, 'h'), text)
  return join(folder, 'h')
}

/** The verdict, or the message of the rejection. */
function verdictOf(text: string, spec?: object, options: VerifyFileOptions = {}): string {
  try {
    return String(verifyFile(save(text), { file: 'h', ...(spec && { spec: spec as Spec }), ...acceptUnread(options) }).results[0]?.verdict)
  } catch (error) {
    if (isHistoryError(error)) return error.message
    throw error
  }
}

const mapped = (entries: string): VerifyFileOptions => ({ map: parseFieldMap(entries) })
const jsonLines = (...records: readonly object[]): string => records.map((record) => JSON.stringify(record)).join('\n')

/** These three write sequential operations of one client. */
const csv = (header: string, ...lines: readonly string[]): string =>
  [`client,start,end,${header}`, ...lines.map((line, i) => `1,${10 * i + 1},${10 * i + 5},${line}`)].join('\n')
const rows = (...records: readonly object[]): string =>
  jsonLines(...records.map((record, i) => ({ client: 1, ...record, start: 10 * i + 1, end: 10 * i + 5 })))
const porcupine = (...calls: readonly (readonly [input: object, output: unknown])[]): string =>
  jsonLines(...calls.map(([Input, Output], i) => ({ ClientId: 1, Input, Call: 10 * i, Output, Return: 10 * i + 5 })))

const refusal = { completes: 'fail' } as const
const accountDefinition: SpecDefinition<number> = {
  name: 'account',
  initial: 0,
  operations: {
    deposit: (total, n: number) => ({ state: total + n }),
    take: (total, n: number) => (total >= n ? { state: total - n, returns: { ok: true } } : { returns: { ok: false } }),
    pay: (total, { amountDue }: { amountDue: number }) =>
      total >= amountDue ? { state: total - amountDue, returns: { Err: 'OK' } } : { returns: { Err: 'ErrFunds' } },
    withdraw: (total, n: number) => (total >= n ? { state: total - n } : { completes: 'fail' }),
    close: (total) => (total === 0 ? {} : refusal),
    balance: (total) => ({ returns: total }),
  },
  observers: ['balance'],
  results: ['take', 'pay'],
}
const account = defineSpec(accountDefinition)
const deposit = { op: 'deposit', input: 9 }

describe('a custom specification', () => {
  it('gets the result of a row unchanged', () => {
    const take = (output: unknown): string => verdictOf(rows(deposit, { op: 'take', input: 5, output }), account)
    expect([take({ ok: true }), take({ ok: false }), take(null)]).toEqual(['holds', 'violated', 'violated'])
  })

  it('gets the field names and the refusals of Porcupine unchanged', () => {
    const pay = (amountDue: number, Err: string): string =>
      verdictOf(
        porcupine([{ op: 'deposit', value: 9 }, null], [{ op: 'pay', amountDue: 1 }, { Err: 'OK' }], [{ op: 'pay', amountDue }, { Err }]),
        account,
      )
    expect([pay(5, 'OK'), pay(20, 'ErrFunds'), pay(5, 'timeout')]).toEqual(['holds', 'holds', 'holds'])
    expect([pay(20, 'OK'), pay(5, 'ErrFunds')]).toEqual(['violated', 'violated'])
  })

  it('gets unwrapped values, with a warning, if it accepts only those', () => {
    const text = (Value: number): string => porcupine([{ op: 'deposit', value: 9 }, null], [{ op: 'balance' }, { Value }])
    expect([verdictOf(text(9), account), verdictOf(text(8), account)]).toEqual(['holds', 'violated'])
    expect(verifyFile(save(text(9)), { spec: account as unknown as Spec }).warnings.join()).toContain('they were unwrapped')
    expect(verdictOf(rows(deposit, { op: 'balance', output: { value: 9, status: 'ok' } }), account)).toBe('holds')
  })

  it('does not pass because a wrapper hides a result, or because its only result is an error', () => {
    const spec = defineSpec({ name: 'dice', initial: null, operations: { roll: () => ({ returns: (number) => number !== 7 }) } })
    expect(verdictOf(porcupine([{ op: 'roll' }, { Value: 6 }]), spec)).toBe('holds')
    expect(verdictOf(porcupine([{ op: 'roll' }, { Value: 7 }]), spec)).toContain('whether the specification gets {Value: 7} or 7')
    expect(verdictOf(porcupine([{ op: 'pay', amountDue: 0 }, { Err: 'ErrFunds' }]), account)).toBe('violated')
  })

  it('gets the field names of Porcupine in lower case if it spells them so', () => {
    const spec = defineSpec({
      name: 'echo',
      initial: null,
      operations: { say: (_, { sometext }: { sometext: string }) => ({ returns: sometext }) },
    })
    const { results, warnings } = verifyFile(save(porcupine([{ Op: 'say', SomeText: 'a' }, 'a'])), { spec: spec as unknown as Spec })
    expect([results[0]?.verdict, warnings]).toEqual(['holds', []])
  })

  it('does not pass by taking its results for statuses', () => {
    const spec = defineSpec({
      name: 'door',
      initial: null,
      operations: { open: () => ({ returns: (said) => said !== 'conflict' }) },
      results: ['open'],
    })
    const text = csv('op,arg,result', 'open,1,ok', 'open,1,conflict')
    expect(verdictOf(text, spec)).toContain('add --map status=result or --map output=result')
    expect(verdictOf(text, spec, mapped('output=result'))).toBe('violated')
  })

  it('does not pass with a refusal that it rules out', () => {
    const text = (amount: number): string => csv('op,value,status', 'deposit,9,ok', `withdraw,${amount},insufficient funds`)
    expect(verdictOf(text(20), account)).toBe('holds')
    expect(verdictOf(text(5), account)).toBe('violated')
    expect(verdictOf(text(5), account, { reading: { fail: { withdraw: 'did-not-happen' } } })).toBe('holds')
  })

  it('does not pass with a failure in a table, even if no run shows a refusal', () => {
    expect(verdictOf(csv('op,value,status', 'close,,conflict', 'deposit,9,ok'), account)).toBe('violated')
    const text = csv('op,value,status', 'deposit,9,conflict', 'balance,0,ok')
    expect(verdictOf(text, account)).toContain('add --fail deposit=observed to check them, or --fail deposit=did-not-happen')
    expect(verdictOf(text, account, { reading: { fail: { deposit: 'did-not-happen' } }, accept: ['no-updates'] })).toBe('holds')
    expect(verdictOf(text.replace('conflict', 'connection refused'), account, { ...mapped('failures=fail'), accept: ['no-updates'] })).toBe(
      'holds',
    )
  })

  it("has such a refusal checked in Jepsen's formats too, and names the option that omits it", () => {
    const events = [
      ['deposit', 'ok'],
      ['withdraw', 'fail'],
    ].flatMap(([f, end]) => ['invoke', end].map((type) => ({ process: 0, type, f, value: 5 })))
    const { results, warnings } = verifyFile(save(jsonLines(...events)), { spec: account as unknown as Spec })
    expect([results[0]?.verdict, warnings]).toEqual(['violated', [expect.stringContaining('--fail withdraw=did-not-happen')]])
  })
})

describe('decode', () => {
  const decoding = (decode: (record: never) => unknown): object => defineSpec({ ...accountDefinition, decode: decode as never })
  type Entry = { who: number; did: [string, number]; span: [number, number | null]; said?: string }
  const spec = decoding(({ who, did, span, said }: Entry) =>
    did[0] === 'note'
      ? null
      : { process: who, f: did[0], input: did[1], start: span[0], end: span[1], type: said === 'no' ? 'fail' : undefined },
  )
  const first = { who: 1, did: ['deposit', 9], span: [1, 2] }

  it('reads operations in any order, skips records, and checks refusals', () => {
    const refused = (amount: number): object => ({ who: 1, did: ['withdraw', amount], span: [3, 4], said: 'no' })
    expect(verdictOf(jsonLines(refused(20), { did: ['note'] }, first), spec)).toBe('holds')
    expect(verdictOf(jsonLines(refused(5), first), spec)).toBe('violated')
    expect(verdictOf(jsonLines(refused(5), { ...first, span: [1, null] }), spec, { accept: ['no-updates'] })).toBe('holds')
  })

  it('orders overlapping operations for a streamed check', () => {
    expect(verdictOf(jsonLines({ ...first, span: [1, 9] }, { ...first, who: 2, span: [2, 3] }), spec, { stream: true })).toBe('holds')
  })

  it('reads the list that --map names, in an object with several', () => {
    const text = JSON.stringify({ nodes: [{ id: 1 }], log: [first, { who: 1, did: ['withdraw', 5], span: [3, 4], said: 'no' }] })
    expect(verdictOf(text, spec)).toContain('add --map rows=log')
    expect(verdictOf(text, spec, mapped('rows=log'))).toBe('violated')
  })

  it('reads events from CSV', () => {
    const events = decoding(({ a, b, c, d }: Record<string, string>) => ({
      process: a,
      type: b === '>' ? 'invoke' : 'ok',
      f: c,
      value: Number(d),
    }))
    const text = (seen: number): string => `a,b,c,d\nx,>,deposit,9\nx,<,deposit,9\nx,>,balance,0\nx,<,balance,${seen}`
    expect([verdictOf(text(9), events), verdictOf(text(0), events)]).toEqual(['holds', 'violated'])
  })

  it.each([
    [() => undefined, 'returned undefined'],
    [() => ({ process: 1, f: 'close', start: 1, end: 2, outptu: 1 }), 'returned the unknown field "outptu"; did you mean "output"?'],
    [() => ({ process: 1, f: 'close', start: 1, end: undefined }), 'returned the end undefined'],
    [() => ({ process: 1, f: 'close', start: 1, end: 2, input: Number.NaN }), 'returned an invalid value'],
    [() => JSON.parse('{'), 'threw'],
  ])('is rejected with the location of the record if it is wrong (%#)', (decode, message) => {
    expect(verdictOf(jsonLines(first), decoding(decode))).toContain(`h:1:1: account: decode ${message}`)
  })
})

describe('a flag that is false in every row of an operation', () => {
  it('does not drop reads that succeeded, or writes beside a cas', () => {
    expect(verdictOf(csv('op,value,applied,status', 'write,1,true,ok', 'write,2,true,ok', 'read,1,false,ok'))).toBe('violated')
    expect(verdictOf(csv('op,from,value,swapped', 'write,,1,false', 'cas,1,2,true', 'read,,2,false'))).toBe('holds')
  })

  it('is rejected if the verdict depends on it', () => {
    const text = csv('op,value,ok', 'write,1,true', 'write,2,true', 'read,1,false')
    expect(verdictOf(text)).toContain('add --map flag.ok=write if it does not apply, otherwise --map flag.ok=write+read')
    expect(verdictOf(text, undefined, mapped('flag.ok=write'))).toBe('violated')
    const put = (value: string): readonly [object, object] => [{ op: 'put', key: 'k', value }, { ok: false }]
    expect(
      verdictOf(
        porcupine(put('a'), put('b'), [
          { op: 'get', key: 'k' },
          { value: 'a', ok: true },
        ]),
      ),
    ).toContain('the verdict depends')
  })

  it('is not hidden by an unused found flag', () => {
    const text = csv('op,from,value,found,swapped', 'write,,1,false,false', 'cas,5,2,false,false', 'read,,1,true,false')
    expect(verdictOf(text)).toBe('holds')
  })
})

describe('a column that may hold an unchecked result', () => {
  it('is rejected if the specification would find a violation in it', () => {
    const text = (token: number): string => csv('op,token', 'acquire,5', 'release,0', `acquire,${token}`)
    expect(verdictOf(text(6), fencedLock)).toBe('holds')
    expect(verdictOf(text(4), fencedLock)).toContain('add --map output=token or --map ignore=token')
    expect(verdictOf(text(4), fencedLock, mapped('output=token'))).toBe('violated')
    expect(verdictOf(csv('op,value,offset', 'append,a,0', 'append,b,0'), log)).toContain('--map output=offset')
  })

  it('is ignored if operations without a result have it too', () => {
    expect(verdictOf(csv('op,rack', 'acquire,5', 'release,5', 'acquire,4'), fencedLock)).toBe('holds')
  })
})

describe('conditional puts', () => {
  const http = (...lines: readonly string[]): string => csv('method,key,value,if_match,if_none_match,etag,status', ...lines)
  const created = 'PUT,k,a,,*,e1,200'

  it.each([undefined, versionedKeyValue])('have a refusal checked in the result or the status (%#)', (spec) => {
    const put = (input: unknown, fields: object): object => ({ op: 'put', key: 'k', input, ...fields })
    const get = { op: 'get', key: 'k', output: ['a', 1] }
    for (const name of ['output', 'status']) {
      const text = (version: number): string => rows(put(['a', 0], { [name]: 'OK' }), put(['b', version], { [name]: 'ErrVersion' }), get)
      expect([verdictOf(text(0), spec), verdictOf(text(1), spec)]).toEqual(['holds', 'violated'])
    }
  })

  it('may be create-only', () => {
    expect([verdictOf(http(created, 'PUT,k,b,,*,,412')), verdictOf(http(created, 'PUT,k,b,,*,e2,200'))]).toEqual(['holds', 'violated'])
  })

  it('are unconditional if the only tag is that of the response', () => {
    const text = (tag: string): string => csv('method,key,value,etag', 'PUT,k,a,e1', 'GET,k,a,e1', 'PUT,k,b,e2', `GET,k,b,${tag}`)
    expect([verdictOf(text('e2')), verdictOf(text('e2'), taggedKeyValue)]).toEqual(['holds', 'holds'])
    expect(verdictOf(text('e1'), taggedKeyValue)).toBe('violated')
    expect(verdictOf(text('e1'))).toContain('add --model tagged-key-value to check them, or --map ignore=etag')
    expect([verdictOf(text('e1'), undefined, mapped('ignore=etag')), verdictOf(text('e2'), undefined, { levels: ['causal'] })]).toEqual([
      'holds',
      'holds',
    ])
  })

  it('are refused by 409 only if the user says so', () => {
    const lines = [created, 'PUT,k,b,e1,,,409']
    expect(verdictOf(http(...lines))).toContain('add --map status.409=fail')
    expect(verdictOf(http(...lines), undefined, mapped('status.409=fail'))).toBe('holds')
    expect(verdictOf(http(...lines), undefined, mapped('status.409=refused'))).toBe('violated')
    expect(verdictOf(http(...lines, 'PUT,k,b,e0,,,412'))).toBe('holds')
  })
})

it.each([false, true])('suggests --deleted initial if it explains a violation (stream: %s)', (stream) => {
  const path = save(csv('op,key,value', 'put,k,1', 'delete,k,', 'get,k,0'))
  expect(verifyFile(path, { initial: 0, stream }).warnings.join()).toContain('--deleted initial')
  expect(verifyFile(path, { initial: 0, stream, reading: { deleted: 'initial' } }).results[0]?.verdict).toBe('holds')
})

it('asks whether two spellings of a number are one key, if the verdict depends on it', () => {
  const text = csv('op,key,value', 'put,1,a', 'put,1.0,b', 'get,1,a')
  expect(verdictOf(text)).toContain('whether 1 and 1.0 are the same key; add --map cells=numbers or --map cells=text')
  expect(['cells=numbers', 'cells=text'].map((entry) => verdictOf(text, undefined, mapped(entry)))).toEqual(['violated', 'holds'])
  expect(verdictOf(csv('op,key,value', 'put,01,a', 'put,02,b', 'get,01,a'))).toBe('holds')
})

describe('the members of a transfer', () => {
  const transfer = { src: 0, dst: 1, amt: 2 }
  const renaming = 'input.from=src,input.to=dst,input.amount=amt'
  const inEdn = (f: string, input: string, output: string): string =>
    `{:process 0, :type :invoke, :f :${f}, :value ${input}}\n{:process 0, :type :ok, :f :${f}, :value ${output}}\n`

  it.each<[string, string, (last: number) => string]>([
    [
      'columns',
      'input.from=from,input.to=to,input.amount=amount',
      (last) => csv('op,From,To,Amount,result', 'read,,,,"{""0"":5,""1"":5}"', 'transfer,0,1,2,', `read,,,,"{""0"":3,""1"":${last}}"`),
    ],
    [
      'a CSV cell',
      renaming,
      (last) => csv('op,value', 'read,"{""0"":5,""1"":5}"', 'transfer,"{""src"":0,""dst"":1,""amt"":2}"', `read,"{""0"":3,""1"":${last}}"`),
    ],
    [
      'a JSON value',
      renaming,
      (last) => rows({ op: 'read', value: { 0: 5, 1: 5 } }, { op: 'transfer', value: transfer }, { op: 'read', value: { 0: 3, 1: last } }),
    ],
    [
      'a request',
      renaming.replaceAll('=', '=request.'),
      (last) =>
        rows(
          { request: { op: 'read' }, result: { 0: 5, 1: 5 } },
          { request: { op: 'transfer', ...transfer } },
          { request: { op: 'read' }, result: { 0: 3, 1: last } },
        ),
    ],
    [
      "Porcupine's input",
      renaming,
      (last) => porcupine([{ op: 'read' }, { 0: 5, 1: 5 }], [{ op: 'transfer', ...transfer }, null], [{ op: 'read' }, { 0: 3, 1: last }]),
    ],
    [
      'EDN',
      renaming,
      (last) =>
        inEdn('read', 'nil', '{0 5, 1 5}') +
        inEdn('transfer', '{:src 0 :dst 1 :amt 2}', '{:src 0 :dst 1 :amt 2}') +
        inEdn('read', 'nil', `{0 3, 1 ${last}}`),
    ],
  ])('can be named in %s', (_, entries, text) => {
    const hint = 'add --map input.from=NAME,input.to=NAME,input.amount=NAME'
    expect(verdictOf(text(7), bank)).toContain(hint)
    expect(errorOf(() => verifyWorkloadFile(save(text(7))))).toContain(hint)
    expect([7, 8].map((last) => verdictOf(text(last), bank, mapped(entries)))).toEqual(['holds', 'violated'])
    expect(verifyWorkloadFile(save(text(7)), mapped(entries))).toMatchObject({ decision: { verdict: 'holds' }, warnings: [] })
    expect(verifyWorkloadFile(save(text(7)), mapped(`${entries},input.fee=cost`)).warnings.join()).toContain(
      'input.fee of --map has no effect',
    )
  })
})

describe('a list inside an object', () => {
  const write = { op: 'write', value: 1, start: 1, end: 2 }

  it('holds the rows, which keep their lines', () => {
    const text = `{"seed": 1, "log": [\n${JSON.stringify(write)},\n${JSON.stringify({ ...write, end: 0.5 })}]}`
    expect(verdictOf(text)).toContain('h:3:1: found the end')
  })

  it('must be named if there are several', () => {
    const text = JSON.stringify({ nodes: [{ id: 1 }], log: [write, write] })
    expect(verdictOf(text)).toContain('add --map rows=log')
    expect(verdictOf(text, undefined, mapped('rows=log'))).toBe('holds')
  })

  it('is a value if the object is a row', () => {
    expect(summarizeEvents(readText('{"value": [{"a": 1}], "op": "write", "start": 1, "end": 2}').history)[0]).toContain('[{"a":1}]')
  })
})

describe('the option that an error shows', () => {
  it.each([
    ['f=Input.kind', porcupine([{ kind: 'get', key: 'k' }, ''], [{ kind: 'put', key: 'k', value: 'a' }, null]), undefined],
    ['f.7=put', porcupine([{ Op: 7, Key: 'k', Value: 'a' }, null]), undefined],
    ['f.storeItem=put', csv('op,key,value', 'storeItem,k,1', 'get,k,1'), undefined],
    ['f.SET=write', csv('op,value', 'SET,1', 'read,1'), register],
    ['f.wriet=write', '{:process 0, :type :invoke, :f :wriet, :value 1}\n{:process 0, :type :ok, :f :wriet, :value 1}', register],
    ['type.Invocation=invoke', 'client,type,op,value,time\n1,invoke,write,1,1\n1,ok,write,1,2\n1,Invocation,write,2,3', undefined],
  ])('resolves it: %s', (entries, text, spec) => {
    const message = verdictOf(text, spec)
    expect([entries, entries.replace(/=\w+$/, '=NAME')]).toContain(/add --map ([^\s,)]+)/.exec(message)?.[1])
    expect(verdictOf(text, spec, mapped(entries))).toBe('holds')
  })

  it('may have commas and equals signs in a code', () => {
    const map = { start: 'a', 'status.busy, try again': 'fail', 'status.code = 14, desc = gone': 'info', 'f.a,b': 'get', end: 'b' }
    expect(parseFieldMap(formatFieldMap(map))).toEqual(map)
    expect(errorOf(() => parseFieldMap('status.a=ok,strat=b'))).toContain('"strat" is not a field')
  })
})

describe('one row per statement', () => {
  const table = (...lines: readonly string[]): string =>
    ['txn,client,op,key,value,error,start,end', ...lines.map((line, i) => `${line[0]},${line},${10 * i + 1},${10 * i + 5}`)].join('\n')
  const isolationOf = (text: string): string | undefined => verifyTransactionsFile(save(text)).result.levels[0]?.verdict
  const race = ['1,write,x,1,', '1,commit,,,', '2,select,x,1,', '3,select,x,1,', '2,update,x,2,', '3,update,x,3,', '2,commit,,,']

  it.each([
    ['violated', 'both updates commit', ['3,commit,,,']],
    ['holds', 'one is rolled back', ['3,rollback,,,']],
    ['holds', 'one commit fails', ['3,commit,,,conflict']],
    ['holds', 'one never commits', []],
    ['violated', 'a commit that timed out is read', ['3,commit,,,timeout', '4,read,x,3,', '4,commit,,,']],
    ['violated', 'a write that was rolled back is read', ['3,rollback,,,', '4,read,x,3,', '4,commit,,,']],
  ])('%s if %s', (verdict, _, rest) => {
    expect(isolationOf(table(...race, ...rest))).toBe(verdict)
  })

  it.each([
    ['holds', 'a deleted row is missing', ['3,select,x,,']],
    ['holds', 'a deleted row is inserted again', ['3,select,x,,', '3,insert,x,2,']],
    ['violated', 'a transaction reads a row that it deleted', ['2,select,x,1,']],
    ['violated', 'a transaction misses a row that it inserted', ['3,insert,y,1,', '3,select,y,,']],
    ['violated', 'a row is both updated and deleted from one version', ['3,select,x,1,', '3,update,x,2,']],
  ])('%s with inserts and deletes if %s', (verdict, _, rest) => {
    const text = table('1,INSERT,x,1,', '1,commit,,,', '2,select,x,1,', '2,DELETE,x,,', ...rest, '2,commit,,,', '3,commit,,,')
    expect(isolationOf(text)).toBe(verdict)
  })

  it('leaves out an update or delete that matched no row', () => {
    const counted = (...lines: readonly string[]): string => table(...lines).replace('error', 'result')
    const setup = ['1,insert,x,1,1', '1,delete,y,,1']
    expect(isolationOf(counted(...setup, '2,delete,x,,0', '2,select,x,,1'))).toBe('holds')
    expect(isolationOf(counted(...setup, '2,delete,x,,1', '2,select,x,,1'))).toBe('violated')
    expect(isolationOf(counted(...setup, '2,update,x,2,0', '3,select,x,,2'))).toBe('violated')
    expect(isolationOf(table('1,insert,x,1,', '1,delete,x,,not found', '1,select,x,1,'))).toBe('holds')
  })

  it.each([
    ['rows_affected', '1'],
    ['n', ''],
  ])('asks whether 0 in the column %s means that no row matched, if the verdict depends on it', (name, ofRead) => {
    const text = (count: string): string =>
      table('1,insert,x,1,1', `2,update,x,2,${count}`, `2,select,x,2,${ofRead}`).replace('error', name)
    const mappedVerdict = (count: string, entry: string): string | undefined =>
      verifyTransactionsFile(save(text(count)), { map: { [entry]: name } }).result.levels[0]?.verdict
    expect(errorOf(() => isolationOf(text('0')))).toContain(`add --map affected=${name} or --map ignore=${name}`)
    expect([isolationOf(text('1')), mappedVerdict('0', 'affected'), mappedVerdict('0', 'ignore')]).toEqual(['holds', 'violated', 'holds'])
    expect(errorOf(() => mappedVerdict('none', 'affected'))).toContain('expected a number of rows')
    expect(verdictOf(text('0'), undefined, mapped(`affected=${name},f.insert=put,f.update=put,f.select=get`))).toContain(
      'applies only to transactions',
    )
  })

  it('warns that it reads an update as a write if all updates return 0', () => {
    const listWarnings = (count: number): string => {
      const text = table(`1,update,x,2,${count}`, '1,commit,,,', '2,select,x,,2', '2,commit,,,').replace('error', 'result')
      return JSON.stringify(verifyTransactionsFile(save(text)))
    }
    expect(listWarnings(0)).toContain('Updates that returned 0 were read as writes')
    expect(listWarnings(1)).not.toContain('Updates that returned 0')
  })

  it('asks whether a table is a part of the key if the verdict depends on it', () => {
    const path = save(table('1,begin,,,', '1,write,x,1,users', '1,read,x,1,orders').replace('error', 'table'))
    expect(errorOf(() => verifyTransactionsFile(path))).toContain('whether the field table is a part of the key')
    expect(verifyTransactionsFile(path, { map: { ignore: 'table' } }).result.levels[0]?.verdict).toBe('holds')
  })

  it('warns if its IDs look like the labels of proofs', () => {
    expect(verifyTransactionsFile(save(table('1,write,x,1,', '1,read,x,1,').replaceAll('\n1,', '\nT2,'))).warnings.join()).toContain(
      'not the IDs in txn',
    )
  })

  it('names a column that only later statements fill', () => {
    const path = save(table('1,begin,,,', '1,write,x,1,a', '1,read,x,1,b').replace('error', 'hint'))
    expect(verifyTransactionsFile(path).warnings.join()).toContain('"hint"')
  })

  it('is recognized however late the first ID comes', () => {
    const row = (op: string, more = ''): string => `{"client": 1, "op": "${op}", "key": "x", "value": 1, "start": 1, "end": 2${more}}\n`
    const single = row('write', `, "note": "${'n'.repeat(1000)}"`).repeat(1100)
    expect(historyKind(save(single))).toBe('operations')
    expect(historyKind(save(single + row('read', ', "txn": 1').repeat(2).replace('1, "end": 2', '0, "end": 1')))).toBe('transactions')
  })

  it('shows the option for an unknown statement', () => {
    const path = save(table('1,write,x,1,', '1,selectForUpdate,x,1,'))
    expect(errorOf(() => verifyTransactionsFile(path))).toContain('add --map f.select-for-update=NAME')
    expect(verifyTransactionsFile(path, { map: { 'f.select-for-update': 'read' } }).result.levels[0]?.verdict).toBe('holds')
  })

  it('assumes commits if none is logged', () => {
    expect(isolationOf(table(...race.filter((line) => !line.includes('commit'))))).toBe('violated')
  })

  it('is not grouped in a check of single operations', () => {
    expect(verdictOf(table('1,write,x,1,', '1,read,x,1,'))).toBe('holds')
  })
})

describe('the first hint for a table', () => {
  it('proposes the column of values, and not that of tags', () => {
    const text = csv('method,key,if_match,etag,body,status', 'PUT,a,,t1,x,200', 'PUT,a,t1,t2,y,200', 'GET,a,,t2,y,200')
    expect(verdictOf(text)).toContain('add --map value=body')
    expect(verdictOf(text, undefined, mapped('value=body'))).toBe('holds')
  })

  it("settles Redis's commands on counters", () => {
    const text = csv('command,arg,reply', 'INCRBY,5,5', 'DECR,,4', 'INCR,,5', 'GET,,6')
    expect(verdictOf(text)).toBe('violated')
  })

  it.each([
    ['totals', ['incr,1', 'incr,2', 'incr,3', 'get,3'], 'holds'],
    ['totals with a stale read', ['incr,1', 'incr,2', 'incr,3', 'get,2'], 'violated'],
    ['totals with a lost update', ['incr,1', 'incr,2', 'incr,2', 'incr,3', 'get,3'], 'violated'],
    ['amounts', ['incr,1', 'incr,2', 'incr,3', 'get,6'], 'holds'],
    ['amounts with a lost update', ['incr,1', 'incr,2', 'incr,3', 'get,5'], 'violated'],
    ['equal amounts', ['incr,1', 'get,1', 'incr,1', 'incr,1', 'get,3'], 'holds'],
  ])('is not needed for a column of %s', (_, rows, verdict) => {
    expect(verdictOf(csv('op,value', ...rows))).toBe(verdict)
  })

  it.each(['increment', 'INCRBY'])('must say whether the values of %s are totals, if a counter that overwrites would pass', (f) => {
    const text = csv('op,value', `${f},1`, `${f},2`, `${f},3`, 'get,3')
    expect(verdictOf(text)).toContain('add --map value=value for amounts, or --map output=value for totals')
    expect(verdictOf(text, undefined, { map: { value: 'value' } })).toBe('violated')
    expect(verdictOf(text, undefined, { map: { output: 'value' } })).toBe('holds')
  })

  it('is not needed for conditional insertions and removals', () => {
    const rows = ['putIfAbsent,x,a,true', 'putIfAbsent,x,b,false', 'getAndDelete,x,a,true']
    expect(verdictOf(csv('op,key,value,ok', ...rows))).toBe('holds')
    expect(verdictOf(csv('op,key,value,ok', ...rows, 'getAndDelete,x,a,true'))).toBe('violated')
    expect(verdictOf(csv('op,key,input,output', 'putIfAbsent,x,a,true', 'putIfAbsent,x,b,true', 'get,x,,a'))).toBe('violated')
  })
})
