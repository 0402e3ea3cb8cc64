import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { acceptUnread, errorOf, readText, summarizeEvents } from '../../testing/read-text.ts'
import { type VerifyFileOptions, verifyFile } from '../../verdicts/verify-file.ts'
import { formatFieldMap, parseFieldMap } from '../field-map.ts'
import { parseTimestamp } from '../time-unit.ts'

const folder = mkdtempSync(join(tmpdir(), 'rows-'))
afterAll(() => rmSync(folder, { recursive: true }))

function save(text: string, name = 'h'): string {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

function verdictOf(text: string, options: VerifyFileOptions = {}): string | undefined {
  return verifyFile(save(text), { file: 'h', ...acceptUnread(options) }).results[0]?.verdict
}

const csv = (...rows: string[]): string => ['client,op,value,start,end,error', ...rows].join('\n')

describe('tables with one row per operation', () => {
  it.each([
    ['CSV', 'client,op,value,start,end\n1,write,5,10,20\n2,read,5,30,40\n'],
    ['TSV in reverse order', 'client\top\tvalue\tstart\tend\n2\tread\t5\t30\t40\n1\twrite\t5\t10\t20'],
    ['a spreadsheet', '\ufeffRun 3;;;;\r\n\r\nClient;Op;Value;Start;End\r\n1;WRITE;5;10,0;20,0\r\n;;;;\r\n2;Read;"5";30,0;40,0\r\n'],
    ['durations', 'thread,type,val,start_ns,latency\n1,write,5,10,10ns\n2,read,5,30,0.01µs'],
    [
      'nested JSON',
      `[{"client":1,"req":{"op":"write","value":5},"t":{"start":10,"end":20}},
        {"client":2,"req":{"op":"read"},"resp":{"value":5},"t":{"start":30,"end":40}}]`,
    ],
    ['one event per row', 'process,type,f,value,time\n1,invoke,write,5,10\n1,ok,write,5,20\n2,invoke,read,,30\n2,ok,read,5,40'],
  ])('reads the same history from %s', (_, text) => {
    const events = ['1 invoke write 5 at 0', '1 ok write 5 at 10', '2 invoke read null at 20', '2 ok read 5 at 30']
    expect(summarizeEvents(readText(text).history)).toEqual(events)
  })

  it.each([
    ['a stale read', 'violated', csv('1,write,1,1,2,', '1,write,2,3,4,', '2,read,1,5,6,')],
    ['operations that touch', 'holds', csv('1,write,1,1,2,', '1,write,2,3,4,', '2,read,1,4,6,')],
    ['a write without an end', 'holds', csv('1,write,1,1,,', '1,write,2,3,4,', '2,read,1,5,6,')],
    ['a write that timed out', 'holds', csv('1,write,1,1,2,timeout', '1,write,2,3,4,', '2,read,1,5,6,')],
    ['overlapping operations of one client', 'holds', csv('1,write,1,1,9,', '1,write,2,3,4,', '1,read,1,5,6,')],
    ['a stale read without clients', 'violated', csv(',write,1,1,2,', ',write,2,3,4,', ',read,1,5,6,')],
    ['an empty read after a write', 'violated', csv('1,write,1,1,2,', '2,read,,5,6,')],
    ['a read of null after "None" was written', 'violated', csv('1,write,None,1,2,', '2,read,,5,6,')],
    ['appended digits', 'holds', 'op,key,value,start,end\nput,k,1,1,2\nappend,k,2,3,4\nget,k,12,5,6'],
    ['a cas with its own columns', 'holds', 'op,value,from,to,start,end\nwrite,1,,,1,2\ncas,,1,2,3,4\nread,2,,,5,6'],
    [
      'Unix seconds that differ by nanoseconds',
      'violated',
      csv('1,write,1,1772359200.000000001,1772359200.000000002,', '2,read,,1772359200.000000003,1772359200.000000004,'),
    ],
  ])('decides %s', (_, verdict, text) => {
    expect(verdictOf(text)).toBe(verdict)
  })

  it.each([
    ['unknown names', 'who,what,value,a,b\nx,write,1,10,20\ny,read,1,30,40', 'f=what,start=a,end=b'],
    ['two candidates', 'client,thread,op,value,start,end\n1,1,write,1,1,2', 'process=client'],
    ['operation codes', csv('1,W,1,1,2,', '1,R,1,3,4,'), 'f.R=read,f.W=write'],
    ['an unknown status', 'op,value,start,end,status\nwrite,1,1,2,fine', 'status.fine=ok'],
    ['an unknown result column', 'op,value,seen,start,end\nwrite,1,,1,2\nread,,1,3,4', 'output=seen'],
    ['a duration without a unit', 'op,value,start,took\nwrite,1,2026-03-01T10:00:00Z,5', 'duration-ms=took'],
    ['a failed write that was read', csv('1,write,1,1,2,', '1,write,2,3,4,HTTP 500', '2,read,2,5,6,'), 'failures=info'],
    ['1.0 and 1', csv('1,write,1,1,2,', '2,read,1.0,5,6,'), 'cells=numbers'],
    ['an empty written value', csv('1,write,,1,2,'), 'empty=null'],
    ['a possible key', 'op,reg,value,start,end\nwrite,a,1,1,2\nwrite,b,2,3,4\nread,a,1,5,6', 'key=reg'],
    [
      'events with other names',
      '{"client":1,"type":"invoke","op":"write","value":1}\n{"client":1,"type":"ok","op":"write","value":1}',
      'process=client',
    ],
  ])('shows the option that resolves %s', (_, text, entries) => {
    expect(errorOf(() => verdictOf(text))).toContain(`add --map ${entries}`)
    expect(verdictOf(text, { map: parseFieldMap(entries) })).toBe('holds')
  })

  it.each([
    [csv('1,write,1,1,2,', '', '2,read,1,5'), 'h:4:1: found a row of 4 cells'],
    [csv('1,write,1,5,2,'), 'h:2:1: found the end "2", expected an end that is not before the start'],
    [csv('1,write,"1,1,2,'), 'h:2:1: found a quoted cell that does not end'],
    [csv('1,write,1,1.77E+12,1.77E+12,'), 'a spreadsheet may have rounded'],
    [csv('1,write,1,999,"1,005",', '1,write,1,1,2,'), 'may group digits'],
    [csv(), 'found no rows'],
  ])('rejects the invalid table %j', (text, message) => {
    expect(errorOf(() => readText(text))).toContain(message)
  })

  it('reports the columns that it used and those that it ignored', () => {
    const { map, warnings } = verifyFile(save('Thread,Op,Val,Begin,Finish,Host\n1,write,1,1,2,a'))
    expect(map).toEqual({ process: 'Thread', f: 'Op', value: 'Val', start: 'Begin', end: 'Finish' })
    expect(warnings).toEqual(['The field "Host" was ignored.'])
  })

  it('checks a refusal if the version column is mapped', () => {
    const text = 'op,key,value,epoch_no,start,end,err\nput,k,a,0,1,2,OK\nput,k,b,1,3,4,ErrVersion\nget,k,a,1,5,6,OK'
    expect(verdictOf(text, { map: { version: 'epoch_no' } })).toBe('violated')
  })

  it('reads quoted cells, and counts the lines inside them', () => {
    const text = csv('1,write,"a,""b""",1,2,', '1,write, "c', '', 'd" ,3,4,', '1,write,5",5,6,', '1,write,"",7,8,')
    const values = readText(text, { map: { empty: 'text' } }).history.flatMap(({ type, value }) => (type === 'invoke' ? [value] : []))
    expect(values).toEqual(['a,"b"', 'c\n\nd', '5"', ''])
    expect(errorOf(() => readText(`${text}\n1,read`))).toContain('h:8:1: found a row of 2 cells')
  })

  it('stops reading when the rows exceed the memory limit', { tags: 'slow' }, () => {
    const text = csv(`1,write,${'x'.repeat(60)},1,2,\n`.repeat(80_000))
    expect(() => readText(text, { memoryBytes: 2 ** 20 })).toThrow('reading was stopped by the memory limit')
  })

  it('leaves a PolyLin file that names its columns to its own reader', () => {
    expect(readText('# queue\n# method,value,start,end\nenq 1 0 5\n').format).toBe('polylin')
  })

  it('merges files whose times have different units', () => {
    const merge = [{ path: save('op,value,start_s,end_s\nread,,3,4', 'b'), file: 'b' }]
    expect(verdictOf('op,value,start_ms,end_ms\nwrite,1,1000,2000', { merge })).toBe('violated')
  })
})

describe('--map', () => {
  it('parses what it prints, even if a column has a comma', () => {
    const map = { start: 'start, local', 'f.0': 'get' }
    expect(parseFieldMap(formatFieldMap(map))).toEqual(map)
  })

  it('rejects an unknown field, an unknown column, and a format without columns', () => {
    expect(errorOf(() => parseFieldMap('strat=a'))).toContain('"strat" is not a field')
    expect(errorOf(() => readText(csv('1,write,1,1,2,'), { map: { key: 'k' } }))).toContain('there is no such column')
    expect(errorOf(() => readText('{:process 0, :type :invoke, :f :read}', { map: { f: 'op' } }))).toContain('applies only to')
  })
})

it.each([
  '2026-03-01T10:00:00.000000005+0000',
  '2026-03-01 12:00:00,000000005+02',
  '2026-03-01 11:00:00.000000005 +0100 CET m=+0.000123',
  '2026-03-01T11:00:00.000000005+01:00[Europe/Paris]',
  '2026/03/01 10:00:00.000000005 UTC',
  '1.3.2026 10:00:00,000000005',
])('parses the timestamp %s exactly', (text) => {
  expect(parseTimestamp(text)).toBe(1772359200000000005n)
})
