/** Version 1 of the protocol between Counterpoint and an implementation driver. `docs/reference/model-steps.md` specifies it. */
import { z } from 'zod'
import type { Json } from '../../../core/json.ts'
import type { JsonObject } from '../protocol.ts'

/** A driver's first line. */
export interface ImplementationGreeting {
  readonly implementation: 1
  readonly name: string
  /** The actions that are not sent as they are. `null` means that an action makes no call. */
  readonly actions: Readonly<Record<string, ActionMapping | null>>
}

/**
 * The way in which a model's action is sent to the driver. Steps that are sent as the same line are alternatives, and the implementation
 * may behave like any of them.
 */
export interface ActionMapping {
  /** The action to send instead. */
  readonly of?: string
  /** The positions of the arguments to send. The implementation chooses the others. */
  readonly args?: readonly number[]
}

export type ImplementationInput =
  /** Discards all state, and creates a system in the model's initial state. */
  | { readonly do: 'start'; readonly model: string; readonly constants: JsonObject; readonly state: JsonObject }
  | { readonly do: 'step'; readonly action: string; readonly args: readonly Json[] }

/** A driver's reply to one step. It has exactly one of these fields. */
export interface ImplementationReply {
  /** The observed values of some of the model's variables. */
  readonly state?: JsonObject
  /** The reason why the step was rejected without effect. */
  readonly refused?: string
  /** An unexpected exception. */
  readonly failed?: string
}

/** Extends a schema to read `null` as `empty`. Go encodes an empty map or slice as `null`. */
function emptyIfNull<T>(schema: z.ZodType<T>, empty: T): z.ZodType<T> {
  return schema.nullable().transform((value) => value ?? empty)
}

const mappingSchema = z.strictObject({
  of: z.string().exactOptional(),
  args: emptyIfNull(z.array(z.int().nonnegative()), []).exactOptional(),
})

/** @internal */
export const implementationGreetingSchema: z.ZodType<ImplementationGreeting> = z.strictObject({
  implementation: z.literal(1, 'expected 1, the only protocol version that this version of Counterpoint supports'),
  name: z.string().min(1),
  actions: emptyIfNull(z.record(z.string(), mappingSchema.nullable()), {}).default({}),
})

/** @internal */
export const implementationReplySchema: z.ZodType<ImplementationReply> = z
  .strictObject({
    // Values come from JSON.parse, so they need no further validation.
    state: z.record(z.string(), z.custom<Json>()).exactOptional(),
    refused: z.string().exactOptional(),
    failed: z.string().exactOptional(),
  })
  .refine((reply) => Object.keys(reply).length === 1, 'expected exactly one of "state", "refused" and "failed"')
