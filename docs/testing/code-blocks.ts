/** Reads the code blocks of the manual, so that tests run the text that readers see. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'

export interface CodeBlock {
  /** The closest heading above the block. */
  readonly heading: string
  readonly language: string
  /** The name after `file=` in the opening fence. */
  readonly file: string | undefined
  readonly text: string
}

/** Returns the code blocks of a page, whose path is absolute or relative to docs/. */
export function readCodeBlocks(page: string): CodeBlock[] {
  const markdown = readFileSync(resolve(import.meta.dirname, '..', page), 'utf8')
  const blocks: CodeBlock[] = []
  let heading = ''
  for (const [, title, language = '', file, text = ''] of markdown.matchAll(/^#+ ([^\n]+)|^```(\w*)(?: file=(\S+))?\n(.*?)^```$/gms)) {
    if (title === undefined) blocks.push({ heading, language, file, text })
    else heading = title
  }
  return blocks
}

/** Writes each block that names a file into `folder`. */
export function saveFiles(blocks: readonly CodeBlock[], folder: string): void {
  for (const { file, text } of blocks) if (file !== undefined) writeFileSync(join(folder, file), text)
}

/** Replaces the first match in a file, and throws if there is none. */
export function replaceInFile(path: string, pattern: string | RegExp, replacement: string): void {
  const before = readFileSync(path, 'utf8')
  const after = before.replace(pattern, () => replacement)
  if (after === before) throw new Error(`${path} does not contain ${pattern}`)
  writeFileSync(path, after)
}

/** Applies the `diff` blocks to a file. Each block is one hunk without a header. */
export function applyDiffs(blocks: readonly CodeBlock[], path: string): void {
  for (const { text } of blocks.filter(({ language }) => language === 'diff')) {
    const before = text.replace(/^\+.*\n|^[- ]/gm, '')
    const after = text.replace(/^-.*\n|^[+ ]/gm, '')
    replaceInFile(path, before, after)
  }
}
