import { describe, expect, it } from 'vitest'
import { check, defineModel } from '../checker/index.ts'
import { handleInterrupts } from './interrupt.ts'
import type { Io } from './io.ts'
import { silentProgress } from './output/progress.ts'

describe('handleInterrupts', () => {
  it('stops a search if the key press is delivered while model code runs', () => {
    let press = () => {}
    const io = {
      stderr: { write: () => {} },
      onInterrupt: (listener: () => void) => {
        press = listener
        return () => {}
      },
    }
    const { signal } = handleInterrupts(io as unknown as Io, silentProgress())
    const model = defineModel({
      name: 'endless',
      about: 'A counter without an end',
      state: () => ({ count: 0 }),
      actions: (on) => ({
        raise: on.action({
          then: (s) => {
            if (++s.count === 5) press()
          },
        }),
      }),
      properties: (on) => ({ positive: on.always('it is never below zero', (s) => s.count >= 0) }),
    })
    expect(check(model, { signal, timeMs: 30_000 }).limit).toBe('interrupted')
  })
})
