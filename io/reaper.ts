import { type ChildProcess, spawn } from 'node:child_process'

/**
 * The reaper's program. Each input line registers (`+`) or releases (`-`) a resource: `+ pid 7`, `- folder /tmp/x`, `+ segment
 * /tmp/x/postmaster.pid`. A PID stands for its process group. The seventh line of PostgreSQL's `postmaster.pid` holds the key and ID of its
 * shared memory segment.
 */
const script = `
const { execFileSync } = require('node:child_process')
const { readFileSync, rmSync } = require('node:fs')
const kept = new Set()
let rest = ''
process.stdin.on('data', (chunk) => {
  const lines = (rest + chunk).split('\\n')
  rest = lines.pop()
  for (const line of lines) line[0] === '+' ? kept.add(line.slice(2)) : kept.delete(line.slice(2))
})
process.stdin.on('end', () => {
  const of = (kind) => [...kept].filter((one) => one.startsWith(kind)).map((one) => one.slice(kind.length))
  for (const pid of of('pid ')) try { process.kill(-pid, 'SIGKILL') } catch {}
  for (const note of of('segment ')) try {
    const [, id] = readFileSync(note, 'utf8').split('\\n')[6].trim().split(/ +/)
    execFileSync('ipcrm', ['-m', id], { stdio: 'ignore' })
  } catch {}
  const remove = () => of('folder ').forEach((folder) => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }))
  remove()
  // Remove again in case a dying process wrote more files.
  if (of('pid ').length > 0) setTimeout(remove, 500)
})
`

/**
 * Cleans up the servers that a run started, even if this process is killed. A detached child process, which Ctrl-C does not reach, waits
 * for its stdin to close. It then kills the registered process groups and removes the registered directories and System V shared memory
 * segments, which a killed server would leak.
 */
export class ProcessReaper {
  readonly #child: ChildProcess

  constructor() {
    this.#child = spawn(process.execPath, ['-e', script], { stdio: ['pipe', 'ignore', 'ignore'], detached: true, cwd: '/' })
    this.#child.unref()
    // If the reaper has died, the run should still continue.
    this.#child.stdin?.on('error', () => {})
  }

  register(kind: 'pid' | 'segment' | 'folder', name: string | number): void {
    this.#child.stdin?.write(`+ ${kind} ${name}\n`)
  }

  release(kind: 'pid' | 'folder', name: string | number): void {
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
