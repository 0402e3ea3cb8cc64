import { randomUUID } from 'node:crypto'
import { chmodSync, closeSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'

/**
 * Writes a file through a temporary file and a rename, so that readers never see partial contents. No temporary file is left behind after
 * an error, SIGINT, SIGTERM or SIGHUP.
 * @param flush makes the write durable: a power failure leaves the old file or the new one, and the new one once this function has returned
 * @param mode the exact permissions of the file, whatever the umask
 */
export function writeFileAtomically(
  path: string,
  text: string | Uint8Array,
  { flush = false, mode }: { readonly flush?: boolean; readonly mode?: number } = {},
): void {
  const temporary = temporaryPathFor(path)
  delaySignals()
  try {
    writeFileSync(temporary, text, { flush })
    if (mode !== undefined) chmodSync(temporary, mode)
    renameSync(temporary, path)
  } catch (error) {
    rmSync(temporary, { force: true })
    throw error
  }
  if (flush) syncDirectory(dirname(path))
}

/**
 * Like `writeFileAtomically`, for text that may not fit in memory. The caller must handle termination signals.
 * @param produce passes the text to `write` in pieces. If it throws or returns `null`, an existing file stays as it is.
 */
export async function streamFileAtomically<T>(
  path: string,
  produce: (write: (text: string) => void) => Promise<T | null>,
): Promise<T | null> {
  const temporary = temporaryPathFor(path)
  const removeTemporary = (): void => rmSync(temporary, { force: true })
  const fd = openSync(temporary, 'wx')
  process.on('exit', removeTemporary)
  try {
    let buffered = ''
    const value = await produce((text) => {
      buffered += text
      if (buffered.length < bufferLength) return
      writeFileSync(fd, buffered)
      buffered = ''
    })
      .then((produced) => {
        writeFileSync(fd, buffered)
        return produced
      })
      .finally(() => closeSync(fd))
    if (value !== null) renameSync(temporary, path)
    return value
  } finally {
    process.off('exit', removeTemporary)
    removeTemporary()
  }
}

/** The number of characters that are collected for one write. */
const bufferLength = 1 << 16

function temporaryPathFor(path: string): string {
  return join(dirname(path), `.${basename(path)}.${randomUUID()}.tmp`)
}

/** Flushes a directory to disk. A rename is durable only once its directory has been synced. */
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

const terminationSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

let pendingWrites = 0

/** Catches termination signals until the event loop has polled for them after the synchronous write, then lets them take effect. */
function delaySignals(): void {
  if (pendingWrites === 0) for (const signal of terminationSignals) process.on(signal, reraiseSignal)
  pendingWrites += 1
  // Wait two turns, since the first may end before the loop polls for signals.
  setImmediate(() =>
    setImmediate(() => {
      pendingWrites -= 1
      if (pendingWrites === 0) removeHandlers()
    }),
  )
}

/** Sends a delayed signal again so that its default action applies, unless the process has another listener for it. */
function reraiseSignal(signal: NodeJS.Signals): void {
  removeHandlers()
  if (process.listenerCount(signal) === 0) process.kill(process.pid, signal)
}

function removeHandlers(): void {
  for (const signal of terminationSignals) process.off(signal, reraiseSignal)
}
