/** Validates the options of a job from the queue. */
import { z } from 'zod'
import { UserError } from '../../core/errors.ts'
import { listRows, type OptionRow, type OptionTable } from '../options.ts'

/** Returns the schema of each option of a table. */
export function deriveSchemas<Flags>(table: OptionTable<Flags>): Record<keyof Flags, z.ZodType> {
  return Object.fromEntries(listRows(table).map(([name, row]) => [name, schemaOf(row)])) as Record<keyof Flags, z.ZodType>
}

function schemaOf({ value, variants }: OptionRow<unknown>): z.ZodType {
  if (value === undefined) return variants === undefined ? z.boolean() : z.boolean().or(z.enum(Object.keys(variants)))
  return value.choices ? z.enum(value.choices) : { string: z.string(), number: z.number(), json: z.json() }[value.type]
}

/** @throws UserError for a value of the wrong type, or an unknown option, which would otherwise be ignored */
export function parseOptions<Options>(schemas: Record<keyof Options, z.ZodType>, data: unknown): Options {
  const { data: options, error } = z.strictObject(schemas).partial().safeParse(data)
  if (error === undefined) return options as Options
  throw new UserError('bad-option', `a worker rejected the job's options: ${error.issues.map(({ message }) => message).join('; ')}`)
}
