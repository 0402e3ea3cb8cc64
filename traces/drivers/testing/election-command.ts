import { fileURLToPath } from 'node:url'

/** Returns the shell command of the test driver, with the switches of its bugs and faults. */
export function electionDriver(...switches: readonly string[]): string {
  return `'${process.execPath}' '${fileURLToPath(new URL('election-driver.mjs', import.meta.url))}' ${switches.join(' ')}`.trim()
}
