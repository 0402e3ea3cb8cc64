import { describe, expect, it } from 'vitest'
import { seeded } from '../../core/random.ts'
import { effort } from '../../core/testing/effort.ts'
import { etcd, type HistoryEvent, LinearizabilityStream, type Spec, type Value, verify } from '../index.ts'

type Event = { type: string; key: string; value?: Value; mod_revision: number }
type Call = readonly [f: string, input: Value, output: Value | 'timeout']

function toHistory(calls: readonly Call[]): HistoryEvent[] {
  return calls.flatMap(([f, input, output], process): HistoryEvent[] => [
    { index: 2 * process, process, type: 'invoke', f, value: input },
    { index: 2 * process + 1, process, type: output === 'timeout' ? 'info' : 'ok', f, value: output },
  ])
}

/** Returns the explanation of a violation, or the verdict. */
function check(...calls: readonly Call[]): string {
  const { decision } = verify(toHistory(calls), etcd)
  return decision.verdict === 'violated' ? decision.sentence : decision.verdict
}

const put = (key: string, value: Value, revision?: number): Call => ['put', { key, value }, revision ? { revision } : 'timeout']
const putEvent = (key: string, value: Value, mod_revision: number): Event => ({ type: 'PUT', key, value, mod_revision })
const deleteEvent = (key: string, mod_revision: number): Event => ({ type: 'DELETE', key, mod_revision })
const watch = (key: Value, events: Event[], more = {}): Call => ['watch', { key, start_revision: 1 }, { events, ...more }]
const all = ['a', 'z']

describe('a watch', () => {
  const puts = [put('a', 1, 2), put('b', 2, 3), put('a', 3, 4)]
  const [first, second, third] = [putEvent('a', 1, 2), putEvent('b', 2, 3), putEvent('a', 3, 4)]

  it.each<[string, Call]>([
    ['delivers every change', watch(all, [first, second, third])],
    ['covers one key', watch('a', [first, third])],
    ['is closed early', watch(all, [first])],
    ['starts later', ['watch', { key: all, start_revision: 3 }, { events: [second, third] }]],
    ['starts at the present', ['watch', { key: all }, { events: [third] }]],
  ])('holds if it %s', (_, call) => {
    expect(check(...puts, call)).toBe('holds')
  })

  it.each<[string, Call]>([
    ['dropped an event: it reached revision 4 without the put of 2 to b at revision 3', watch(all, [first, third])],
    ['dropped an event: it reached revision 4 without the put of 3', watch('a', [first], { progress: 4 })],
    ['repeated an event', watch(all, [first, second, second])],
    ['reordered events', watch(all, [first, third, second])],
    ['invented an event', watch(all, [first, putEvent('b', 9, 3)])],
    ['no update can have made that change', watch(all, [first, second, third, deleteEvent('a', 5)])],
    ['it does not watch that key', watch('a', [first, second])],
    ['it starts at revision 3', ['watch', { key: all, start_revision: 3 }, { events: [first, second] }]],
  ])('is violated with "%s"', (sentence, call) => {
    expect(check(...puts, call)).toContain(sentence)
  })

  it('may deliver an update that timed out, but only once, and only after its call', () => {
    expect(check(put('a', 1, 2), put('a', 2), watch(all, [first, putEvent('a', 2, 3)]))).toBe('holds')
    expect(check(put('a', 1, 2), put('a', 2), watch(all, [first, putEvent('a', 2, 3), putEvent('a', 2, 4)]))).toContain('invented')
    expect(check(put('a', 1, 2), watch(all, [first, putEvent('a', 2, 3)]), put('a', 2))).toContain('invented')
  })

  it('must deliver an update that timed out if nothing else explains its revision', () => {
    const calls = [put('a', 1, 2), put('a', 2), put('a', 3, 4)]
    expect(check(...calls, watch('a', [first, third]))).toContain('without revision 3')
    expect(check(put('b', 5), ...calls, watch('a', [first, third]))).toBe('holds')
  })

  it('must agree with the ranges about an update that timed out', () => {
    const range: Call = ['range', 'a', { revision: 3, kvs: [{ key: 'a', value: 1, mod_revision: 2 }] }]
    expect(check(put('a', 1, 2), put('a', 2), put('b', 2), range, watch('a', [first, putEvent('a', 2, 3)]))).toContain('contradicts range')
  })

  it('must deliver every key that one request deleted', () => {
    const calls: Call[] = [put('a', 1, 2), put('b', 2, 3), ['delete', all, { revision: 4, deleted: 2 }]]
    expect(check(...calls, watch(all, [first, second, deleteEvent('a', 4), deleteEvent('b', 4)]))).toBe('holds')
    expect(check(...calls, watch(all, [first, second, deleteEvent('b', 4)]))).toContain('all deletions of revision 4')
  })

  it('is a gap if no watch returned an event', () => {
    expect(verify(toHistory([...puts, watch(all, [])]), etcd).gaps).toMatchObject([{ name: 'never-answered:watch' }])
  })

  it('is refused with revisions as text, with updates that lack them, and in a stream', () => {
    expect(() => check(...puts, watch(all, [{ ...first, mod_revision: '2' as never }]))).toThrow('whose revisions are numbers')
    expect(() => check(['put', { key: 'a', value: 1 }, null], watch(all, [first]))).toThrow('event 1: put returned no revision')
    expect(() => new LinearizabilityStream(etcd as unknown as Spec).push(toHistory([watch(all, [])])[0] as HistoryEvent)).toThrow(
      '--no-stream',
    )
  })
})

/** Runs random requests on a store that shares no code with the specification. Some time out, before or after taking effect. */
function simulate(random: (below: number) => number): { calls: Call[]; log: Event[] } {
  const [calls, log, keys] = [[] as Call[], [] as Event[], new Map<string, Event>()]
  let revision = 1
  for (let value = 0; value < 25; value++) {
    const [key, other] = ['abc'.charAt(random(3)), 'de'.charAt(random(2))]
    const remove = (names: string[]): Event[] => names.filter((name) => keys.has(name)).map((name) => deleteEvent(name, revision + 1))
    const write = (name: string): Event => putEvent(name, value, revision + 1)
    const requests: [string, Value, Event[]][] = [
      ['put', { key, value }, [write(key)]],
      ['put', { key: other, value }, [write(other)]],
      ['txn', { success: [key, other].map((name) => ['put', { key: name, value }]) }, [write(key), write(other)]],
      ['delete', key, remove([key])],
      ['delete', ['b', 'e'], remove(['b', 'c', 'd'])],
      ['range', key, []],
    ]
    const [f, input, events] = requests[random(requests.length)] as (typeof requests)[number]
    const timesOut = random(8) === 0
    if (events.length > 0 && (!timesOut || random(2) === 0)) {
      revision++
      log.push(...events)
      for (const event of events) event.type === 'PUT' ? keys.set(event.key, event) : keys.delete(event.key)
    }
    const kvs = [...keys.values()].filter((entry) => entry.key === key).map(({ type: _, ...entry }) => entry)
    const more = { txn: { succeeded: true }, delete: { deleted: events.length }, range: { kvs } }[f]
    calls.push([f, input, timesOut ? 'timeout' : { revision, ...more }])
  }
  return { calls, log }
}

describe('the watches of a simulated store', () => {
  const runs = Array.from({ length: effort(100) }, (_, seed) => ({ random: seeded(seed), ...simulate(seeded(seed + 1000)) }))

  it('hold for any keys', { tags: 'slow' }, () => {
    for (const { calls, log } of runs) {
      const some = (pattern: RegExp): Event[] => log.filter(({ key }) => pattern.test(key))
      expect(check(...calls, watch(all, log), watch('b', some(/b/)), watch(['c', 'e'], some(/[cd]/)))).toBe('holds')
    }
  })

  it.each<[string, (log: Event[], i: number) => Event[]]>([
    ['repeats', (log, i) => log.toSpliced(i, 0, log[i] as Event)],
    ['reorders', (log, i) => [...log.toSpliced(i, 1), log[i] as Event]],
    ['invents', (log, i) => log.with(i, { ...(log[i] as Event), type: 'PUT', value: 'other' })],
    ['drops the revision of', (log, i) => log.filter((event) => event.mod_revision !== log[i]?.mod_revision)],
    ['drops, if it is a put,', (log, i) => log.toSpliced(log[i]?.type === 'PUT' ? i : 0, 1)],
  ])('are violated if one %s an event', (_, damage) => {
    for (const { calls, log, random } of runs) {
      const early = log.filter((event) => event.mod_revision < (log.at(-1)?.mod_revision ?? 0))
      expect(check(...calls, watch(all, damage(log, random(early.length))))).toMatch(/^the watch of/)
    }
  })
})
