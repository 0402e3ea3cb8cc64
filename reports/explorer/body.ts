import type { IncomingMessage } from 'node:http'

/** The size limit of a request body. Large enough for the digests of all states visited in a session. */
export const maxBodyBytes: number = 4 * 2 ** 20

/** Reads a request body as UTF-8. Stops reading and resolves to null if it exceeds `maxBodyBytes`. */
export function readBody(request: IncomingMessage): Promise<string | null> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    let size = 0
    request.on('data', (chunk: Buffer) => {
      size += chunk.length
      if (size <= maxBodyBytes) chunks.push(chunk)
      else {
        request.pause()
        resolve(null)
      }
    })
    request.once('end', () => resolve(Buffer.concat(chunks).toString('utf8')))
    request.once('error', reject)
  })
}
