import { describe, expect, it } from 'vitest'
import { errorOf, readText, summarizeEvents } from '../../testing/read-text.ts'

const events = ['0\t:invoke\t:write\t1', '0\t:ok\t:write\t1', '1\t:invoke\t:read\tnil', '1\t:ok\t:read\t7']
const read = ['0 invoke write 1', '0 ok write 1', '1 invoke read null', '1 ok read 7']

describe('a Jepsen log', () => {
  it.each([
    ['nothing', ''],
    ['the logger of Jepsen 0.1', 'INFO  jepsen.util - '],
    ['that of 0.2', '2021-03-04 05:06:07,891{GMT}\tINFO\t[jepsen worker 3] jepsen.util: '],
    ['that of 0.3.12', '2025-03-04 05:06:07,891{GMT}\tINFO\t[jepsen worker 3] jepsen.print: '],
    ['an indent', '    INFO [2020-02-03 10:11:12,131] jepsen worker 3 - jepsen.util '],
    ['a custom program', '[12] my.suite.log 10:11 > '],
    ['progress output', ' 50%'],
  ])('is read with %s before each event', (_, prefix) => {
    const text = events.map((event) => `${prefix}${event}\n`).join('')
    expect(readText(text)).toMatchObject({ format: 'jepsen-log', model: 'cas-register', setAside: null })
    expect(summarizeEvents(readText(text).history)).toEqual(read)
    expect(summarizeEvents(readText(text.replaceAll('\t', '  '), { format: 'jepsen-log' }).history)).toEqual(read)
  })

  it('counts the lines without an event, and reports the first', () => {
    const text = `\nINFO  jepsen.core - Running test:\n {:name "x",\n  :type :ok :f :read}\n${events.join('\nWARN  node 3 :ok\n')}\n`
    const { history, setAside } = readText(text)
    expect(summarizeEvents(history)).toEqual(read)
    expect(setAside).toEqual({ lines: 6, first: { line: 2, text: 'INFO  jepsen.core - Running test:' } })
  })

  it('may have events after carriage returns, and several on one line', () => {
    expect(summarizeEvents(readText(`\r 10%\r 20%\r${events.join('\r\n 30%\r')}\n`).history)).toEqual(read)
    expect(summarizeEvents(readText(`${events.join(' INFO  jepsen.util - ')}\n`).history)).toEqual(read)
  })

  it('may have ANSI colours and named processes', () => {
    const coloured = events.map((event) => `\u001b[32mINFO  jepsen.util - ${event}\u001b[0m\n`).join('')
    expect(summarizeEvents(readText(coloured).history)).toEqual(read)
    const named = events.join('\n').replace(/^\d/gm, (process) => `client-${process}`)
    for (const text of [named, named.replaceAll('\t', ' ')])
      expect(summarizeEvents(readText(text).history)).toEqual(read.map((event) => `client-${event}`))
  })

  it.each([
    ['1 :okay :read 7', 'found :okay :read, expected an event such as 0 :invoke :write 1'],
    ['1 :Ok :read 7', 'found :Ok :read, expected an event'],
    ['1 : ok :read 7', 'found : ok :read, expected an event'],
    ['1 ok :read 7', 'found ok :read, expected an event'],
    ['1 :ok read 7', 'found :ok read, expected an event'],
    ['client-1 :okay :read 7', 'found :okay :read, expected an event'],
    ['2 :ok :read 7', 'process 2 completes read with ok, but there is no matching invocation'],
    ['client-1 :ok :read 7', 'process client-1 completes read with ok, but there is no matching invocation'],
    ['1\t:ok\t:read\t7 8', 'found 7 8, expected one value; put multiple values in brackets and strings in quotes'],
    ['client-1\t:ok\t:read\t7 8', 'found 7 8, expected one value'],
    ['1 :ok :read seven eight', 'found seven eight, expected one value'],
  ])('is rejected if an event is damaged: %s', (line, message) => {
    expect(errorOf(() => readText(`${events.slice(0, 3).join('\n')}\n${line}`))).toContain(message)
  })

  it.each([
    'INFO :read took 5 ms',
    'INFO  jepsen.core - {:valid? :ok :count 3}',
    'WARN  node 3 :ok now',
    '{:type :ok :f :read}',
    'ok, read',
  ])('may contain a message that resembles an event: %s', (line) => {
    expect(readText(`${events.join(`\n${line}\n`)}\n`)).toMatchObject({ setAside: { lines: 3 } })
  })

  it('may have an error after a value', () => {
    const errors = [':timeout', '"7 8"', '[:refused 7]', '{:code 7}']
    const text = errors.map((error) => `0 :invoke :write 1\n0 :fail :write 1 ${error}\n`).join('')
    expect(readText(text).history.filter(({ type, value }) => type === 'fail' && value === 1)).toHaveLength(errors.length)
  })

  it('does not accept a process in exponent notation', () => {
    const changed = events.join('\n').replace(/^\d/gm, (process) => `${process}E+00`)
    expect(errorOf(() => readText(changed, { format: 'jepsen-log' }))).toContain('found no event in 4 lines')
  })

  it('does not treat text inside a value as an event', () => {
    const text = '0 :invoke :write "1 :ok :read 2"\n0 :ok :write "1 :ok :read 2"\n:nemesis :info :start [:n1 :ok :up 0 :ok :x]\n'
    expect(summarizeEvents(readText(text).history)).toEqual(['0 invoke write "1 :ok :read 2"', '0 ok write "1 :ok :read 2"'])
  })

  it.each([
    ['before the value', '1\t:ok\t:read\t'],
    ['before the value, and a newline was added', '1\t:ok\t:read\n'],
    ['in the operation', '1\t:ok\t:re'],
    ['in the type', '1\t:o'],
    ['in the value', '1\t:ok\t:read\t[7 8'],
  ])('may be truncated %s: the line is set aside, and the operation stays open', (_, end) => {
    const { history, setAside } = readText(`${events.slice(0, 3).join('\n')}\n${end}`)
    expect(summarizeEvents(history)).toEqual(read.slice(0, 3))
    expect(setAside).toEqual({ lines: 1, first: { line: 4, text: end.trim() } })
  })

  it('may omit the values of operations that have none', () => {
    expect(summarizeEvents(readText('0 :invoke :acquire\n0 :ok :acquire\n0 :invoke :release\n0 :ok :release').history)).toHaveLength(4)
  })

  it('is rejected if it has no event', () => {
    expect(errorOf(() => readText('INFO  jepsen.core - ready\nbye\n', { format: 'jepsen-log' }))).toBe(
      'history-syntax h:1:1: found no event in 2 lines, expected lines such as INFO  jepsen.util - 0 :invoke :write 1',
    )
  })

  it.each([
    ['txn', '0 :invoke :txn [[:r 1 nil]]'],
    ['transactions that are called reads', '0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read [[:r 1 nil]]'],
    ['a set', '0 :invoke :add 1'],
    ['a queue', '0 :invoke :enqueue 1'],
  ])('is not detected as a register history if it contains %s', (_, text) => {
    expect(readText(`${text}\n`)).toMatchObject({ format: 'jepsen-log', model: null })
  })
})
