/** The protocol between Counterpoint and a node driver. `docs/reference/drivers.md` is its specification. */
import { z } from 'zod'
import { UserError } from '../../core/errors.ts'
import type { Json } from '../../core/json.ts'
import { clip } from '../../core/text/text.ts'

export type JsonObject = { readonly [key: string]: Json }

/** A driver's first line. */
export interface NodeGreeting {
  /** The protocol version. Both have the same lines, but version 1 is spared some requests and restarts. */
  readonly driver: 1 | 2
  readonly name: string
  /** The delivery order that the library assumes between two nodes. */
  readonly network: 'fifo' | 'unordered'
  /** The values of `f` that the driver accepts in a `request`. */
  readonly requests: readonly string[]
  /** Whether the driver skips its reply to an input that has `"quiet": true`, which makes restoring a node cheaper. */
  readonly quiet?: boolean
}

export type NodeInput =
  /** Discards all state, and becomes this node with an empty disk. `config` depends on the protocol family. */
  | { readonly do: 'start'; readonly node: number; readonly nodes: number; readonly config?: JsonObject }
  | { readonly do: 'receive'; readonly from: number; readonly message: NodeMessage }
  /** Fires a timer that the previous reply offered. */
  | { readonly do: 'timer'; readonly name: string }
  /** A client's request. It expects an answer if it has an `id`. */
  | { readonly do: 'request'; readonly id?: number; readonly f: string; readonly value: Json }
  /** Crashes and recovers. Only the disk survives. */
  | { readonly do: 'restart' }

/** A self-contained message. Guides read `kind` and the other fields of their family; drawings show everything except `wire`. */
export type NodeMessage = JsonObject & { readonly kind: string }

/** The completion of a request. `fail` means that it had no effect, and `info` that its outcome is unknown. */
export interface NodeAnswer {
  readonly id: number
  readonly value: Json
  readonly outcome: 'ok' | 'fail' | 'info'
}

export interface NodeReply {
  readonly state: JsonObject
  readonly sent: readonly { readonly to: number; readonly message: NodeMessage }[]
  readonly answers: readonly NodeAnswer[]
  readonly timers: readonly string[]
  /** A digest of the state that `state` omits. If it is absent, nodes with different inputs are never merged. */
  readonly key?: Json
}

/** The reply after an exception or panic in the library. */
export interface NodeFailure {
  readonly failed: string
}

// Values come from JSON.parse, so they need no further validation.
const json = z.custom<Json>()

/** Returns the schema of a list that is read as empty if it is missing or `null`. Go encodes an empty slice as `null`. */
function optionalList<T>(element: z.ZodType<T>): z.ZodType<T[]> {
  return z
    .array(element)
    .nullish()
    .transform((list) => list ?? [])
}

// The objects are strict, because ignoring a misspelt field such as `send` would make every property hold.
/** @internal */
export const greetingSchema: z.ZodType<NodeGreeting> = z.strictObject({
  driver: z.literal([1, 2], 'expected 1 or 2, the protocol versions that this version of Counterpoint supports'),
  name: z.string().min(1),
  network: z.enum(['fifo', 'unordered']),
  requests: optionalList(z.string()),
  quiet: z.boolean().exactOptional(),
})

/** @internal */
export const replySchema: z.ZodType<NodeReply> = z.strictObject({
  state: z.record(z.string(), json),
  sent: optionalList(z.strictObject({ to: z.int().nonnegative(), message: z.object({ kind: z.string() }).catchall(json) })),
  answers: optionalList(z.strictObject({ id: z.int(), value: json.default(null), outcome: z.enum(['ok', 'fail', 'info']).default('ok') })),
  timers: optionalList(z.string()),
  key: json.exactOptional(),
})

// A stack trace becomes one line, like every other violation message.
/** @internal */
export const failureSchema: z.ZodType<NodeFailure> = z.object({
  failed: z.string().transform((text) => clip(text.trim().replace(/\s*\n\s*/g, ' | '), 600)),
})

/**
 * Checks that a driver's protocol version allows a setting.
 * @param setting a constant and its value, such as `restarts=1`, that causes inputs which version 1 rules out
 * @throws UserError `bad-constant` if the driver declares version 1
 */
export function requireVersion2({ driver, name }: NodeGreeting, setting: string): void {
  if (driver >= 2) return
  throw new UserError(
    'bad-constant',
    `${setting} needs version 2 of the node protocol, but the driver of ${name} declares version 1; declare "driver": 2 (docs/reference/drivers.md)`,
  )
}

/** Whether a value is a JSON object with a non-null field of this name. */
export function hasField(value: Json, name: string): value is JsonObject {
  return typeof value === 'object' && value !== null && ((value as JsonObject)[name] ?? null) !== null
}
