/**
 * The reaper's process. Each input line registers (`+`) or releases (`-`) a resource: `+ pid 7`, `- folder /tmp/x`, `+ segment
 * /tmp/x/postmaster.pid`. A `pid` stands for its process group, and a `process` only for itself. A `script` is followed by its source
 * and input as JSON. At the end of the input, the reaper destroys what is still registered.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'

const registered = new Set<string>()
let partial = ''

process.stdin.setEncoding('utf8').on('data', (chunk: string) => {
  const lines = (partial + chunk).split('\n')
  partial = lines.pop() ?? ''
  for (const line of lines)
    if (line.startsWith('+')) registered.add(line.slice(2))
    else registered.delete(line.slice(2))
})

process.stdin.on('end', () => {
  destroyAll('pid', (pid) => process.kill(-Number(pid), 'SIGKILL'))
  destroyAll('process', (pid) => process.kill(Number(pid), 'SIGKILL'))
  destroyAll('segment', removeSegment)
  destroyAll('folder', removeFolder)
  destroyAll('script', runScript)
  // Remove again in case a dying process wrote more files.
  if (listRegistered('pid').length > 0) setTimeout(() => destroyAll('folder', removeFolder), 500)
})

function listRegistered(kind: string): string[] {
  return [...registered].filter((one) => one.startsWith(`${kind} `)).map((one) => one.slice(kind.length + 1))
}

function destroyAll(kind: string, destroy: (name: string) => void): void {
  for (const name of listRegistered(kind))
    try {
      destroy(name)
    } catch {
      // The resource may be gone already, and nobody is left to report a failure to.
    }
}

/** Removes the shared memory segment of a PostgreSQL server. The seventh line of its `postmaster.pid` holds the segment's key and ID. */
function removeSegment(pidFile: string): void {
  const id = readFileSync(pidFile, 'utf8').split('\n')[6]?.trim().split(/ +/)[1]
  if (id !== undefined) execFileSync('ipcrm', ['-m', id], { stdio: 'ignore' })
}

function removeFolder(folder: string): void {
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
}

function runScript(entry: string): void {
  const [source, input] = JSON.parse(entry) as [string, unknown]
  execFileSync(process.execPath, ['-e', source], { input: JSON.stringify(input), timeout: 60_000 })
}
