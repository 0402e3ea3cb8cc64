/** Reads the parameter list of a user's function, for the checks that depend on which arguments it uses. */

/**
 * Returns whether a function may read the argument at an index. `length` omits a rest parameter and all parameters from the first default
 * on, and a wrapper may forward `arguments`. The result is therefore false only if the source text shows a shorter list.
 */
export function mayReadArgument(f: (...given: never[]) => unknown, index: number): boolean {
  if (f.length > index) return true
  const source = Function.prototype.toString.call(f)
  if (source.includes('[native code]')) return f.length === 0
  if (/\barguments\b/.test(source)) return true
  return listParameters(source).some((text, position) => text.includes('...') || (position >= index && text !== ''))
}

/** Returns whether a function declares a parameter only to reach a later one, as `(node, _, key) => ...` does. */
export function skipsArgument(f: (...given: never[]) => unknown, index: number): boolean {
  if (f.length <= index + 1) return false
  const source = Function.prototype.toString.call(f)
  const name = listParameters(source)[index]
  return source.split(/[^\w$]+/).filter((word) => word === name).length === 1
}

/** Returns the text of each parameter, in which `#` stands for anything in brackets. */
function listParameters(source: string): string[] {
  // Nested brackets are collapsed, so that the first `)` ends the list and each comma before it ends a parameter.
  let list = /^[\w$\s]+=>/.test(source) ? '' : source.slice(source.indexOf('(') + 1)
  for (let outer = ''; outer !== list; ) [outer, list] = [list, list.replace(/\([^()]*\)|\[[^[\]]*\]|\{[^{}]*\}/g, '#')]
  return list
    .slice(0, list.indexOf(')'))
    .split(',')
    .map((text) => text.trim())
}
