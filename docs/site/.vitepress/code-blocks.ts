/**
 * Measures code blocks for theme/style.css, which wraps long lines so that no value is hidden. In terminal output, only the last column of
 * a line wraps, which keeps tables and the lanes of diagrams aligned.
 */
import type { MarkdownOptions } from 'vitepress'

type CodeTransformer = NonNullable<MarkdownOptions['codeTransformers']>[number]

/** The layout of a line, in characters. */
interface LineLayout {
  /** The position at which the line continues if it wraps. */
  readonly indent: number
  /** The width below which the line would lose its alignment. */
  readonly minWidth: number
}

const outputLanguages: readonly string[] = ['', 'text', 'txt']
const minLastColumnWidth = 16
/** Matches a line up to its last column. The source location that ends a step of a race is not aligned, so it is no column. */
const leadingColumns = /^.* {2}(?! |at \S+$)/
/** Matches a bar of a timeline or the corner of a box, neither of which can wrap. */
const horizontalDrawing = /[├┣][─━]+ |[┌┐└┘]/

export const measureCodeBlocks: CodeTransformer = {
  code(code) {
    const isOutput = outputLanguages.includes(this.options.lang)
    const layouts = this.source.split('\n').map(isOutput ? measureOutputLine : measureSourceLine)
    for (const [i, line] of this.lines.entries()) line.properties['style'] = `--indent:${layouts[i]?.indent ?? 0}ch`
    code.properties['style'] = `--min-columns:${Math.max(1, ...layouts.map(({ minWidth }) => minWidth))}`
  },
}

function measureSourceLine(line: string): LineLayout {
  return { indent: line.search(/\S|$/) + 4, minWidth: 0 }
}

function measureOutputLine(line: string): LineLayout {
  if (horizontalDrawing.test(line)) return { indent: 0, minWidth: line.length }
  const start = leadingColumns.exec(line)?.[0].length ?? 0
  return { indent: start + 2, minWidth: Math.min(line.length, start + minLastColumnWidth) }
}
