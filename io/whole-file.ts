import { randomUUID } from 'node:crypto'
import { closeSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'

/**
 * Writes a file through a temporary file and a rename, so that readers never see partial contents. No temporary file is left behind after
 * an error, SIGINT, SIGTERM or SIGHUP.
 * @param flush makes the write durable: a power failure leaves the old file or the new one, and the new one once this function has returned
 */
export function writeFileAtomically(path: string, text: string, { flush = false }: { readonly flush?: boolean } = {}): void {
  const unfinished = join(dirname(path), `.${basename(path)}.${randomUUID()}.tmp`)
  delaySignals()
  try {
    writeFileSync(unfinished, text, { flush })
    renameSync(unfinished, path)
  } catch (error) {
    rmSync(unfinished, { force: true })
    throw error
  }
  if (flush) syncDirectory(dirname(path))
}

/** A rename is durable only once its directory has been synced. */
function syncDirectory(path: string): void {
  // Windows cannot open a directory.
  if (process.platform === 'win32') return
  const fd = openSync(path, 'r')
  try {
    fsyncSync(fd)
  } catch (error) {
    // Some network and FUSE file systems cannot sync a directory.
    if (!['EINVAL', 'ENOTSUP'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
  } finally {
    closeSync(fd)
  }
}

const endings = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

let writes = 0

/** Catches termination signals until the event loop has polled for them after the synchronous write, then lets them take effect. */
function delaySignals(): void {
  if (writes === 0) for (const signal of endings) process.on(signal, resume)
  writes += 1
  // Wait two turns, since the first may end before the loop polls for signals.
  setImmediate(() =>
    setImmediate(() => {
      writes -= 1
      if (writes === 0) stop()
    }),
  )
}

function resume(signal: NodeJS.Signals): void {
  stop()
  if (process.listenerCount(signal) === 0) process.kill(process.pid, signal)
}

function stop(): void {
  for (const signal of endings) process.off(signal, resume)
}
