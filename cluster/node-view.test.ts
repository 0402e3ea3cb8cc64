import { expect, it } from 'vitest'
import type { Incarnation } from './engine/simulator.ts'
import { createProgramView } from './node-view.ts'

class Job {
  static limit = 3
  run(): void {}
}

const current = new Job()
const program = { Job, current, app: Object.assign(() => {}, { locals: { hits: 1 } }), isCurrent: (job: Job) => job === current }
const view = createProgramView({} as Incarnation, program) as typeof program

it('shows the members of exported functions and classes', () => {
  expect([view.app.locals, view.Job.limit, view.current instanceof view.Job]).toEqual([{ hits: 1 }, 3, true])
})

it('passes a node its own objects, and not their views', () => {
  expect(view.isCurrent(view.current)).toBe(true)
})

it('keeps the identity of objects, classes and functions', () => {
  expect(view.current).toBe(current)
  expect(view.Job).toBe(Job)
  expect(new Set([view.app, view.app]).size).toBe(1)
})
