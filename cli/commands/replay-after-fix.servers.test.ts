/** Tests the debugging loop on the built CLI: save a counterexample, fix the model, and replay it on the code. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { scriptDriver } from '../../traces/drivers/implementation/testing/script-driver.ts'
import { runSequentially } from '../testing/process.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-after-fix-'))
afterAll(() => rmSync(folder, { recursive: true }))

const write = (name: string, text: string): void => writeFileSync(join(folder, name), text)

it('tells a fixed adapter from a faulty one after the model gains state and a guard', () => {
  const model = `import { defineModel } from 'counterpoint'
    export default defineModel({
      name: 'billing', about: 'A card is charged', state: () => ({ count: 0 }),
      actions: (on) => ({ charge: on.action({ then: (s) => { s.count++ } }) }),
      properties: (on) => ({ once: on.always('it is charged once', (s) => s.count <= 1) }),
    })`
  write('model.mjs', model)
  runSequentially([['check', 'model.mjs', '--out', 'trace.json']], folder)
  write(
    'model.mjs',
    model.replace('count: 0', 'count: 0, isPaid: false').replace('then: (s) => {', 'when: (s) => !s.isPaid, $& s.isPaid = true;'),
  )
  for (const [name, effect] of Object.entries({ fixed: 's.count = 1', faulty: 's.count++', broken: 's.card.charge()' }))
    write(
      `${name}.mjs`,
      `import { implementation } from 'counterpoint/drivers'
      import model from './model.mjs'
      const see = { real: (s) => s.count, model: (s) => s.count }
      export default implementation({ name: 'account', model, start: () => ({ count: 0 }), actions: { charge: (s) => ${effect} }, see })`,
    )
  const commands = [
    ['replay', 'trace.json', '--on', 'fixed.mjs', '--record', 'record.json', '--html', 'report.html'],
    ['replay', 'record.json', '--on', 'faulty.mjs'],
    ['replay', 'trace.json', '--on', 'broken.mjs'],
    ['show', 'record.json'],
    ['replay', 'trace.json'],
  ]
  expect(runSequentially(commands, folder)).toMatchObject([
    { status: 0, stdout: expect.stringContaining('✓ conforms: the system declined charge()') },
    { status: 3, stdout: expect.stringContaining('≠ diverged at step 2') },
    { status: 3, stdout: expect.stringContaining('broken.mjs:4:') },
    { status: 0 },
    { status: 2 },
  ])
  expect(readFileSync(join(folder, 'report.html'), 'utf8')).toContain('conforms')
})

it.each([
  ['one disjunct', "count' = count + 1"],
  ['several disjuncts', "(count' = count + 1 \\/ count' = count)"],
])('tells a fixed driver from a faulty one after a TLA+ action with %s gains a guard', (_, effect) => {
  const specify = (guard: string): string =>
    `---- MODULE Billing ----\nEXTENDS Naturals\nVARIABLE count\nInit == count = 0\nCharge == ${guard} /\\ ${effect}\nNext == Charge\nOnce == count <= 1\n====\n`
  write('Billing.cfg', 'INIT Init\nNEXT Next\nINVARIANT Once\n')
  write('Billing.tla', specify('count < 5'))
  runSequentially([['check', 'Billing.tla', '--out', 'tla.json']], folder)
  write('Billing.tla', specify('count < 1'))
  const drivers = ['s.count = 1', 's.count++'].map((step) =>
    scriptDriver(`(input) => { if (input.do === 'step') ${step}; return { state: s } }`),
  )
  expect(
    runSequentially(
      drivers.map((driver) => ['replay', 'tla.json', '--driver', driver, '--html', 'tla.html']),
      folder,
    ),
  ).toMatchObject([
    { status: 0, stderr: '', stdout: expect.stringContaining('✓ conforms') },
    { status: 3, stderr: '', stdout: expect.stringContaining('≠ diverged at step 2') },
  ])
})
