/** Runs benchmark scripts in separate processes, so that runs share neither memory nor JIT warm-up. */
import { execFile, execFileSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'

const root = resolve(import.meta.dirname, '..')

type ScriptArguments = readonly (string | number)[]

/** Runs a script of this folder and returns its stdout, parsed as JSON. */
export function runChild<Figures>(script: string, args: ScriptArguments): Figures {
  return JSON.parse(
    execFileSync(process.execPath, nodeArguments(script, args), { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }),
  ) as Figures
}

/** Like `runChild`, but asynchronous, so that several scripts can run at once. */
export async function runChildAsync<Figures>(script: string, args: ScriptArguments): Promise<Figures> {
  const { stdout } = await promisify(execFile)(process.execPath, nodeArguments(script, args), { cwd: root })
  return JSON.parse(stdout) as Figures
}

function nodeArguments(script: string, args: ScriptArguments): string[] {
  return ['--import', 'tsx', join(import.meta.dirname, script), ...args.map(String)]
}
