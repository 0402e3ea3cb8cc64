import { describe, expect, it } from 'vitest'
import { check, defineModel, monitor } from '../checker/index.ts'
import { sessions } from '../properties/in-models/sessions.ts'
import { defineSpec, history, register, type Spec } from '../properties/index.ts'

const firstKey = defineSpec<Record<string, number>>({
  name: 'first-key',
  initial: { b: 1, a: 1 },
  operations: { read: (keys) => ({ returns: Object.keys(keys)[0] ?? null }) },
})

describe.each([
  ['history', (spec: Spec) => monitor(history(spec))],
  ['sessions', (spec: Spec) => monitor(sessions(spec))],
])('a pass with the monitor %s', (_, createMonitor) => {
  const listUntested = (spec: unknown): readonly string[] | undefined =>
    check(
      defineModel({
        name: 'reader',
        about: '',
        state: () => ({ ops: createMonitor(spec as Spec) }),
        actions: (on) => ({ read: on.action({ when: (s) => s.ops.isQuiet, then: (s) => s.ops.invoke(0, 'read') }) }),
        properties: (on) => ({ pending: on.sometimes((s) => !s.ops.isQuiet) }),
      }),
    ).untested

  it('lists a custom specification as untested', () => {
    expect(listUntested(firstKey)).toEqual([expect.stringContaining('not compared with plain JavaScript in specification first-key.')])
  })

  it('does not list a built-in specification', () => {
    expect(listUntested(register)).toEqual([])
  })
})
