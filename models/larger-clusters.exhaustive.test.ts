/** A boundary that suits a small cluster can exclude every interesting execution of a larger one, so that a known bug holds. */
import { describe, expect, it } from 'vitest'
import { check, program } from '../checker/index.ts'
import { getSearchVerdict } from '../checker/testing/search-verdict.ts'
import { effort } from '../core/testing/effort.ts'
import { models } from './index.ts'

describe.each(models.filter(({ spec }) => spec.boundary !== undefined))('$name', (model) => {
  it.each(Object.entries(model.bugs))('does not hold with the bug %s and one more server', (bug, { violates = '' }) => {
    const servers = Number(program(model, { bugs: [bug] }).constants['servers']) + 1
    const result = check(model, {
      bugs: [bug],
      constants: { servers },
      properties: [violates],
      maxStates: effort(3000),
      checkPurity: false,
    })
    expect(getSearchVerdict(result)).not.toBe('holds')
  })
})
