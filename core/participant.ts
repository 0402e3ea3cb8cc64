/**
 * A participant in a model's `display`, such as `server 0`, with its fields as text. The checker produces it, and the page of a report, which
 * cannot import the checker, draws it.
 * @hidden
 */
export type Participant = {
  readonly name: string
  readonly fields: Readonly<Record<string, string | readonly string[]>>
}
