// A service that refuses to start if a shutdown has left its socket behind and its process ID has been reused.
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'

const stoppedId = existsSync('stopped.pid') ? Number(readFileSync('stopped.pid', 'utf8')) : null
if (stoppedId === process.pid && existsSync('daemon.sock')) throw new Error('already running')
rmSync('daemon.sock', { force: true })
createServer().listen('daemon.sock')

process.on('SIGTERM', () => {
  writeFileSync('stopped.pid', String(process.pid))
  process.exit(0)
})
