/** Shortens `process client 0` to `client 0` in an explanation. Replay histories use actor names as process IDs. */
export function shortenClientNames(explanation: string): string {
  return explanation.replace(/\bprocess (?=(client|user) \d)/g, '')
}
