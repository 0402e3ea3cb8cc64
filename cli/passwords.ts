/** Pages and logs are mailed and attached: nobody's password goes into them. */

const credentials = /(:\/\/[^/@:]*):[^/]*@/

export function withoutPassword(url: string): string {
  return url.replace(credentials, '$1@')
}

/** A text that may quote these arguments, such as the error for an address in the wrong place. */
export function withoutPasswordsOf(argv: readonly string[], text: string): string {
  const given = argv.flatMap((argument) => credentials.exec(argument)?.[0] ?? [])
  return given.reduce((rest, secret) => rest.replaceAll(secret, withoutPassword), text)
}
