/** Follows the bytes of one HTTP/1.1 message (RFC 9112) far enough to know its head and its end, and the body of a request. */
export class MessageScanner {
  /** The words of the request line or status line, once the head is complete. Interim responses are skipped. */
  startLine: readonly string[] | undefined
  /** Whether the message is a stream of server-sent events, which need not end. */
  isEventStream = false
  /** The message's headers, keyed by lowercase name. The map is empty until the head is complete. */
  headers: ReadonlyMap<string, string> = new Map()
  /** The parts of the body so far; absent for a response. */
  readonly body: Buffer[] | undefined
  readonly #expectsBody: (startLine: readonly string[]) => 'never' | 'if-declared' | 'always'
  #state: 'head' | 'body' | 'chunk-size' | 'trailers' | 'complete' = 'head'
  /** The bytes of body or chunk data that come before the next line. */
  #remaining = 0
  /** The unfinished line, and the finished lines of the head. */
  #line = ''
  #head: string[] = []

  /** @param request the request, if this message is its response */
  constructor(request?: MessageScanner) {
    this.body = request === undefined ? [] : undefined
    this.#expectsBody = ([, status = '']) =>
      request === undefined ? 'if-declared' : request.startLine?.[0] === 'HEAD' || /^(101|204|304)$/.test(status) ? 'never' : 'always'
  }

  /** Whether the whole message has been scanned. It remains false for a response whose body ends with its connection. */
  get isComplete(): boolean {
    return this.#state === 'complete'
  }

  scan(bytes: Buffer): void {
    for (let at = 0; at < bytes.length && this.#state !== 'complete'; ) {
      if (this.#remaining > 0) {
        const length = Math.min(this.#remaining, bytes.length - at)
        const dataLength = this.#state === 'body' ? length : Math.min(length, Math.max(0, this.#remaining - '\r\n'.length))
        this.body?.push(Buffer.from(bytes.subarray(at, at + dataLength)))
        at += length
        this.#remaining -= length
        if (this.#remaining === 0 && this.#state === 'body') this.#state = 'complete'
        continue
      }
      const end = bytes.indexOf('\n', at)
      this.#line += bytes.toString('latin1', at, end < 0 ? bytes.length : end)
      if (end < 0) return
      at = end + 1
      this.#takeLine(this.#line.trim())
      this.#line = ''
    }
  }

  #takeLine(line: string): void {
    if (this.#state === 'chunk-size') {
      const size = Number.parseInt(line, 16)
      if (size > 0) this.#remaining = size + '\r\n'.length
      else this.#state = 'trailers'
    } else if (this.#state === 'trailers') {
      if (line === '') this.#state = 'complete'
    } else if (line === '') this.#takeHead(this.#head.splice(0))
    else this.#head.push(line)
  }

  #takeHead([first = '', ...fields]: readonly string[]): void {
    if (/^HTTP\S+ 1(?!01)/.test(first)) return
    const headers = new Map(fields.map((field) => [field.split(':', 1).join().toLowerCase(), field.replace(/^[^:]*:\s*/, '')]))
    this.headers = headers
    this.startLine = first.split(' ')
    this.isEventStream = headers.get('content-type')?.includes('text/event-stream') ?? false
    const body = this.#expectsBody(this.startLine)
    if (body === 'never') this.#state = 'complete'
    else if (/chunked/i.test(headers.get('transfer-encoding') ?? '')) this.#state = 'chunk-size'
    else {
      this.#remaining = Number(headers.get('content-length') ?? (body === 'always' ? Number.POSITIVE_INFINITY : 0))
      this.#state = this.#remaining > 0 ? 'body' : 'complete'
    }
  }
}
