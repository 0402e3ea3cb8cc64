/** What a script beside this file prints as JSON, in a process of its own, so that memory and warm-up are its own too. */
import { execFile, execFileSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'

const root = resolve(import.meta.dirname, '..')

type ScriptArguments = readonly (string | number)[]

export function child<Figures>(script: string, args: ScriptArguments): Figures {
  return JSON.parse(
    execFileSync(process.execPath, command(script, args), { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }),
  ) as Figures
}

/** The same while others run. */
export async function childLater<Figures>(script: string, args: ScriptArguments): Promise<Figures> {
  const { stdout } = await promisify(execFile)(process.execPath, command(script, args), { cwd: root })
  return JSON.parse(stdout) as Figures
}

function command(script: string, args: ScriptArguments): string[] {
  return ['--import', 'tsx', join(import.meta.dirname, script), ...args.map(String)]
}
