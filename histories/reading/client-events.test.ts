import { describe, expect, it } from 'vitest'
import { errorOf, readText, summarizeEvents } from '../testing/read-text.ts'

describe('invalid events', () => {
  it.each([
    [
      'two returns for one call',
      '{:process 0 :type :invoke :f :write :value 1}\n{:process 0 :type :ok :f :write :value 1}\n{:process 0 :type :ok :f :write :value 1}',
      'history-events h:3:1: process 0 completes write with ok, but its write (line 1) has already completed (line 2); remove one of the two completions',
    ],
    [
      'a return after a crash',
      '{:process 0 :type :invoke :f :write}\n{:process 0 :type :info :f :write}\n{:process 0 :type :ok :f :write}',
      'history-events h:3:1: process 0 completes write with ok, but its write (line 1) has already completed (line 2); remove one of the two completions',
    ],
    [
      'a return without a call',
      '{:process 1 :type :invoke :f :read}\n{:process 0 :type :ok :f :read :value 1}',
      'history-events h:2:1: process 0 completes read with ok, but there is no matching invocation; add one before it, or remove this event',
    ],
    [
      'a crash without a call',
      '[{:process 0 :type :info :f :read :value 1}]',
      'history-events h:1:2: process 0 completes read with info, but there is no matching invocation; add one before it, or remove this event',
    ],
    [
      'a call while another is open',
      '{:process 3 :type :invoke :f :write :value 1}\n  {:process 3 :type :invoke :f :read}',
      'history-events h:2:3: process 3 invokes read, but its write (line 1) is still open; put its completion before this event, or give this operation another process',
    ],
    [
      'a call after a crash',
      ';\n;\n{:process 3 :type :invoke :f :write :value 1}\n{:process 3 :type :info :f :write}\n{:process 3 :type :invoke :f :read}',
      'history-events h:5:1: process 3 invokes read, but its write (line 3) ended in info; give the operation a new process, or add --renumber',
    ],
    [
      'a time that runs backwards within a process',
      '{:process 0 :type :invoke :f :read :time 100}\n{:process 1 :type :invoke :f :read :time 150}\n{:process 0 :type :ok :f :read :time 90}',
      'history-events h:3:1: the time of process 0 decreases by 10 ns; sort its events by time',
    ],
    [
      'a return of another operation',
      '{"process":0,"type":"invoke","f":"read"}\n{"process":0,"type":"ok","f":"write"}',
      'history-events h:2:1: process 0 completes write with ok, but its open operation is read (line 1); a completion must have the same f as its invocation',
    ],
    [
      'a return with another key',
      '{:process 0 :type :invoke :f :get :key "a"}\n{:process 0 :type :ok :f :get :key "b"}',
      'history-events h:2:1: the get of process 0 returns with key b, expected a as in its invocation (line 1)',
    ],
    [
      'an unknown type',
      '{:process 0 :type :invok :f :read}',
      'history-syntax h:1:1: found the type invok, expected invoke, ok, fail or info',
    ],
    ['no type', '{:process 0 :f :read}', 'history-syntax h:1:1: found an event without a type, expected invoke, ok, fail or info'],
    [
      'a call without f',
      '{:process 0 :type :invoke :value 1}',
      'history-syntax h:1:1: found an invocation without f, expected the name of an operation such as read',
    ],
    [
      'a list without f that is no transaction',
      '{:process 0 :type :invoke :value [[:append 1 2] 3]}',
      'history-syntax h:1:1: found an invocation without f, expected the name of an operation such as read',
    ],
    [
      'a transaction whose f is nil',
      '{:process 0 :type :invoke :f nil :value [[:append 1 2]]}',
      'history-syntax h:1:1: found the f null, expected the name of an operation such as read',
    ],
    [
      'overlapping calls without processes',
      '{:type :invoke :f :read}\n{:type :invoke :f :write :value 1}',
      'history-syntax h:2:1: found an event without a process, invoked while the read of line 1 is open; add a process to every event',
    ],
    [
      'a process that is missing',
      '{:process 1 :type :invoke :f :read}\n{:type :ok :f :read}',
      'history-syntax h:2:1: found an event without a process, but earlier events have one; add a process to every event',
    ],
    [
      'a process that the others do not have',
      '{:type :invoke :f :read}\n{:process 1 :type :ok :f :read}',
      'history-syntax h:2:1: found an event with a process, but earlier events have none; add a process to every event',
    ],
    [
      'a process that is a list',
      '{:process [1] :type :invoke :f :read}',
      'history-syntax h:1:1: found the process [1], expected an integer or a name',
    ],
    [
      'a time that is a string',
      '{"process":0,"type":"invoke","f":"read","time":"now"}',
      'history-syntax h:1:1: found the time now, expected nanoseconds as a number, or a date such as 2026-12-01T10:00:00.123456Z; correct it',
    ],
    [
      'a field given twice',
      '{:process 0 :type :invoke :f :read :type :ok}',
      'history-syntax h:1:36: found :type twice in one event; remove one',
    ],
    [
      'an event that does not end',
      '{:process 0 :type :invoke :f :read\n{:process 0 :type :ok :f :read}',
      'history-syntax h:2:1: found {, expected a keyword such as :type, or }; close the event before the next one',
    ],
    [
      'a truncated last event',
      '{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f',
      'history-syntax h:2:25: the file ends, expected a value; it may be truncated',
    ],
    [
      'a truncated vector',
      '[{:process 0 :type :invoke :f :read}\n',
      'history-syntax h:2:1: the file ends, expected an event or ]; it may be truncated',
    ],
    [
      'more behind a vector',
      '[{:process 0 :type :invoke :f :read}]\n{:process 0 :type :ok :f :read}',
      'history-syntax h:2:1: found {, expected nothing after the end of the history; put the events into one vector, or one on each line',
    ],
    [
      'something else between events',
      '{:process 0 :type :invoke :f :read}\n17',
      'history-syntax h:2:1: found 17, expected an event such as {:process 0, :type :invoke, :f :read}',
    ],
    ['a short tuple', '[[0 :invoke]]', 'history-syntax h:1:2: found 2 items, expected an event [process type f value]'],
    [
      'a JSON event that does not end',
      '{"process":0,"type":"invoke","f":"read"\n{"process":0,"type":"ok","f":"read"}\n',
      'history-syntax h:2:1: found {, expected } or ,',
    ],
    [
      'a JSON array without a comma',
      '[{"type":"invoke","f":"read"}\n{"type":"ok"}]',
      'history-syntax h:2:1: found {, expected ] or , and another event',
    ],
    [
      'more behind a JSON array',
      '[{"type":"invoke","f":"read"}] 7',
      'history-syntax h:1:32: found 7, expected nothing after the end of the array',
    ],
    [
      'a JSON element that is no event',
      '[{"type":"invoke","f":"read"},\n 7]',
      'history-syntax h:2:2: found 7, expected an event such as {"process": 0, "type": "invoke", "f": "read"}',
    ],
    [
      'a log value that is not EDN',
      'INFO  jepsen.util - 0\t:invoke\t:cas\t[1 2\n',
      'history-syntax h:1:36: the file ends inside the collection that starts here, expected ]; it may be truncated',
    ],
    [
      'an unknown type in a log',
      'INFO  jepsen.util - 0\t:invoke\t:read\tnil\nINFO  jepsen.util - 0\t:okay\t:read\t1\n',
      'history-syntax h:2:1: found the type okay, expected invoke, ok, fail or info',
    ],
    [
      'a version that is not ours',
      '{"counterpoint": "history", "version": 2, "events": []}',
      'history-syntax h:1:40: version: found 2, expected 1; read it with the Counterpoint version that wrote it',
    ],
    [
      'a field that is not ours',
      '{"counterpoint": "history",\n "versions": 1, "events": []}',
      'history-syntax h:2:2: found the field versions, expected only those of {"counterpoint": "history", "version": 1, "events": [...]}, each once',
    ],
    ['a document without events', '{"counterpoint": "history", "version": 1}', 'history-syntax h:1:41: found }, expected , and "events"'],
    [
      'events that are not an array',
      '{"counterpoint": "history", "version": 1, "events": {}}',
      'history-syntax h:1:53: found {, expected an array of events',
    ],
    [
      'a line that LiMo does not have',
      '# @object atomic-stack\n[1] call push(1)\n  return 1\n',
      'history-syntax h:3:3: found return 1, expected a line such as [1] call push(1) or [1] return 1',
    ],
    [
      'a LiMo return without a call',
      '# @object atomic-stack\n[1] return 1\n',
      'history-events h:2:1: process 1 completes an operation with ok, but there is no matching invocation; add one before it, or remove this event',
    ],
    [
      'a PolyLin line without times',
      '# queue\nenq 1 0 5\nenq 2\n',
      'history-syntax h:3:1: found enq 2, expected a line such as enq 1 0 5 (method value start end) or insert 7 1 0 5',
    ],
    [
      'an interval that ends before it starts',
      '# queue\nenq 1 5 0\n',
      'history-syntax h:2:1: found enq that ends at 0, before it starts at 5; expected start before end',
    ],
  ])('%s: a one-line error gives the location, cause and remedy', (_, text, message) => {
    expect(errorOf(() => readText(text))).toBe(message)
  })
})

describe('client events', () => {
  it('are sorted if times decrease across processes', () => {
    const text =
      '{:process 0 :type :invoke :f :read :time 100}\n{:process 1 :type :invoke :f :read :time 90}\n{:process 1 :type :ok :f :read :time 90}'
    expect(summarizeEvents(readText(text).history)).toEqual(['1 invoke read null at 0', '1 ok read null at 0', '0 invoke read null at 10'])
  })

  it('have times relative to the first, exact beyond 2^53', () => {
    const text = '{:process 0 :type :invoke :f :read :time 9007199254740993000}\n{:process 0 :type :ok :f :read :time 9007199254740993001}'
    expect(readText(text).history.map(({ time }) => time)).toEqual([0, 1])
  })

  it('without a process belong to one sequential client, which gets a new process after a crash', () => {
    const text = ['invoke', 'ok', 'invoke', 'info', 'invoke', 'fail', 'invoke'].map((type) => `{:type :${type} :f :read}`).join('\n')
    expect(summarizeEvents(readText(text).history)).toEqual([
      '0 invoke read null',
      '0 ok read null',
      '0 invoke read null',
      '0 info read null',
      '1 invoke read null',
      '1 fail read null',
      '1 invoke read null',
    ])
  })

  it('take a missing f of a completion from its invocation', () => {
    expect(summarizeEvents(readText('{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :value 1}').history)[1]).toBe('0 ok read 1')
  })

  it('exclude the nemesis and other reporters, whose events become annotations', () => {
    const text = [
      '{:process :nemesis :type :info :f :start :time 5}',
      '{:process 0 :type :invoke :f :read :time 15}',
      '{:process -1 :type :info :f :kill :value "n1"}',
      '{:process "monitor" :type :info :value 7}',
      '{:process 0 :type :ok :f :read :time 25}',
    ].join('\n')
    const { history, annotations } = readText(text)
    expect(summarizeEvents(history)).toEqual(['0 invoke read null at 10', '0 ok read null at 20'])
    expect(annotations).toEqual([
      { index: 0, process: 'nemesis', type: 'info', f: 'start', value: null, time: 0 },
      { index: 1, process: -1, type: 'info', f: 'kill', value: 'n1' },
      { index: 1, process: 'monitor', type: 'info', f: '', value: 7 },
    ])
  })

  it('are still validated after idle processes have been evicted', { tags: 'slow' }, () => {
    const operation = (i: number): string =>
      `{:process ${i} :type :invoke :f :write :value 1}\n{:process ${i} :type :${i === 5 ? 'info' : 'ok'} :f :write}\n`
    const text = `${Array.from({ length: 70_000 }, (_, i) => operation(i)).join('')}{:process 5 :type :invoke :f :read}`
    expect(errorOf(() => readText(text))).toContain('h:140001:1: process 5 invokes read, but its write (line 11) ended in info')
  })
})
