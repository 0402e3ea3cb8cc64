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
  // Nested brackets are collapsed, so that the first `)` ends the list and each comma before it ends a parameter.
  let list = /^[\w$\s]+=>/.test(source) ? '' : source.slice(source.indexOf('(') + 1)
  for (let outer = ''; outer !== list; ) [outer, list] = [list, list.replace(/\([^()]*\)|\[[^[\]]*\]|\{[^{}]*\}/g, '_')]
  const parameters = list.slice(0, list.indexOf(')')).split(',')
  return parameters.some((text, position) => text.includes('...') || (position >= index && text.trim() !== ''))
}
