import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { type Spec, swapKeyValue, taggedKeyValue, type Value, versionedKeyValue, zookeeper } from '../../properties/index.ts'
import { verifyFile } from './verify-file.ts'
import { verifyWorkloadFile } from './verify-workload.ts'

const folder = mkdtempSync(join(tmpdir(), 'common-specs-'))
afterAll(() => rmSync(folder, { recursive: true }))

type Call = readonly [f: string, input: Value, output: Value]

function save(lines: readonly object[]): string {
  const path = join(folder, 'history.json')
  writeFileSync(path, lines.map((line) => JSON.stringify(line)).join('\n'))
  return path
}

function saveEvents(...calls: readonly Call[]): string {
  return save(
    calls.flatMap(([f, input, output]) => [
      { process: 0, type: 'invoke', f, value: input },
      { process: 0, type: 'ok', f, value: output },
    ]),
  )
}

function savePorcupine(...calls: readonly (readonly [input: Value, output: Value])[]): string {
  return save(calls.map(([Input, Output], i) => ({ ClientId: i, Input, Call: 10 * i, Output, Return: 10 * i + 5 })))
}

function check<S extends Value>(path: string, spec?: Spec<S>): string {
  const { model, results } = verifyFile(path, spec ? { spec: spec as unknown as Spec } : {})
  return `${model} ${results[0]?.verdict}`
}

describe('a versioned store in the format of MIT 6.5840', () => {
  const put = (Value: string, Version: number, Err: string) =>
    [
      { Op: 1, Key: 'k', Value, Version },
      { Value: '', Version: 0, Err },
    ] as const
  const get = (Value: string, Version: number, Err = 'OK') =>
    [
      { Op: 0, Key: 'k', Value: '', Version: 0 },
      { Value, Version, Err },
    ] as const

  it.each([
    [
      'holds',
      'refusals are correct',
      [get('', 0, 'ErrNoKey'), put('a', 3, 'ErrNoKey'), put('a', 0, 'OK'), put('b', 0, 'ErrVersion'), get('a', 1)],
    ],
    ['holds', 'ErrMaybe took effect', [put('a', 0, 'ErrMaybe'), get('a', 1), put('b', 0, 'ErrMaybe'), get('a', 1)]],
    ['holds', 'a timeout takes effect late', [put('a', 0, 'timeout'), get('', 0, 'ErrNoKey'), get('a', 1)]],
    ['violated', 'two puts of one version succeed', [put('a', 0, 'OK'), put('b', 0, 'OK')]],
    ['violated', 'the current version is refused', [put('a', 0, 'OK'), put('b', 1, 'ErrVersion')]],
    ['violated', 'a written key is missing', [put('a', 0, 'OK'), get('', 0, 'ErrNoKey')]],
    ['violated', 'a version skips', [put('a', 0, 'OK'), put('b', 0, 'ErrVersion'), get('a', 2)]],
    ['violated', 'a refused value is read', [put('a', 0, 'OK'), put('b', 0, 'ErrVersion'), get('b', 1)]],
  ])('%s if %s', (verdict, _, calls) => {
    expect(check(savePorcupine(...calls))).toBe(`versioned-key-value ${verdict}`)
  })
})

describe('inferring a versioned store from events', () => {
  it('chooses it if reads return incremented versions, and says so', () => {
    const path = saveEvents(['put', ['a', 0], true], ['get', null, ['a', 1]])
    expect(check(path)).toBe('versioned-key-value holds')
    expect(verifyFile(path).warnings.join()).toContain('the version that it expects')
  })

  it('keeps a plain map if reads return the written pairs', () => {
    expect(check(saveEvents(['put', ['a', 0], true], ['put', ['a', 1], true], ['get', null, ['a', 1]]))).toBe('key-value holds')
  })

  it('names the models if versions jump', () => {
    const path = saveEvents(['put', ['a', 0], true], ['get', null, ['a', 17]], ['put', ['b', 0], false])
    expect(() => check(path)).toThrow('--model tagged-key-value')
    expect(check(path, taggedKeyValue)).toBe('tagged-key-value holds')
  })

  it('checks ETags as opaque tags', () => {
    const start: Call[] = [
      ['put', { value: 'a', ifMatch: null }, { etag: 'x' }],
      ['put', { value: 'b', ifMatch: 'x' }, true],
    ]
    const stale = { value: 'c', ifMatch: 'x' }
    expect(check(saveEvents(...start, ['put', stale, { status: 412 }], ['get', null, { value: 'b', etag: 'y' }]))).toBe(
      'tagged-key-value holds',
    )
    expect(check(saveEvents(...start, ['put', stale, true]))).toBe('tagged-key-value violated')
    expect(check(saveEvents(...start, ['put', ['c', 'y'], false], ['get', null, ['b', 'y']]))).toBe('tagged-key-value violated')
  })

  it('reads HTTP statuses and If-None-Match', () => {
    const create = { value: 'a', ifNoneMatch: '*' }
    const start: Call[] = [
      ['get', null, { status: 404 }],
      ['put', create, 201],
      ['get', null, { status: 200, body: 'a', etag: 'x' }],
    ]
    expect(check(saveEvents(...start, ['put', create, 412], ['put', { value: 'b', ifMatch: '*' }, 204]))).toBe('tagged-key-value holds')
    expect(check(saveEvents(...start, ['put', create, 201]))).toBe('tagged-key-value violated')
  })

  it('checks znodes from version 0', () => {
    const start: Call[] = [
      ['put', ['a', 0], 'NoNode'],
      ['create', 'a', true],
      ['create', 'b', 'NodeExists'],
      ['put', ['c', -1], 1],
    ]
    expect(check(saveEvents(...start, ['delete', 0, 'BadVersion'], ['get', null, ['c', 1]]), zookeeper)).toBe('zookeeper holds')
    expect(check(saveEvents(...start, ['delete', 0, true]), zookeeper)).toBe('zookeeper violated')
  })
})

describe('a table with a version column', () => {
  function saveTable(header: string, ...rows: readonly string[]): string {
    const path = join(folder, 'history.csv')
    writeFileSync(path, [`client,key,start,end,${header}`, ...rows.map((row, i) => `${i},k,${10 * i},${10 * i + 5},${row}`)].join('\n'))
    return path
  }

  it('checks refusals, missing keys and ErrMaybe', () => {
    const start = ['get,,0,ErrNoKey', 'put,a,0,OK', 'put,b,0,ErrVersion', 'get,a,1,OK', 'put,c,1,ErrMaybe']
    expect(check(saveTable('op,value,version,status', ...start, 'put,d,2,OK'))).toBe('versioned-key-value holds')
    expect(check(saveTable('op,value,version,status', ...start, 'put,d,1,OK'))).toBe('versioned-key-value violated')
  })

  it('checks the new version beside the expected one', () => {
    const header = 'op,value,expected_version,version,ok'
    expect(check(saveTable(header, 'put,a,0,1,true', 'put,b,0,,false', 'get,a,,1,true'))).toBe('versioned-key-value holds')
    expect(check(saveTable(header, 'put,a,0,2,true'))).toBe('versioned-key-value violated')
  })

  it('has a gap that names the option if nothing shows that puts are conditional', () => {
    const path = saveTable('op,value,version', 'put,a,0', 'put,b,0')
    expect(verifyFile(path)).toMatchObject({
      results: [{ verdict: 'unknown' }],
      gaps: expect.arrayContaining([
        expect.objectContaining({ name: 'unclear-meaning:version', remedy: expect.stringContaining('--model versioned-key-value') }),
      ]),
    })
    expect(check(path, versionedKeyValue)).toBe('versioned-key-value violated')
  })
})

describe('a put that returns the previous value', () => {
  it('is checked by swap-key-value, which the error for a plain map names', () => {
    expect(check(saveEvents(['put', 1, null], ['put', 2, 1], ['delete', null, 2]), swapKeyValue)).toBe('swap-key-value holds')
    const path = saveEvents(['put', 1, null], ['put', 2, 1], ['put', 3, 9])
    expect(check(path, swapKeyValue)).toBe('swap-key-value violated')
    expect(() => check(path)).toThrow('--model swap-key-value')
  })
})

describe('the broadcast workload', () => {
  const start: Call[] = [
    ['topology', { n1: ['n2'] }, null],
    ['broadcast', 1, 1],
    ['broadcast', 2, 2],
    ['read', null, [1]],
  ]

  it.each([
    ['holds', 'arrives late', { messages: [2, 1] }],
    ['violated', 'is lost', [1]],
    ['violated', 'was never broadcast', [1, 2, 3]],
  ])('%s if a message %s', (verdict, _, last) => {
    expect(verifyWorkloadFile(saveEvents(...start, ['read', null, last]))).toMatchObject({ model: 'broadcast', decision: { verdict } })
  })
})
