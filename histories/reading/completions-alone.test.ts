import { describe, expect, it } from 'vitest'
import { errorOf, readText, shortly } from '../testing/read-text.ts'

const write = '{:process 0, :type :ok, :f :write, :value 1}'
const read = '{:process 1, :type :ok, :f :read, :value 1}'

describe('completions alone', () => {
  it('get their calls, which say nothing of time', () => {
    const { history, timed, mended } = readText(`${write}\n${read}`)
    expect(shortly(history)).toEqual(['0 invoke write null', '0 ok write 1', '1 invoke read null', '1 ok read 1'])
    expect({ timed, mended }).toEqual({ timed: false, mended: { renumbered: 0, calls: 2 } })
  })

  it('without processes are said to be taken for one client', () => {
    expect(readText('{:type :ok, :value [[:append :x 1]]}').mended).toEqual({ renumbered: 0, calls: 1, areOfOneClient: true })
  })

  it('are no explanation for calls that are missing among others', () => {
    expect(errorOf(() => readText(`${write}\n${read}\n{:process 0, :type :invoke, :f :read}`))).toBe(
      'history-events h:1:1: process 0 completes ok of write, which it did not invoke; add the invocation before it, or remove this event',
    )
    const late = `${`${write}\n`.repeat(1000)}{:process 0, :type :invoke, :f :read}`
    expect(errorOf(() => readText(late))).toBe(
      'history-events h:1001:1: found an invocation after 1000 completions without one; add the missing invocations, or remove all',
    )
  })
})

describe('a process that goes on after an info', () => {
  const crashed = [
    '{:process 3, :type :invoke, :f :write, :value 1}',
    '{:process 3, :type :info, :f :write, :value 1}',
    '{:process 3, :type :invoke, :f :read}',
    '{:process 3, :type :ok, :f :read, :value 1}',
  ]

  it('is another one with the option renumber, each time', () => {
    const { history, mended } = readText([...crashed, ...crashed].join('\n'), { renumber: true })
    expect(history.map(({ process }) => process)).toEqual([3, 3, "3'2", "3'2", "3'2", "3'2", "3'3", "3'3"])
    expect(mended).toEqual({ renumbered: 2, calls: 0 })
  })

  it('is refused without it, with its name', () => {
    expect(errorOf(() => readText(crashed.join('\n')))).toMatch(/^history-events h:3:1: process 3 invokes read, .* or add --renumber$/)
  })
})
