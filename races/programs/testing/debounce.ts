/** A debounced save loses a call that arrives while the previous save is running. Uses only timers. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { defineOptions, type ProgramVariant, type RaceProgram } from './program.ts'

function debounce(save: (text: string) => Promise<void>, waitMs: number, variant: ProgramVariant) {
  let timer: NodeJS.Timeout | undefined
  let waiting: (() => void)[] | undefined
  async function flush(text: string) {
    const batch = waiting
    if (batch === undefined) return
    if (variant === 'fixed') waiting = undefined
    await save(text)
    for (const resolve of batch) resolve()
    if (variant === 'racy') waiting = undefined
  }
  return (text: string) =>
    new Promise<void>((resolve) => {
      clearTimeout(timer)
      waiting ??= []
      waiting.push(resolve)
      timer = setTimeout(() => void flush(text), waitMs)
    })
}

function createEditor(variant: ProgramVariant) {
  const document = { text: '', saved: '' }
  async function write(text: string) {
    await sleep(30)
    document.saved = text
  }
  const save = debounce(write, 100, variant)
  return {
    document,
    type(letters: string) {
      document.text += letters
      return save(document.text)
    },
  }
}

export const debouncedSave: RaceProgram = {
  name: 'debounce',
  servers: [],
  symptom: /the last edit was not saved/,
  async open(variant) {
    const options = defineOptions({
      setup: () => createEditor(variant),
      calls: { first: (editor) => editor.type('a'), second: (editor) => editor.type('b') },
      check: ({ document }) => assert.equal(document.saved, document.text, 'the last edit was not saved'),
    })
    return { options, close: async () => {} }
  },
}
