import { runInNewContext } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { describeAccess } from './adapters/http/describe-request.ts'
import { describeCommand, parseCommand } from './adapters/mongodb/commands.ts'
import { describeCommands } from './adapters/redis/commands.ts'
import { describeStatement } from './adapters/sql/describe-statement.ts'
import { parseSql } from './adapters/sql/statement.ts'
import { findCause } from './cause.ts'
import { formatBriefSchedule } from './format-schedule.ts'
import {
  collectOperands,
  createRequest,
  describeError,
  describeInvocation,
  describeRowCount,
  describeStatus,
} from './scheduler/step-facts.ts'
import type { RaceLogEntry, StepResult } from './scheduler/types.ts'

/** Parses lines such as `ann: GET n → 1` into steps on a resource. */
function parseLog(resource: string, lines: readonly string[]): RaceLogEntry[] {
  const log: RaceLogEntry[] = []
  for (const line of lines) {
    const [, call = '', text = '', waits, request, result] = /^(.+?): (.*?)( \(waits\))?(?: to step (\d+))?(?: → (.*))?$/.exec(line) ?? []
    const footprint = text.startsWith('read ') ? { reads: [resource], writes: [] } : { reads: [], writes: [resource] }
    const replyTo = log[Number(request) - 1]
    const facts = { ...parseRequest(resource, text), ...(result && parseResult(result)), ...(replyTo && { replyTo }) }
    log.push({ call, text, footprint, isBlocked: waits !== undefined, ...facts })
  }
  return log
}

function parseRequest(resource: string, text: string): Pick<RaceLogEntry, 'event' | 'request'> {
  const [verb = '', ...args] = text.split(' ')
  const [first = ''] = args
  if (verb === 'gets') return {}
  if (verb === 'stops' || verb === 'loses') return { event: { kind: verb === 'stops' ? 'wake' : 'lostReply' } }
  if (verb === 'key') return { event: { kind: 'earlyExpiry', key: first } }
  if (resource === 'file/') return { request: createRequest('file', args.slice(-1), verb === 'read') }
  if (resource === 'mongodb/') return { request: describeCommand(parseCommand({ [/\.(\w+)/.exec(text)?.[1] ?? 'update']: 'users' })) }
  if (/^(postgres|mysql|sqlite)/.test(resource)) return { request: describeStatement(parseSql(text, 'postgres'), () => text) }
  if (first.startsWith('/')) return { request: describeAccess(verb, first) }
  if (text.endsWith(')'))
    return { request: describeInvocation(text.replace(/\(.*/, ''), runInNewContext(text.replace(/.*?\((.*)\)/, '[$1]')), text) }
  return { request: describeCommands([{ name: verb.toLowerCase(), args, keys: [first] }]) }
}

function parseResult(result: string): StepResult {
  if (result.startsWith('error: ')) return describeError(result.slice('error: '.length))
  if (/^\d+ rows?$/.test(result)) return describeRowCount(Number.parseInt(result, 10))
  if (/^20\d$/.test(result)) return describeStatus(Number(result))
  const returned = collectOperands(result.startsWith('[') ? runInNewContext(result) : result)
  return { result, returned, isEmpty: /^(null|\[\]|0|no match)$/.test(result) }
}

/** @param serial the steps of `ann` if it runs first, and if it runs after `bob` */
function explain(resource: string, lines: readonly string[], ...serial: string[][]): string | undefined {
  const orders = serial.map((steps, i) => ({ order: i === 0 ? ['ann', 'bob'] : ['bob', 'ann'], log: parseLog(resource, steps) }))
  return findCause(parseLog(resource, lines), orders, [])?.sentence
}

describe('findCause', () => {
  it('blames the read-back of an atomic update, and not an earlier read, if only results differ', () => {
    const read = (call: string, n: number): string => `${call}: select n from t where id = 1 → [ { n: ${n} } ]`
    const add = (call: string): string => `${call}: update t set n = n + 1 where id = 1 → 1 row`
    const run = (call: string, n: number): string[] => [read(call, n), add(call), read(call, n + 1)]
    const serial = [
      { order: ['ann', 'bob'], log: parseLog('postgres/', [...run('ann', 0), ...run('bob', 1)]) },
      { order: ['bob', 'ann'], log: parseLog('postgres/', [...run('bob', 0), ...run('ann', 1)]) },
    ]
    const log = parseLog('postgres/', [read('ann', 0), add('ann'), ...run('bob', 1), read('ann', 2)])
    expect(findCause(log, serial, [], ['ann'], new Map())).toMatchObject({
      sentence: 'ann changed t at step 2 and read it back at step 6, after bob changed it at step 4',
      remedy: expect.stringContaining('RETURNING'),
    })
    expect(findCause(log, serial, [], ['ann'])?.sentence).toBe('ann read t at step 1, and bob changed it at step 4')
  })

  it('ignores sessions, generated values, audit rows and other rows of the table', () => {
    const listReads = (id: number, user: string): string[] => [
      `ann: select used_by from coupons where code = 'FREE' → [ { used_by: ${user} } ]`,
      `ann: select id from sessions where token = 't' → [ { id: ${id} } ]`,
    ]
    const listWrites = (call: string): string[] => [
      `${call}: update sessions set seen = now() where token = 't' → 1 row`,
      `${call}: insert into audit values ('${call}') → 1 row`,
      `${call}: update coupons set used_by = '${call}' where code = '${call}' → 1 row`,
      `${call}: update coupons set used_by = '${call}' where code = 'FREE' → 1 row`,
    ]
    const lines = [...listReads(3, 'null'), ...listWrites('bob'), ...listWrites('ann')]
    expect(explain('postgres/', lines, listReads(1, 'null'), listReads(2, "'bob'"))).toBe(
      'ann read coupons at step 1, and bob changed it at step 6',
    )
  })

  it("does not blame a write to another row if the write to the read's row comes too late", () => {
    const read = (call: string, n: number): string => `${call}: select n from t where id = 1 → [ { n: ${n} } ]`
    const lines = [
      read('ann', 9),
      read('bob', 9),
      'bob: update t set n = n + 1 where id = 2',
      'ann: update t set n = 5 where id = 1',
      'bob: update t set n = 8 where id = 1',
    ]
    const serial = [
      [read('ann', 9), read('bob', 5)],
      [read('bob', 9), read('ann', 8)],
    ]
    expect(explain('postgres/', lines, ...serial)).toBe('bob read t at step 2, and ann changed it at step 4')
  })

  it('follows a transaction on its own connection, and takes a write that finds no row for a read', () => {
    const log = parseLog('postgres/', [
      'ann: begin',
      "ann: insert into users values ('ann') → 1 row",
      'ann: insert into jobs default values → 1 row',
      'worker: select * from jobs → [ { id: 1 } ]',
      "worker: update users set welcomed = true where name = 'ann' → 0 rows",
      'ann: commit',
    ])
    const transaction = {}
    for (const [i, entry] of log.entries()) entry.connection = [0, 1, 5].includes(i) ? transaction : {}
    expect(findCause(log, [], [])?.sentence).toBe(
      'worker read users at step 5, after ann changed it at step 2 but before that took effect at step 6',
    )
  })

  it('recognizes a row by the ID that a read has returned', () => {
    const [read, write] = [
      "select id from jobs where state = 'new' → [ { id: 7 } ]",
      "update jobs set state = 'taken' where id = 7 → 1 row",
    ]
    expect(explain('postgres/', [`ann: ${read}`, `bob: ${read}`, `bob: ${write}`, `ann: ${write}`])).toBe(
      'ann read jobs at step 1, and bob changed it at step 3',
    )
  })

  it('names a read of half-finished work', () => {
    const sum = (total: number): string => `ann: select sum(n) from accounts → [ { sum: ${total} } ]`
    const lines = ['bob: update accounts set n = 0 where id = 1', sum(0), 'bob: update accounts set n = 5 where id = 2']
    expect(explain('sqlite/', lines, [sum(5)], [sum(5)])).toBe(
      'ann read accounts at step 2, after bob changed it at step 1 but before bob had finished',
    )
  })

  it("names the read that sees another call's row instead of its own", () => {
    const read = (call: string, id: number): string => `${call}: select max(id) from orders → [ { max: ${id} } ]`
    const lines = ['ann: insert into orders default values', 'bob: insert into orders default values', read('bob', 2), read('ann', 2)]
    expect(explain('sqlite/', lines, [read('ann', 1)], [read('ann', 2)])).toBe('ann read orders at step 4, after bob changed it at step 2')
  })

  it("does not take another call's equal read for a write", () => {
    const lines = ['ann: stock() → 0', 'bob: stock() → 0', 'bob: stock(1)', 'ann: stock(1)']
    expect(explain('', lines, ['ann: stock() → 0'], ['ann: stock() → 1'])).toContain('bob called stock(1) at step 3')
  })

  it.each<[string, string, string[], string]>([
    [
      'a read before a commit',
      'mysql/',
      [
        'bob: begin',
        'bob: select n from t',
        'bob: update t set n = 1',
        'ann: begin',
        'ann: select n from t',
        'ann: update t set n = 2 (waits)',
        'bob: commit',
        'ann: stops waiting',
        'ann: commit',
      ],
      'ann read t at step 5, after bob changed it at step 3 but before that took effect at step 7',
    ],
    [
      'interleaved writes',
      'redis/',
      ['ann: SET x a', 'bob: SET x b', 'bob: SET y b', 'ann: SET y a'],
      'ann changed x at step 1, and bob changed it at step 2, before ann had finished',
    ],
    [
      'a collection',
      'mongodb/',
      ['ann: users.find() → []', 'bob: users.insert() → 1', 'ann: users.insert() → 1'],
      'ann read users at step 1, and bob changed it at step 2',
    ],
    [
      'the insert of an upsert',
      'mongodb/',
      [
        'ann: users.find() → []',
        'bob: users.update() → no match',
        'bob: inserts into users, since its upsert found no match → 1 matched, 0 modified',
        'ann: users.insert() → 1',
      ],
      'ann read users at step 1, and bob changed it at step 3',
    ],
    [
      'a replaced file',
      'file/',
      ['ann: read a.json', 'bob: rename tmp to a.json', 'ann: write a.json'],
      'ann read a.json at step 1, and bob changed it at step 2',
    ],
    [
      'an HTTP resource',
      '',
      ['ann: GET /cart → 200', 'bob: PUT /cart → 204', 'ann: PUT /cart → 204'],
      'ann read /cart at step 1, and bob changed it at step 2',
    ],
    [
      'a worker that reads too early',
      '',
      ['ann: LPUSH jobs 1 → 1', 'background: GET order:1 → null', 'ann: SET order:1 a'],
      'background read order:1 at step 2, and ann changed it at step 3',
    ],
    [
      'a late reply',
      '',
      ['ann: search(1)', 'bob: search(2)', 'ann: gets the reply to step 1'],
      'ann called search(1) at step 1, and bob ran before the reply arrived at step 3',
    ],
    [
      'a lost reply',
      '',
      ['ann: POST /charges → 201', 'ann: loses the reply to step 1'],
      'ann sent POST /charges at step 1, and lost the reply at step 2',
    ],
    [
      'an early expiry',
      '',
      ['ann: SET lock a NX → OK', 'bob: key lock expires early (5 s)', 'ann: DEL lock → 0'],
      'ann changed lock at step 1, and it expired early at step 2',
    ],
    [
      'a deadlock',
      'postgres/',
      ['ann: delete from a (waits)', 'bob: delete from b (waits)', 'bob: stops waiting', 'ann: stops waiting → error: deadlock detected'],
      'ann waited for a lock at step 1, and bob waited for a lock at step 2',
    ],
  ])('names %s', (_, resource, lines, sentence) => {
    expect(explain(resource, lines)).toBe(sentence)
  })

  it.each<[string, string[]]>([
    ['changes another row', ['bob: update t set n = 1 where id = 2 → 1 row']],
    ['changes another row to a text that looks like a filter', ["bob: update t set a = 'where', n = 1 where id = 2 → 1 row"]],
    ['changes no row', ['bob: update t set n = 1 where id = 1 → 0 rows']],
    ['only locks the row', ['bob: select n from t where id = 1 for update']],
    ['rolls back', ['bob: begin', 'bob: update t set n = 1 where id = 1 → 1 row', 'bob: rollback']],
  ])('names nothing if the other call %s', (_, lines) => {
    expect(explain('postgres/', ['ann: select n from t where id = 1', ...lines, 'ann: insert into audit values (1)'])).toBeUndefined()
  })

  describe('in a long schedule', () => {
    const pad = (call: string): string[] =>
      Array.from({ length: 12 }, (_, i) => `${call}: insert into audit values ('${call}', ${i}) → 1 row`)

    /** Returns the cause and the brief schedule of a run in which `bob` runs between a read and a write of `ann`. */
    function report(listSteps: (call: string, isLate: boolean) => string[], differing: string[], failure = '') {
      const run = (call: string, isLate = false): string[] => [...pad(call), ...listSteps(call, isLate)]
      const [read = '', write = ''] = listSteps('ann', false)
      const log = parseLog('postgres/', [
        ...pad('ann'),
        read,
        ...run('bob'),
        ...pad('bob'),
        write.replace(/→ .*/, (result) => failure || result),
      ])
      const serial = [
        ['ann', 'bob'],
        ['bob', 'ann'],
      ].map((order) => ({
        order,
        log: parseLog(
          'postgres/',
          order.flatMap((call, i) => run(call, i > 0)),
        ),
      }))
      const { sentence = '', steps = [], related = [] } = findCause(log, serial, differing) ?? {}
      return [sentence, ...formatBriefSchedule(log, [...steps, ...related], differing)].join('\n')
    }

    it('keeps both writes that collide, although the cause is a read of another table', () => {
      const listSteps = (call: string, isLate: boolean): string[] => [
        `${call}: select count(*) from links → ${Number(isLate)}`,
        ...(isLate ? [] : [`${call}: insert into tags values ('x') → 1 row`]),
        `${call}: insert into links values ('${call}') → 1 row`,
      ]
      expect(report(listSteps, ['audit', 'links'], '→ error: duplicate key')).toMatch(
        /^ann read links.*bob +insert into tags.*ann +insert into tags.*duplicate key/s,
      )
    })

    it('names two writes that collide without any read', () => {
      const listSteps = (call: string): string[] => [`${call}: select 1 → 1`, `${call}: insert into tags values ('x') → 1 row`]
      expect(report(listSteps, [], '→ error: duplicate key')).toMatch(
        /^bob changed tags at step 27, and the write of ann at step 40 then failed/,
      )
    })

    it.each([
      ['a view', 'select * from open_seats', (isLate: boolean) => (isLate ? 'select 1' : 'insert into seats values (1)'), ['seats']],
      ['stored functions', 'select balance()', (isLate: boolean) => `select set_balance(${isLate ? 2 : 1})`, ['observed']],
    ])('names a stale read through %s', (_, read, formatWrite, differing) => {
      const listSteps = (call: string, isLate: boolean) => [
        `${call}: ${read} → ${Number(isLate)}`,
        `${call}: ${formatWrite(isLate)} → 1 row`,
      ]
      expect(report(listSteps, differing)).toMatch(
        /^the result of ann at step 13 lacks the change that bob made at step 27\n.* 13 +ann.* 27 +bob/s,
      )
    })

    it('names the interruption if no step shows the data', () => {
      expect(report((call) => [`${call}: select 1 → 1`, `${call}: select 2 → 2`], ['observed'])).toMatch(
        /^bob ran between steps 13 and 40 of ann/,
      )
    })
  })

  it('returns steps that stay in a shortened schedule, however many others fail', () => {
    const errors = Array.from({ length: 30 }, (_, i) => `ann: INCR other:${i} → error: wrong type`)
    const log = parseLog('redis/', [...errors, 'ann: GET n', 'bob: SET n 1', 'ann: SET n 2'])
    expect(formatBriefSchedule(log, findCause(log, [], [])?.steps ?? [], []).join()).toMatch(
      /31 +ann +GET n.*32 +bob +SET n 1.*other steps/,
    )
  })

  it.each([
    ['RPUSH inbox a', 'ann changed inbox at step 2, and bob changed it at step 4, before ann had finished'],
    ['RPUSH inbox second', 'ann read post at step 1, and bob changed it at step 3'],
  ])('blames a read of other data only if its call would otherwise go on differently, with %s', (next, sentence) => {
    const listSteps = (count: number, write: string) => [`ann: GET post → ${count}`, `ann: ${write}`, 'ann: RPUSH thread a']
    const first = listSteps(0, 'RPUSH inbox a')
    const log = parseLog('redis/', first.toSpliced(2, 0, 'bob: INCR post', 'bob: RPUSH inbox b', 'bob: RPUSH thread b'))
    const serial = [
      { order: ['ann', 'bob'], log: parseLog('redis/', first) },
      { order: ['bob', 'ann'], log: parseLog('redis/', listSteps(1, next)) },
    ]
    expect(findCause(log, serial, ['inbox', 'thread'])?.sentence).toBe(sentence)
  })

  it('names a stale read whose result is the same in all serial orders, because only the last call writes', () => {
    const deliver = (call: string) => `${call}: update parcels set done = true where courier = '${call}' → 1 row`
    const read = (call: string, open: number) => [
      `${call}: select count(*) from parcels where not done → [ { count: ${open} } ]`,
      `${call}: select paid from orders where id = 1 → [ { paid: false } ]`,
    ]
    const pay = (call: string) => `${call}: update orders set paid = true where id = 1 → 1 row`
    const runInOrder = (first: string, last: string) => [deliver(first), ...read(first, 1), deliver(last), ...read(last, 0), pay(last)]
    const lines = [deliver('ann'), deliver('bob'), ...read('bob', 0), ...read('ann', 0), pay('ann'), pay('bob')]
    expect(explain('postgres/', lines, runInOrder('ann', 'bob'), runInOrder('bob', 'ann'))).toBe(
      'bob read orders at step 4, and ann changed it at step 7',
    )
  })
})
