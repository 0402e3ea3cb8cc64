import { randomUUID } from 'node:crypto'
import { closeSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, join } from 'node:path'

/** Loads a library on first use. Most commands import this file, but write nothing. */
const load = createRequire(import.meta.url)

/**
 * Writes a file through a temporary file and a rename, so that readers never see partial contents. An existing file keeps its permissions
 * and any symbolic link to it. No temporary file is left behind after an error or a signal.
 * @param flush makes the write durable: a power failure leaves the old file or the new one, and the new one once this function has returned
 */
export function writeFileAtomically(path: string, text: string | Uint8Array, { flush = false }: { readonly flush?: boolean } = {}): void {
  const { sync: replaceFile } = load('write-file-atomic') as typeof import('write-file-atomic')
  // Node ignores SIGXFSZ, so that a write beyond `ulimit -f` throws. The library's listener would leave the signal fatal.
  if (process.listenerCount('SIGXFSZ') === 0) process.on('SIGXFSZ', () => {})
  // The library catches signals only while it writes, and would drop one that the event loop has not seen by then. The first of these two
  // turns may end before the loop polls for signals.
  const stopCatching = (load('signal-exit') as typeof import('signal-exit')).onExit(() => {})
  setImmediate(() => setImmediate(stopCatching))
  // The library's own write ignores a short count, so on a full disk it would replace the file with a part of the text.
  replaceFile(path, '', { fsync: flush, tmpfileCreated: (temporary) => writeFileSync(temporary, text) })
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
  const temporary = join(dirname(path), `.${basename(path)}.${randomUUID()}.tmp`)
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
