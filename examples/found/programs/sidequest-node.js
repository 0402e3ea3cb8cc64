/** An engine of Sidequest that uses no child process or thread. The node `worker` adds one job and runs it. */
const { Engine, releaseStaleJobs } = await import(process.env.PACKAGE)
const engine = new Engine()
const backend = { driver: process.env.PACKAGE.replace('sidequest', 'sidequest-postgres'), config: 'postgres://app@db/app' }
await engine.configure({ backend, fork: false, runner: 'inline', skipMigration: true })

if (process.env.HOSTNAME === 'worker') {
  const script = new URL('sidequest-job.js', import.meta.url).href
  await engine
    .getBackend()
    .createNewJob({ queue: 'default', script, class: 'Work', args: [], constructor_args: [], state: 'waiting', attempt: 0 })
  await engine.start()
}

export const scan = () => releaseStaleJobs(engine.getBackend(), 600_000, 60_000)
