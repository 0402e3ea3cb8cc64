/** Finds the processes and shared memory that a test has left behind, through Linux's /proc. */
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'

export interface RunningProcess {
  readonly pid: number
  readonly parent: number
  readonly command: string
}

/** Whether /proc is available. */
export const hasProcessList: boolean = existsSync('/proc/self/environ')

/** Returns the live processes whose command line, environment or working directory mentions `folder`, including orphans. */
export function processesOf(folder: string): readonly RunningProcess[] {
  return readdirSync('/proc').flatMap((name) => {
    if (!/^\d+$/.test(name) || Number(name) === process.pid) return []
    try {
      const [command, stat] = [textOf(`/proc/${name}/cmdline`), textOf(`/proc/${name}/stat`)]
      const usesFolder = [command, textOf(`/proc/${name}/environ`), readlinkSync(`/proc/${name}/cwd`)].some((text) => text.includes(folder))
      // The state and the parent PID follow the parenthesized program name.
      const [state, parent] = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
      return usesFolder && state !== 'Z'
        ? [{ pid: Number(name), parent: Number(parent), command: command.replaceAll('\0', ' ').trim() }]
        : []
    } catch {
      // The process has exited, or belongs to another user.
      return []
    }
  })
}

/** Returns the IDs of the System V shared memory segments that these processes created. Segments can outlive their creators. */
export function segmentsOf(pids: readonly number[]): readonly number[] {
  const [, ...lines] = textOf('/proc/sysvipc/shm').trim().split('\n')
  const rows = lines.map((line) => line.trim().split(/\s+/).map(Number))
  return rows.flatMap(([, id = 0, , , creator = 0]) => (pids.includes(creator) ? [id] : []))
}

function textOf(file: string): string {
  return readFileSync(file, 'utf8')
}
