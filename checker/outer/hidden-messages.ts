/**
 * Finds failure messages that are used as conditions, as in `isSolvent(s) && isBalanced(s)`. A message is truthy, so the violation leaves
 * no sign in the result, and only the source reveals it.
 */
import { badModel } from '../../core/errors.ts'

/** Matches a comment, or a string literal, which is then in the group. */
const commentsAndStrings = /\/\/.*|\/\*[\s\S]*?\*\/|('(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`)/g
/** Stands for a literal of several words in the text that `maskLiterals` returns. */
const message = '§'
/** Matches the end of an expression whose alternative is a message. */
const endsInMessage = /(?:\|\|\s*§|\?\s*(?:true|!0)\s*:\s*§|\?\s*§\s*:\s*(?:true|!0))[\s;]*$/
/** Matches the closing parenthesis of an expression that is the condition of `&&` or `?`. */
const usedAsCondition = /\)\s*(?:&&|\?(?![.?]))/g
/** Matches a name that is called, also as a compiler writes it: `(0, module.name)`. A method has no match, unless it is of a module. */
const callee = /(?:(?<![\w$.])(?:(?:__v\w+|import_\w+|\w+_\d+)\.)?([\w$]+)|\(0,\s*[\w$]+\.([\w$]+)\)|[)\]]|\.[\w$]+)$/

/**
 * Examines one of the user's functions.
 * @param named the values of the outer variables that it names
 * @throws UserError `bad-model` if it uses a failure message as a condition
 */
export function rejectHiddenMessages(model: string, source: string, named: ReadonlyMap<string, unknown>): void {
  const text = maskLiterals(source)
  for (const { index: close } of text.matchAll(usedAsCondition)) {
    const open = findOpening(text, close)
    const inside = text.slice(open + 1, close)
    const [called = '', direct, ofModule] = callee.exec(text.slice(Math.max(0, open - 100), open)) ?? []
    const name = direct ?? ofModule ?? ''
    const isGroup = called === '' || name === 'return'
    const before = text.slice(0, isGroup ? open : open - called.length)
    // An operator that binds more tightly, as in `true === check(s)`, has consumed the message.
    if (/(?:[=!]=|[+<]|\btypeof)\s*$/.test(before)) continue
    if (!(isGroup || name === 'everyOf' ? endsInMessage.test(inside) : mayReturnMessage(named.get(name)))) continue
    const shown = isGroup ? "(… || 'message')" : `${name}(…)`
    throw badModel(
      `model ${model} uses \`${shown}\` as a condition, but its failure message counts as true, which hides the violation. Compare it ` +
        `with \`=== true\`, or give the conditions of a property as a record of parts. It is in: ${source.replace(/\s+/g, ' ').slice(0, 160)}`,
    )
  }
}

/** Returns whether a function returns `true` or a message. */
function mayReturnMessage(value: unknown): boolean {
  if (typeof value !== 'function') return false
  const text = maskLiterals(Function.prototype.toString.call(value)).trimEnd()
  const last = text.replace(/[\s;]*\}$/, '')
  const results = text.endsWith('}') ? [...last.matchAll(/\breturn\b([^;\n]*)/g)].map(([, result = '']) => result.trim()) : [text]
  const isWrapper = /(?:=>|\breturn)\s*(?:everyOf|\(0,\s*[\w$]+\.everyOf\))\(.*\|\|\s*§\s*\)$/s.test(last)
  return isWrapper || endsInMessage.test(last) || (results.includes(message) && results.some((result) => /^(?:true|!0)$/.test(result)))
}

/** Removes comments and the contents of strings, whose parentheses would mislead. */
function maskLiterals(source: string): string {
  return source.replace(commentsAndStrings, (_, literal?: string) => (literal === undefined ? '' : /\S \S/.test(literal) ? message : "''"))
}

/** Returns the index of the parenthesis that the one at `close` closes. */
function findOpening(text: string, close: number): number {
  let depth = 0
  for (let at = close; at > 0; at--) {
    if (text[at] === ')') depth++
    else if (text[at] === '(' && --depth === 0) return at
  }
  return 0
}
