import { describe, expect, it } from 'vitest'
import { seeded } from '../../../core/random.ts'
import { etcd, type Value, verify } from '../../../properties/index.ts'
import { errorOf, readText } from '../../testing/read-text.ts'

type Exchange = readonly [input: Value, output: Value]

function put(Key: string, value: string, Revision: number): Exchange {
  const step = { Type: 'put-operation', Put: { Key, Value: { Value: value } } }
  return [
    { Type: 'txn', Txn: { OperationsOnSuccess: [step] } },
    { Txn: { Results: [{}] }, Revision },
  ]
}

function entry(Key: string, value: string, ModRevision: number): Value {
  return { Key, Value: { Value: value }, ModRevision }
}

function range(options: Readonly<Record<string, Value>>, KVs: readonly Value[], Revision: number): Exchange {
  return [
    { Type: 'range', Range: { Start: 'a', End: 'z', ...options } },
    { Range: { KVs, Count: KVs.length }, Revision },
  ]
}

/** Formats exchanges that happen one after another. */
function toLines(...exchanges: readonly Exchange[]): string {
  const lines = exchanges.map(([Input, Output], i) =>
    JSON.stringify({ ClientId: i % 2, Input, Output, Call: 10 * i + 1, Return: 10 * i + 5 }),
  )
  return lines.join('\n')
}

function check(...exchanges: readonly Exchange[]): string {
  const { history, reading } = readText(toLines(...exchanges))
  return verify(history, etcd, { reading }).verdict
}

const twoPuts = [put('k', '1', 2), put('k', '2', 3)]

describe('a keys-only range of etcd', () => {
  it('has its keys and revisions checked, but not its blank values', () => {
    expect(check(...twoPuts, range({ KeysOnly: true }, [entry('k', '', 3)], 3))).toBe('holds')
    expect(check(...twoPuts, range({ KeysOnly: true }, [entry('k', '', 2)], 3))).toBe('violated')
    expect(check(...twoPuts, range({ KeysOnly: false }, [entry('k', '', 3)], 3))).toBe('violated')
  })

  it('may be a step of a transaction', () => {
    const step = { Type: 'range-operation', Range: { Start: 'a', End: 'z', KeysOnly: true } }
    const output = { Txn: { Results: [{ KVs: [entry('k', '', 3)], Count: 1 }] }, Revision: 3 }
    expect(check(...twoPuts, [{ Type: 'txn', Txn: { OperationsOnSuccess: [step] } }, output])).toBe('holds')
  })
})

describe('a read of etcd at a revision', () => {
  it('is violated if its header has a stale revision, or if it reads a future one', () => {
    expect(check(...twoPuts, range({ Revision: 2 }, [entry('k', '1', 2)], 2))).toBe('violated')
    expect(check(...twoPuts, range({ Revision: 4 }, [entry('k', '3', 4)], 3), put('k', '3', 4))).toBe('violated')
  })

  it('is violated if it reads beyond the revision in its header, although that revision appears before it returns', () => {
    const checkOverlapping = (header: number): string => {
      const [Input, Output] = range({ Revision: 2 }, [entry('k', '1', 2)], header)
      const { history, reading } = readText(
        `${toLines(put('k', '1', 2))}\n${JSON.stringify({ ClientId: 1, Input, Output, Call: 0, Return: 9 })}`,
      )
      return verify(history, etcd, { reading }).verdict
    }
    expect([checkOverlapping(1), checkOverlapping(2)]).toEqual(['violated', 'holds'])
  })

  it('holds exactly if it returns the keys of that revision', { tags: 'slow' }, () => {
    const random = seeded(1)
    for (let run = 0; run < 60; run++) {
      const keys = new Map<string, Value>()
      const snapshots: Value[][] = [[], []]
      const exchanges: Exchange[] = []
      for (let revision = 2; revision < 8; revision++) {
        const key = random(2) === 0 ? 'j' : 'k'
        keys.set(key, entry(key, `v${revision}`, revision))
        snapshots.push([...keys.keys()].sort().map((one) => keys.get(one) as Value))
        const past = 1 + random(revision)
        exchanges.push(put(key, `v${revision}`, revision), range({ Revision: past }, snapshots[past] as Value[], revision))
      }
      const [requested, returned] = [1 + random(7), 1 + random(7)]
      const last = range({ Revision: requested }, snapshots[returned] as Value[], 7)
      expect(check(...exchanges, last)).toBe(requested === returned ? 'holds' : 'violated')
    }
  })
})

describe('a compaction of etcd', () => {
  const compact = (Revision: number, output: Value = { Revision: -1 }): Exchange => [{ Type: 'compact', Compact: { Revision } }, output]
  const [refusal, timeout] = [{ ClientError: 'mvcc: required revision has been compacted' }, { Error: 'timeout' }]
  const read = range({ Revision: 2 }, [entry('k', '1', 2)], 3)
  const refusedRead: Exchange = [read[0], refusal]

  it.each([
    ['a later read of its own revision', [compact(2), read], 'holds'],
    ['a later read of an earlier revision', [compact(3), read], 'violated'],
    ['the refusal of that read', [compact(3), refusedRead], 'holds'],
    ['the refusal of a read of its own revision', [compact(2), refusedRead], 'violated'],
    ['a timeout, which takes effect between two reads', [compact(3, timeout), read, refusedRead], 'holds'],
    ['a timeout, which is undone between two reads', [compact(3, timeout), refusedRead, read], 'violated'],
    ['a repetition that is refused', [compact(2), compact(2, refusal)], 'holds'],
    ['a repetition that succeeds', [compact(2), compact(2)], 'violated'],
  ])('is checked together with %s', (_, exchanges, verdict) => {
    expect(check(...twoPuts, ...exchanges)).toBe(verdict)
  })
})

describe('the watches of etcd', () => {
  it('are reported as not checked', () => {
    expect(readText(toLines(...twoPuts)).warnings).toEqual([expect.stringContaining('Watches were not checked')])
  })

  it.each([
    { Request: { Key: 'k', Revision: 2 }, Responses: [] },
    { ClientId: 0, Input: { Type: 'watch', Watch: { Key: 'k' } }, Output: { Events: [] }, Call: 30, Return: 31 },
  ])('are rejected among the operations: %j', (watch) => {
    expect(errorOf(() => readText(`${toLines(...twoPuts)}\n${JSON.stringify(watch)}`))).toContain('h:3:1: found')
  })
})
