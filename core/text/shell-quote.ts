/** Quoting for printed commands and options. The HTML pages also use this file, so it must not import anything from Node. */
import { splitAtSecretVariables } from '../redact.ts'
import { escapeInvisible } from './characters.ts'

/** Returns whether printed commands are meant for PowerShell and cmd.exe. A browser cannot tell, so it is always false there. */
export function isWindows(): boolean {
  return (globalThis as { readonly process?: { readonly platform: string } }).process?.platform === 'win32'
}

/** Quotes an argument for the shells of this system. A secret from the environment becomes a reference to its variable. */
export function shellQuote(argument: string): string {
  const parts = splitAtSecretVariables(argument)
  if (parts.length === 1) return (isWindows() ? quoteForWindows : quoteForPosix)(parts[0] as string)
  if (isWindows())
    return `"${parts.map((part, i) => (i % 2 === 1 ? `\${env:${part}}` : quoteForWindows(part).replace(/^"(.*)"$/s, '$1'))).join('')}"`
  return parts.map((part, i) => (i % 2 === 1 ? `"$${part}"` : part && quoteForPosix(part))).join('')
}

/** Converts a fixed POSIX command, such as an example in the help, to the quotes of this system. PowerShell reads `a,b` as an array. */
export function adaptQuotes(command: string): string {
  if (!isWindows()) return command
  return command.replace(/"[^"]*"|'([^']*)'|([^\s'"]+,[^\s'"]+)/g, (word, quoted?: string, list?: string) =>
    word.startsWith('"') ? word : quoteForWindows(quoted ?? list ?? ''),
  )
}

/**
 * Quotes an argument for both PowerShell and cmd.exe, which agree on double quotes and on `""` inside them. They have no common escape for
 * the characters that either would interpret there, so those get PowerShell's. cmd.exe leaves such an escape undecoded, but still reads
 * one word and executes none of it.
 */
export function quoteForWindows(argument: string): string {
  // PowerShell splits a word with one leading dash at a dot or colon.
  if (/^(?!-[^-].*[.:])[\w+=:./\\-]+$/.test(argument)) return argument
  // cmd.exe expands `%NAME%` and `%NAME:`, a backslash escapes the quote after it, and PowerShell accepts typographic quotes.
  const special = /[$`\u201c-\u201e\p{Cc}\p{Cf}\p{Zl}\p{Zp}]|%(?=.*[%:])|\\(?="|$)/gsu
  const escaped = argument.replace(special, (one) => one.replace(/./gs, (unit) => `$([char]${unit.charCodeAt(0)})`))
  return `"${escaped.replaceAll('"', '""')}"`
}

/**
 * Quotes an argument for a POSIX shell. Control and invisible characters become `$'...'` escapes, so they cannot drive the terminal.
 * A shell without that syntax, such as dash, leaves the escapes undecoded, but still reads one word and executes none of it.
 */
function quoteForPosix(argument: string): string {
  // zsh expands a leading `=`.
  if (/^(?!=)[\w@%+=:,./-]+$/.test(argument)) return argument
  if (escapeInvisible(argument) === argument) return `'${argument.replaceAll("'", "'\\''")}'`
  const characters = [...argument].map((one) => (/['\\]/.test(one) || escapeInvisible(one) !== one ? escapeBytes(one) : one))
  return `$'${characters.join('')}'`
}

/** Matches a flag with an argument that `shellQuote` has put in quotes. */
export const quotedOptionPattern: RegExp = isWindows() ? /--[a-z-]+ (?:"[^"]*")+/ : /--[a-z-]+ \$?'[^']*'(?:(?:\\'|"\$\w+")'[^']*')*/

/**
 * Escapes each UTF-8 byte of a character in octal. Octal escapes have a fixed maximum length in every shell, and bytes do not depend on the
 * locale.
 */
function escapeBytes(character: string): string {
  return [...new TextEncoder().encode(character)].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('')
}
