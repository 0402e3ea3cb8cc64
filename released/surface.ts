/** What programs and scripts of users rely on, as data: the exports of each entry point, options, exit statuses, and the fields of JSON documents. */
import { readFileSync } from 'node:fs'
import { parseAst } from 'vitest/node'

export interface Surface {
  /** The options of each command. */
  readonly options: Readonly<Record<string, readonly string[]>>
  readonly runs: readonly CommandRun[]
  /** What people name in commands and traces: `raft constants servers`. */
  readonly names: readonly string[]
  /** Directories written by `--disk`, each with the command that resumes it. Absent before 17b6742. */
  readonly checkpoints?: readonly { readonly command: string; readonly directory: string }[]
}

export interface CommandRun {
  readonly command: string
  readonly status: number
  /** The types that each field of its JSON document had, by path, such as `null string`. */
  readonly fields: Readonly<Record<string, string>>
}

type Run = (argv: readonly string[]) => Promise<{ readonly stdout: string }>

/** The options of every command, as its help lists them. */
export async function optionsOf(run: Run): Promise<Surface['options']> {
  const { stdout } = await run(['--help'])
  const names = [...(stdout.split('\nCommands:\n')[1] ?? '').matchAll(/^ {2}([a-z]+) /gm)].map(([, name = '']) => name)
  const options: Record<string, string[]> = {}
  for (const name of names.filter((candidate) => candidate !== 'help')) {
    const help = await run([name, '--help'])
    options[name] = [...help.stdout.matchAll(/^ {2}(?:-\w, )?(--[a-z-]+)/gm)].map(([, option = '']) => option)
  }
  return options
}

/** The constants, bugs, properties and tables of each model, as `list --json` has them. */
export async function namesOf(run: Run): Promise<Surface['names']> {
  const kinds = ['constants', 'bugs', 'properties', 'tables'] as const
  const { models } = JSON.parse((await run(['list', '--json'])).stdout) as {
    models: ({ readonly name: string } & Readonly<Record<(typeof kinds)[number], readonly { readonly name: string }[]>>)[]
  }
  return models.flatMap((model) => kinds.flatMap((kind) => model[kind].map(({ name }) => `${model.name} ${kind} ${name}`)))
}

/**
 * Every field of a JSON document with the types of its values: `actions.receive.taken`, and for the elements of lists `levels[].verdict`.
 * The states of a model are its own.
 */
export function fieldsOf(document: unknown): CommandRun['fields'] {
  const fields = new Map<string, Set<string>>()
  visit(document, '')
  return Object.fromEntries([...fields].map(([path, types]) => [path, [...types].sort().join(' ')]))

  function visit(value: unknown, path: string): void {
    const type = value === null ? 'null' : Array.isArray(value) ? 'list' : typeof value
    fields.set(path, (fields.get(path) ?? new Set()).add(type))
    if (/(^|\.)initial$/.test(path)) return
    if (Array.isArray(value)) for (const element of value) visit(element, `${path}[]`)
    else if (typeof value === 'object' && value !== null)
      for (const [name, field] of Object.entries(value)) visit(field, path === '' ? name : `${path}.${name}`)
  }
}

interface Named {
  readonly type: string
  readonly name?: string
  readonly value?: string
}

interface Statement {
  readonly type: string
  readonly exportKind?: 'type' | 'value'
  readonly specifiers?: readonly { readonly exported: Named; readonly exportKind?: 'type' | 'value' }[]
  readonly declaration?: { readonly type: string; readonly id?: Named; readonly declarations?: readonly { readonly id: Named }[] } | null
}

/** A module that compiles as long as an entry point has the exports that its source has now, each a type or a value as it is now. */
export function exportsOf(file: string, entry: string): string {
  const { body } = parseAst(readFileSync(file, 'utf8'), { lang: 'ts' }, file) as unknown as { readonly body: readonly Statement[] }
  const names = body.flatMap((statement): string[] => {
    if (statement.type !== 'ExportNamedDeclaration') return []
    const { declaration, specifiers = [], exportKind } = statement
    const listed = specifiers.map(
      ({ exported, exportKind: own }) => `${exportKind === 'type' || own === 'type' ? 'type ' : ''}${exported.name ?? exported.value}`,
    )
    if (!declaration) return listed
    const ids = declaration.declarations?.map(({ id }) => id) ?? (declaration.id ? [declaration.id] : [])
    return ids.map(({ name }) => `${/^TS(?:Interface|TypeAlias)/.test(declaration.type) ? 'type ' : ''}${name}`)
  })
  return `export {\n${names.map((name) => `  ${name},\n`).join('')}} from '${entry}'\n`
}
