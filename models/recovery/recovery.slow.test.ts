import { expect, it } from 'vitest'
import { check, program } from '../../checker/index.ts'
import { recovery } from './recovery.ts'

it.each(Object.entries(recovery.bugs))('the default constants expose the bug %s', (bug, { violates = '' }) => {
  const { constants } = program(recovery)
  expect(check(recovery, { bugs: [bug], constants, properties: [violates] }).verdict).toBe('violated')
})
