import { describe, expect, it } from 'vitest'
import { errorOf, readText, summarizeEvents } from '../testing/read-text.ts'

const write = '{:process 0, :type :ok, :f :write, :value 1}'
const read = '{:process 1, :type :ok, :f :read, :value 1}'

describe('a history with only completions', () => {
  it('gets synthetic invocations, and is marked as untimed', () => {
    const { history, timed, mended } = readText(`${write}\n${read}`)
    expect(summarizeEvents(history)).toEqual(['0 invoke write null', '0 ok write 1', '1 invoke read null', '1 ok read 1'])
    expect({ timed, mended }).toEqual({ timed: false, mended: { renumbered: 0, calls: 2 } })
  })

  it('is reported as one client if it has no processes', () => {
    expect(readText('{:type :ok, :value [[:append :x 1]]}').mended).toEqual({ renumbered: 0, calls: 1, areOfOneClient: true })
  })

  it('is rejected if an invocation follows', () => {
    expect(errorOf(() => readText(`${write}\n${read}\n{:process 0, :type :invoke, :f :read}`))).toBe(
      'history-events h:1:1: process 0 completes write with ok, but there is no matching invocation; add one before it, or remove this event',
    )
    const late = `${`${write}\n`.repeat(1000)}{:process 0, :type :invoke, :f :read}`
    expect(errorOf(() => readText(late))).toBe(
      'history-events h:1001:1: found an invocation after 1000 completions without one; add the missing invocations, or remove all invocations',
    )
  })
})

describe('a process that continues after an info', () => {
  const crashed = [
    '{:process 3, :type :invoke, :f :write, :value 1}',
    '{:process 3, :type :info, :f :write, :value 1}',
    '{:process 3, :type :invoke, :f :read}',
    '{:process 3, :type :ok, :f :read, :value 1}',
  ]

  it('gets a new ID each time with the renumber option', () => {
    const { history, mended } = readText([...crashed, ...crashed].join('\n'), { renumber: true })
    expect(history.map(({ process }) => process)).toEqual([3, 3, "3'2", "3'2", "3'2", "3'2", "3'3", "3'3"])
    expect(mended).toEqual({ renumbered: 2, calls: 0 })
  })

  it('is rejected without renumber, and the error names the option', () => {
    expect(errorOf(() => readText(crashed.join('\n')))).toMatch(/^history-events h:3:1: process 3 invokes read, .* or add --renumber$/)
  })
})
