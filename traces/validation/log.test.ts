import { describe, expect, it } from 'vitest'
import { isUserError, type Json } from '../../checker/index.ts'
import { raft } from '../../models/index.ts'
import { election } from '../testing/models.ts'
import { readLog } from './log.ts'
import { validate } from './validate.ts'

const event = '{"action":"timeout","args":[0]}'

/** Returns the message of the error thrown by `run`, and asserts that it is a single line. */
function errorOf(run: () => unknown, code = 'bad-log'): string {
  try {
    run()
  } catch (error) {
    expect(isUserError(error) && error.code).toBe(code)
    expect((error as Error).message).not.toContain('\n')
    return (error as Error).message
  }
  throw new Error('was accepted')
}

const readError = (...lines: readonly string[]): string => errorOf(() => readLog(lines.join('\n'), 'log.jsonl'))

describe('readLog', () => {
  it('rejects a JSON array of events', () => {
    for (const text of ['[\n  {"action":"timeout"}\n]', '[{"action":"timeout"},\n{"action":"timeout"}]'])
      expect(readError(text)).toMatch(/^log\.jsonl:1: found a JSON array; write one event per line/)
  })

  it('parses the header and one event per line, skipping comments and blank lines', () => {
    const text = [
      '{"model":"raft","constants":{"servers":3},"hidden":["drop"],"maxHidden":2}',
      '',
      '# the election',
      '{"action":"timeout","args":[1],"process":1,"time":"12:00:03.141","note":"node b"}',
      '{"action":"receive","args":{"over":{"from":1}},"state":{"server[2].currentTerm":1}}\r',
      '  {"state":{"server[1]":{"votedFor":null}}}',
      '',
    ].join('\n')
    expect(readLog(text, 'x')).toEqual({
      header: { model: 'raft', constants: { servers: 3 }, hidden: ['drop'], maxHidden: 2 },
      events: [
        { action: 'timeout', args: [1], process: 1, line: 4 },
        { action: 'receive', args: { over: { from: 1 } }, state: { 'server[2].currentTerm': 1 }, line: 5 },
        { state: { 'server[1]': { votedFor: null } }, line: 6 },
      ],
    })
    expect(readLog(event, 'x').header).toEqual({})
    expect(readLog(`\ufeff${text.replaceAll(/\r?\n/g, '\r')}`, 'x')).toEqual(readLog(text, 'x'))
  })

  it.each([
    [[event, '{"action":"ti'], /^log\.jsonl:2: not valid JSON \(.*\); if the log is truncated here, remove the line$/],
    [[event, '', '[1]'], /^log\.jsonl:3: not an event; write an object such as /],
    [['{"action":"timeout","arg":[0]}'], /^log\.jsonl:1: unknown field "arg"; did you mean "args"\? \(comments belong in "note"\)$/],
    [['{"action":"timeout","args":0}'], /^log\.jsonl:1: args: expected a list, as in a trace, or an object with "each", "over" or both$/],
    [['{"action":"timeout","args":{"echa":0}}'], /^log\.jsonl:1: args: expected a list, .*"each", "over" or both$/],
    [['{"action":7}'], /^log\.jsonl:1: action: expected string, received number$/],
    [['{"action":"timeout","process":"a"}'], /^log\.jsonl:1: process: expected/],
    [['{"action":"timeout","state":[1]}'], /^log\.jsonl:1: state: expected record/],
    [['{"args":[0]}'], /^log\.jsonl:1: empty event; give it an "action", a "state" or both$/],
    [['{"model":"raft","hiden":["drop"]}', event], /^log\.jsonl:1: unknown field "hiden"; did you mean "hidden"\?/],
    [['{"model":"raft","maxHidden":-1}', event], /^log\.jsonl:1: maxHidden: /],
    [[event, '{"model":"raft"}'], /^log\.jsonl:2: a header can only be the first line/],
    [['{"model":"raft"}', '{"model":"raft"}'], /^log\.jsonl:2: a header can only be the first line/],
    [['{"model":"raft"}', '# nothing'], /^log\.jsonl: no events; write one per line/],
  ])('rejects an invalid log: %j', (lines, message) => {
    expect(readError(...lines)).toMatch(message)
  })
})

describe('validate with invalid input', () => {
  const against = (line: string): string =>
    errorOf(() => validate(election, readLog(`${event}\n${line}`, 'log.jsonl').events, { where: 'log.jsonl' }))

  it.each([
    ['{"action":"timout"}', 'model election: unknown action "timout"; did you mean "timeout"?'],
    ['{"action":"timeout","args":[3]}', 'args[0] of timeout is 3, but the model has 0, 1, 2; correct the log, or change the constants'],
    [
      '{"action":"timeout","args":{"each":"0"}}',
      'args[0] of timeout is "0", but the model has 0, 1, 2; correct the log, or change the constants',
    ],
    ['{"action":"timeout","args":[0,1]}', 'action timeout takes at most 1 argument, but the event has 2'],
    ['{"action":"timeout","args":{"over":1}}', 'action timeout: unknown argument "over"; expected each'],
    ['{"action":"timeout","process":7}', 'process of timeout is 7, but the model has 0, 1, 2; correct the log, or change the constants'],
    [
      '{"action":"timeout","args":[1],"process":2}',
      'process of timeout is 2, but the model has 1; correct the log, or change the constants',
    ],
    ['{"state":{"servr[0].term":1}}', 'state: model election: unknown slot "servr[0].term"; did you mean "server[0]"?'],
    ['{"state":{"serve[0]":{}}}', 'state: model election: unknown slot "serve[0]"; did you mean "server[0]"?'],
    ['{"state":{"server[3].term":1}}', 'state: model election: unknown slot "server[3].term"; did you mean "server[0]"?'],
    [
      '{"state":{"server[0]..term":1}}',
      'state: "server[0]..term" is not a path; write names after dots and numbers in brackets, such as server[0].log[1].term',
    ],
    ['{"state":{"server":[{}]}}', 'state: server has 3 members; list all values in an array, or select some with {"0": ...}'],
    ['{"state":{"server":{"3":{}}}}', 'state: unknown slot "server[3]"; expected server[0] to server[2]'],
  ])('reports the line of an event that does not fit the model: %s', (line, message) => {
    expect(against(line)).toBe(`log.jsonl:2: ${message}`)
  })

  it('reports the event number if there is no line number', () => {
    expect(errorOf(() => validate(election, [{ action: 'timeout' }, { action: 'crash' }]))).toBe(
      'log: event 2: model election: unknown action "crash"; expected one of timeout, receive',
    )
    expect(
      errorOf(() => validate(election, [{ action: 'timeout', state: { 'server[0]': { at: new Date() as unknown as Json } } }])),
    ).toMatch(/^log: event 1: .*Date/)
    expect(errorOf(() => validate(election, [{ process: 1, state: { 'server[0]': {} } }]))).toMatch(
      /^log: event 1: "args" and "process" need an "action"/,
    )
    expect(errorOf(() => validate(election, [{}]))).toMatch(/^log: event 1: empty event/)
  })

  it('rejects an unknown hidden action, an invalid maxHidden and an unknown constant', () => {
    expect(errorOf(() => validate(election, [{ action: 'timeout' }], { hidden: ['recieve'] }), 'unknown-action')).toBe(
      'log: hidden: model election: unknown action "recieve"; did you mean "receive"?',
    )
    expect(errorOf(() => validate(election, [{ action: 'timeout' }], { maxHidden: 1.5 }), 'bad-option')).toMatch(/^maxHidden must be/)
    expect(errorOf(() => validate(election, [{ action: 'timeout' }], { constants: { node: 3 } }), 'unknown-constant')).toMatch(/node/)
  })

  it('rejects an action that has no instances with the given constants', () => {
    expect(errorOf(() => validate(raft, [{ action: 'retry', args: [[0, 1]] }], { constants: { drops: 0 } }))).toBe(
      'log: event 1: action retry cannot occur with these constants; change them',
    )
    expect(validate(raft, [{ action: 'retry', args: [[0, 1]] }], { constants: { drops: 1 } }).verdict).toBe('impossible')
  })
})

it('translates the former name of a constant in a header', () => {
  const { header } = readLog('{"model": "pool", "constants": {"needs": 2}}\n{"action": "ask"}', 'x')
  expect(header.constants).toEqual({ perRequest: 2 })
})

it('rejects a deeply nested value, naming its line', () => {
  const deep = `{"state":{"x":${'['.repeat(10_000)}${']'.repeat(10_000)}}}`
  expect(errorOf(() => readLog(`${event}\n${deep}`, 'run.jsonl'))).toMatch(/^run.jsonl:2: found values nested more than 1024 levels/)
})
