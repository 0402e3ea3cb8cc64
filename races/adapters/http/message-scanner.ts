import { HTTPParser } from 'http-parser-js'
import { listPairs } from '../redis/commands.ts'

// The default drops the high bit of each byte of a head.
HTTPParser.encoding = 'latin1'

/** The value by which `onHeadersComplete` tells the parser that the message has no body, and that no other follows. */
const endOfMessage = 2

/** Collects the head and the end of one HTTP/1.1 message, and the body of a request. */
export class MessageScanner {
  /** The method and target of a request, once its head is complete. */
  line: { readonly method: string; readonly target: string } | undefined
  /** The status of a response, once its head is complete. Interim responses are skipped. */
  status: number | undefined
  /** The message's headers, keyed by lowercase name. The map is empty until the head is complete. */
  headers: ReadonlyMap<string, string> = new Map()
  /** The parts of a request's body so far. */
  readonly body: Buffer[] = []
  /** Whether the whole message has been scanned. It remains false for a response whose body ends with its connection. */
  isComplete = false
  readonly #parser: InstanceType<typeof HTTPParser>

  /** @param request the request, if this message is its response */
  constructor(request?: MessageScanner) {
    const parser = new HTTPParser(request === undefined ? HTTPParser.REQUEST : HTTPParser.RESPONSE)
    // With the callbacks under these names, the parser accepts any method, and passes it as a string.
    parser.onHeadersComplete = ({ method, url, statusCode, headers }) => {
      if (this.isComplete || (statusCode < 200 && statusCode !== 101)) return undefined
      this.headers = new Map(listPairs(headers).map(([name, value]) => [name.toLowerCase(), value]))
      if (request === undefined) this.line = { method: String(method), target: url }
      else this.status = statusCode
      return request?.line?.method === 'HEAD' || /^(101|204|304)$/.test(String(statusCode)) ? endOfMessage : undefined
    }
    if (request === undefined) parser.onBody = (chunk) => void (this.isComplete || this.body.push(Buffer.from(chunk)))
    parser.onMessageComplete = () => {
      this.isComplete = (this.line ?? this.status) !== undefined
    }
    this.#parser = parser
  }

  /** Whether the message is a stream of server-sent events, which need not end. */
  get isEventStream(): boolean {
    return this.headers.get('content-type')?.includes('text/event-stream') ?? false
  }

  /** Scans the next bytes. It ignores malformed ones, for which the client's own parser closes the connection. */
  scan(bytes: Buffer): void {
    if (!this.isComplete) this.#parser.execute(bytes)
  }
}
