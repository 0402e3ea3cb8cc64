/** Histories as tests and logs usually have them, each with a correct and a faulty system. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, describe, expect, it } from 'vitest'
import { assertConsistency } from '../api/assert.ts'
import { consistent, linearizable } from '../api/fast-check.ts'
import {
  casRegister,
  defineSpec,
  fencedLock,
  lease,
  mutex,
  queue,
  recorder,
  register,
  type Spec,
  verify,
  verifyFile,
  verifyTransactionsFile,
} from '../api/histories.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-ordinary-'))
afterAll(() => rmSync(folder, { recursive: true }))

function writeTable(...rows: string[]) {
  const path = join(folder, 'history.csv')
  writeFileSync(path, `${rows.join('\n')}\n`)
  return path
}

const verifyTable = (spec: unknown, ...rows: string[]) => verifyFile(writeTable(...rows), { spec: spec as Spec }).results[0]?.verdict

describe('a result that is not plain data', () => {
  async function recordCall(f: string, input: unknown, result: unknown) {
    const record = recorder()
    expect(await record.client().call(f, input, () => result)).toBe(result)
    return record.history
  }

  it.each([() => {}, new Map(), { id: 1, release() {} }])('is accepted without a warning if nothing compares it: %o', async (result) => {
    expect(verify(await recordCall('acquire', null, result), mutex, { accept: ['unread-updates'] })).toMatchObject({
      verdict: 'holds',
      warnings: [],
    })
    expect(verify(await recordCall('write', 1, result), register, { accept: ['unread-updates'] })).toMatchObject({
      verdict: 'holds',
      warnings: [],
    })
  })

  const echo = defineSpec({ name: 'echo', initial: 0, operations: { echo: (_, input: number) => ({ returns: { input } }) } })

  it.each([
    ['read', null, register],
    ['cas', [null, 1], casRegister],
    ['dequeue', null, queue],
    ['acquire', null, fencedLock],
    ['echo', 1, echo],
  ])('is rejected with the remedy if %s returns it', async (f, input, spec) => {
    const history = await recordCall(f, input, new Map())
    expect(() => verify(history, spec as unknown as Spec)).toThrow(new RegExp(`the result of ${f} is a Map.*option .result.`))
  })

  it('is compared without its undefined members', async () => {
    expect(verify(await recordCall('echo', 1, { input: 1, note: undefined }), echo).verdict).toBe('holds')
    expect(verify(await recordCall('echo', 1, { input: undefined }), echo).verdict).toBe('violated')
  })

  it('cannot hide a reported failure', async () => {
    const history = await recordCall('write', 1, { ok: false, retry() {} })
    expect(() => verify(history, register)).toThrow('reports a failure')
  })

  it.each([
    ['a record', { data: null, error: new Error('denied') }],
    ['a tuple', [new Error('denied'), null]],
    ['a fetch response', new Response(null, { status: 500 })],
    ['an instance', Object.assign(new EventTarget(), { statusCode: 500 })],
  ])('is rejected if its copy would lose the failure in %s', async (_, result) => {
    await expect(recordCall('write', 1, result)).rejects.toThrow('option `result`')
  })
})

describe('generated programs', () => {
  function checkLock(isAtomic: boolean) {
    const property = linearizable(mutex, {
      commands: { acquire: fc.constant(null), release: fc.constant(null) },
      keys: ['a', 'b'],
      system: (schedule) => {
        const held = new Set<string>()
        const store = schedule({ has: async (key: string) => held.has(key) })
        return {
          acquire: async (_, key: string) => !((await store.has(key)) || (isAtomic && held.has(key))) && Boolean(held.add(key)),
          release: (_, key: string) => void held.delete(key),
        }
      },
    })
    return fc.assert(property, { numRuns: 20 })
  }

  it('release only the locks that their client holds', { tags: 'slow' }, async () => {
    await expect(checkLock(true)).resolves.toBeUndefined()
    await expect(checkLock(false)).rejects.toThrow(/client 0: \w: acquire; client 1: \w: acquire/)
  })

  it('may leave items in an exactly-once queue', { tags: 'slow' }, async () => {
    const system = () => {
      const items: number[] = []
      return { enqueue: (item: number) => void items.push(item), dequeue: () => items.shift() }
    }
    const property = consistent('exactly-once', queue, { commands: { enqueue: fc.nat(), dequeue: fc.constant(null) }, system })
    await expect(fc.assert(property, { numRuns: 5 })).resolves.toBeUndefined()
  })
})

describe('a table', () => {
  it.each([
    ['violated', 'B,acquire,100,2,105', 'C,acquire,100,3,106'],
    ['holds', 'B,acquire,100,2,105', 'C,acquire,100,3,206'],
    ['violated', 'B,acquire,100,2,55\nA,release,,50,51', 'C,acquire,100,60,120'],
    ['holds', 'B,acquire,100,2,55\nA,release,,50,51', 'C,acquire,100,60,155'],
  ])('of leases is %s if the blocking acquires are %j and %j', (verdict, ...rows) => {
    expect(verifyTable(lease, 'client,op,value,start_ms,end_ms', 'A,acquire,100,0,1', ...rows)).toBe(verdict)
  })

  it.each([false, true])('of a fenced lock may have two holders only if they use their tokens (stream: %s)', (stream) => {
    const rows = ['client,op,input,output,start,end', 'A,acquire,,33,1,2', 'B,acquire,,34,3,4']
    const check = (...more: string[]) =>
      verifyFile(writeTable(...rows, ...more), { spec: fencedLock as unknown as Spec, stream }).results[0]?.verdict
    expect([check(), check('B,use,34,,5,6')]).toEqual(['violated', 'holds'])
  })

  it('may omit the key of an operation if the specification has a partition', () => {
    const keys = defineSpec<readonly string[]>({
      name: 'keys',
      initial: [],
      operations: { put: (state, _, { key }) => ({ state: [...state, String(key)] }), size: (state) => ({ returns: state.length }) },
    })
    const rows = ['thread,op,key,value,result,start,end', '1,put,a,5,,1,2']
    const whole = { ...keys, partition: () => null }
    expect(verifyTable(whole, ...rows, '2,size,,,1,3,4')).toBe('holds')
    expect(verifyTable(whole, ...rows, '2,size,,,0,3,4')).toBe('violated')
    expect(() => verifyTable(keys, ...rows, '2,size,,,1,3,4')).toThrow('partition: () => null')
  })

  it.each([
    ['violated', '2,2,read,x,'],
    ['holds', '5,2,read,x,1'],
  ])('of statements with one timestamp each is %s with the read %s', (verdict, read) => {
    const path = writeTable(
      'timestamp,txn,op,key,value',
      '1,1,read,x,',
      '3,1,write,x,1',
      '4,1,commit,,',
      read,
      '6,2,write,x,2',
      '7,2,commit,,',
    )
    expect(verifyTransactionsFile(path, { levels: ['serializable'] }).result.levels[0]?.verdict).toBe(verdict)
  })

  it('of operations with one timestamp each is rejected with the remedy', () => {
    expect(() => verifyTable(register, 'timestamp,client,op,value', '1,1,write,1', '2,2,read,1')).toThrow(
      '--map start=timestamp,end=timestamp',
    )
  })

  it.each([
    ['holds', 'ConditionalRequestConflict'],
    ['violated', 'PreconditionFailed'],
  ])('of S3 requests is %s if a put with the current tag gets %s', (verdict, status) => {
    const path = writeTable(
      'client,op,key,value,if_match,etag,status,start,end',
      '1,put,k,a,,e1,200,1,2',
      `2,put,k,b,e1,,${status},3,4`,
      '1,get,k,a,,e1,200,7,8',
    )
    expect(verifyFile(path).results[0]?.verdict).toBe(verdict)
  })
})

it('an assertion suggests recording the seeds if they would explain its violation', async () => {
  const record = recorder()
  await record.client().call('read', null, () => 100)
  expect(() => assertConsistency(record, 'read-your-writes', register)).toThrow('if keys had values before the recording began')
  expect(() => assertConsistency(record, 'read-your-writes', register, { initial: 5 })).toThrow(/^(?!.*if keys had values).*violated/s)
})
