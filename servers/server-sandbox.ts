/** Runs private servers in a temporary directory, and guarantees that their processes and files are cleaned up. */

import { type ChildProcess, spawn } from 'node:child_process'
import { chmodSync, chownSync, closeSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { clock } from '../core/clock.ts'
import { redact } from '../core/redact.ts'
import { requirePosix } from '../io/posix.ts'
import type { RunAsUser } from '../io/programs.ts'
import { ProcessReaper } from '../io/reaper.ts'
import { type ReservedPort, reservePort } from './ports.ts'

export interface ServerOptions {
  /** The server's name in messages and in its log file's name. */
  readonly name: string
  readonly command: string
  readonly args: readonly string[]
  /** The working directory. Defaults to the sandbox's directory. */
  readonly folder?: string
  readonly env?: Readonly<Record<string, string>>
  readonly owner?: RunAsUser | null
  /** A file that identifies a shared memory segment to remove after the server is killed, such as PostgreSQL's `postmaster.pid`. */
  readonly segmentNote?: string
  /** Returns whether the server is ready, and is polled until it is. A rejection counts as false. */
  readonly isReady: () => Promise<boolean>
  /** The startup timeout. Defaults to two minutes. */
  readonly readyWithinMs?: number
}

/** A running database server and its loopback port. */
export interface DatabaseServer {
  readonly port: number
  readonly server: PrivateServer
}

/** The error for a private server that failed to start or to reach a required state. */
export class ServerError extends Error {
  override readonly name = 'ServerError'

  constructor(message: string, options?: ErrorOptions) {
    super(redact(message), options)
  }
}

const maxRestartAttempts = 20

/**
 * Owns a temporary directory, reserved ports and server processes. All processes and files are registered with a `ProcessReaper`, which
 * removes them if this process dies before calling `close`.
 */
export class ServerSandbox {
  readonly folder: string
  readonly #guard: ProcessReaper
  readonly #servers = new Set<PrivateServer>()
  readonly #ports = new Set<ReservedPort>()

  /** @throws UserError `bad-option` on Windows */
  constructor(name: string) {
    requirePosix(`a private ${name} server`)
    this.#guard = new ProcessReaper()
    this.folder = mkdtempSync(join(tmpdir(), `counterpoint-${name}-`))
    this.#guard.register('folder', this.folder)
    chmodSync(this.folder, 0o755)
  }

  /** Creates a subdirectory for one server, owned by `owner` if given, and returns its path. */
  makeFolder(name: string, owner: RunAsUser | null = null): string {
    const folder = join(this.folder, name)
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    if (owner !== null) chownSync(folder, owner.uid, owner.gid)
    return folder
  }

  /** Returns a free loopback port, which stays reserved until this sandbox is closed. */
  async freePort(): Promise<number> {
    const reserved = await reservePort()
    this.#ports.add(reserved)
    return reserved.port
  }

  /**
   * Starts a server and waits until it is ready.
   *
   * @throws ServerError if it exits or is not ready in time
   */
  async start(options: ServerOptions): Promise<PrivateServer> {
    const server = new PrivateServer(options, this)
    this.#servers.add(server)
    if (options.segmentNote !== undefined) this.#guard.register('segment', options.segmentNote)
    this.#guard.register('pid', server.pid)
    server.begin()
    void server.ended.then(() => this.#guard.release('pid', server.pid))
    try {
      await server.ready()
    } catch (error) {
      await server.kill()
      throw error
    }
    return server
  }

  /**
   * Kills a server, and starts it again with the same data and port. The children of the old process may briefly keep it from starting.
   *
   * @throws ServerError if it does not start
   */
  async restart(server: PrivateServer): Promise<void> {
    await server.kill()
    for (let attempt = 1; ; attempt++) {
      try {
        return void (await this.start(server.options))
      } catch (error) {
        if (attempt === maxRestartAttempts) throw error
        await sleep(100 * attempt)
      }
    }
  }

  /** Kills all servers and releases the ports. Removes the directory unless `keep` is set. */
  async close({ keep = false }: { readonly keep?: boolean } = {}): Promise<void> {
    await Promise.all([...this.#servers].map((server) => server.kill()))
    for (const reserved of this.#ports) reserved.release()
    this.#ports.clear()
    if (keep) this.#guard.release('folder', this.folder)
    await this.#guard.end()
    // Remove the directory here too, so that a failure to do so is reported.
    if (!keep) rmSync(this.folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 50 })
  }
}

/** A server process in its own process group, with its output in a log file. Create it with `ServerSandbox.start`. */
export class PrivateServer {
  readonly pid: number
  readonly ended: Promise<void>
  readonly options: ServerOptions
  readonly #child: ChildProcess
  readonly #log: string
  #hasEnded = false

  constructor(options: ServerOptions, sandbox: Pick<ServerSandbox, 'folder'>) {
    const { name, command, args, folder = sandbox.folder, env = {}, owner = null } = options
    this.options = options
    this.#log = join(sandbox.folder, `${name}.log`)
    const log = openSync(this.#log, 'a')
    this.#child = spawn('/bin/sh', ['-c', waitThenExecScript, 'sh', command, ...args], {
      cwd: folder,
      env: { ...process.env, ...env },
      stdio: ['pipe', log, log],
      // Use a separate process group so that Ctrl-C does not kill the server before an orderly teardown.
      detached: true,
      ...(owner ?? {}),
    })
    closeSync(log)
    this.pid = this.#child.pid ?? -1
    this.ended = new Promise((resolve) => {
      const end = (): void => {
        this.#hasEnded = true
        resolve()
      }
      this.#child.once('exit', end)
      this.#child.once('error', end)
    })
    // Ignore EPIPE if the shell exits before `begin` is called.
    this.#child.stdin?.on('error', () => {})
  }

  /**
   * Lets the waiting shell exec the server. The delay allows the PID to be registered for cleanup first; the shell exits if this process
   * dies before then.
   */
  begin(): void {
    this.#child.stdin?.end('\n')
  }

  /** The last five lines of output, excluding stack frames, which would crowd out the error message. */
  get recentOutput(): string {
    const lines = readFileSync(this.#log, 'utf8').trimEnd().split('\n')
    return lines
      .filter((line) => !/^\s+at /.test(line))
      .slice(-5)
      .join('\n')
  }

  async ready(): Promise<void> {
    const { name, isReady, readyWithinMs = 120_000 } = this.options
    const deadline = clock.wall() + readyWithinMs
    while (!(await isReady().catch(() => false))) {
      if (this.#hasEnded) throw new ServerError(`${name} exited during startup: ${this.recentOutput}`)
      if (clock.wall() > deadline) throw new ServerError(`${name} was not ready after ${readyWithinMs / 1000} s: ${this.recentOutput}`)
      await sleep(5)
    }
  }

  /** Suspends the process. Incoming data is buffered by the kernel. */
  pause(): void {
    this.#signal('SIGSTOP')
  }

  resume(): void {
    this.#signal('SIGCONT')
  }

  /** Simulates a crash with SIGKILL. Data already written to files survives. */
  async kill(): Promise<void> {
    if (this.#hasEnded) return
    this.#signal('SIGKILL')
    await this.ended
  }

  #signal(signal: NodeJS.Signals): void {
    if (this.#hasEnded) return
    try {
      process.kill(-this.pid, signal)
    } catch {
      // The process has already exited.
    }
  }
}

/** A shell script that waits for a line on stdin and then execs its arguments. It exits if stdin closes first. */
const waitThenExecScript = 'read -r _ && exec "$@" < /dev/null'

/** The resources of one run on real servers, which are released when it ends. */
export interface ServerResources {
  /** Returns the sandbox for private servers, creating it on first use. */
  readonly sandbox: () => ServerSandbox
  /** A unique name for objects created on a server. */
  readonly name: string
  /** Registers a resource to close after the servers have stopped, and returns it. */
  readonly closeLater: <T extends { close(): Promise<void> }>(what: T) => T
}
