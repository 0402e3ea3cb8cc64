/** Redacts and escapes arbitrary text for Graphviz and Mermaid labels. */
import { redact } from '../../../core/redact.ts'

/** Escapes text for a field of a double-quoted record label, so that it cannot end the string or the field, or be parsed as a port. */
export function escapeDot(text: string): string {
  return (
    redact(text)
      // Graphviz interprets HTML entities in labels.
      .replaceAll('&', '&amp;')
      .replace(/[\\"{}|<>]/g, '\\$&')
      .replace(/\r\n|\r|\n/g, '\\n')
      // Record labels collapse runs of unescaped spaces.
      .replace(/(?<= ) /g, '\\ ')
  )
}

/**
 * Escapes text for a double-quoted label. Everything except letters, digits and a few punctuation marks becomes an entity. That includes
 * `:`, `#` and `;`, because Mermaid matches styles with regular expressions before it parses.
 */
export function escapeMermaid(text: string): string {
  return redact(text).replace(/[^\p{L}\p{M}\p{N} .,=/…-]/gu, (character) => `#${character.codePointAt(0)};`)
}
