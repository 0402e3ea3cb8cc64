import { type ChildProcess, spawn } from 'node:child_process'
import { script } from './reaper.embedded.ts'

/**
 * Cleans up the servers that a run started, even if this process is killed. A detached child process, which Ctrl-C does not reach, waits
 * for its stdin to close. It then kills the registered processes and groups, and removes the directories and System V shared memory
 * segments, which a killed server would leak.
 */
export class ProcessReaper {
  readonly #child: ChildProcess

  constructor() {
    this.#child = spawn(process.execPath, ['-e', script], { stdio: ['pipe', 'ignore', 'ignore'], detached: true, cwd: '/' })
    this.#child.unref()
    // If the reaper has died, the run should still continue.
    this.#child.on('error', () => {})
    this.#child.stdin?.on('error', () => {})
  }

  register(kind: 'pid' | 'process' | 'segment' | 'folder', name: string | number): void {
    this.#child.stdin?.write(`+ ${kind} ${name}\n`)
  }

  /**
   * Registers a CommonJS script that removes something from a server, and returns a function that releases it.
   * @param input reaches the script as JSON on stdin, since it may hold a password
   */
  registerScript(source: string, input: unknown): () => void {
    const entry = `script ${JSON.stringify([source, input])}\n`
    this.#child.stdin?.write(`+ ${entry}`)
    return () => void this.#child.stdin?.write(`- ${entry}`)
  }

  release(kind: 'pid' | 'process' | 'folder', name: string | number): void {
    this.#child.stdin?.write(`- ${kind} ${name}\n`)
  }

  /** Cleans up all resources that are still registered, and resolves when the reaper has exited. */
  end(): Promise<void> {
    return new Promise((resolve) => {
      this.#child.once('exit', () => resolve())
      this.#child.ref()
      this.#child.stdin?.end()
    })
  }
}
