import { UserError } from '../core/errors.ts'

/**
 * Rejects a feature on Windows. Private servers and Maelstrom nodes are controlled through process groups and signals, which Windows does
 * not have.
 * @throws UserError `bad-option` on Windows
 */
export function requirePosix(feature: string, remedy = 'run it in WSL'): void {
  if (process.platform === 'win32') throw new UserError('bad-option', `${feature} requires Linux or macOS; on Windows, ${remedy}`)
}
