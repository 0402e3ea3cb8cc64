/** Quoting for printed commands and options. The HTML pages also use this file, so it must not import anything from Node. */
import { escapeInvisible } from './characters.ts'

/**
 * Quotes an argument for a POSIX shell. Control and invisible characters become `$'...'` escapes, so they cannot drive the terminal.
 * A shell without that syntax, such as dash, leaves the escapes undecoded, but still reads one word and executes none of it.
 */
export function shellQuote(argument: string): string {
  // zsh expands a leading `=`.
  if (/^(?!=)[\w@%+=:,./-]+$/.test(argument)) return argument
  if (escapeInvisible(argument) === argument) return `'${argument.replaceAll("'", "'\\''")}'`
  const characters = [...argument].map((one) => (/['\\]/.test(one) || escapeInvisible(one) !== one ? escapeBytes(one) : one))
  return `$'${characters.join('')}'`
}

/** Matches a flag with an argument that `shellQuote` has put in quotes. */
export const quotedOptionPattern: RegExp = /--[a-z-]+ \$?'[^']*'(?:\\''[^']*')*/

/**
 * Escapes each UTF-8 byte of a character in octal. Octal escapes have a fixed maximum length in every shell, and bytes do not depend on the
 * locale.
 */
function escapeBytes(character: string): string {
  return [...new TextEncoder().encode(character)].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('')
}
