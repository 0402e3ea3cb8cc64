/** Captures what programs can use of the latest release: its exports, options, exit statuses, JSON fields and replay strings. */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseAst } from 'vitest/node'
import { type Release, readReleases } from './releases.ts'

/** The contents of `latest/surface.json`. */
export interface Surface {
  /** The options of each command. */
  readonly options: Readonly<Record<string, readonly string[]>>
  readonly runs: readonly CommandRun[]
  /** The names that commands and traces can refer to, such as `raft constants servers`. */
  readonly names: readonly string[]
  /** The replay string of the race in each program of `races/programs`, by name. */
  readonly races: Readonly<Record<string, string>>
  /** The replay string of each program in programs.ts, by name. */
  readonly replays: Readonly<Record<string, string>>
  /** Commands that start other processes: a private Redis server, or the workers of a campaign. */
  readonly serverRuns: readonly CommandRun[]
}

export interface CommandRun {
  readonly command: string
  readonly status: number
  /** The types of each field of the JSON output, by path. Several types are separated by spaces, as in `null string`. */
  readonly fields: Readonly<Record<string, string>>
}

/** Returns the latest release, and what programs can use of it. */
export function readLatestRelease(): { readonly release: Release; readonly surface: Surface } {
  const surface = JSON.parse(readFileSync(join(import.meta.dirname, 'latest/surface.json'), 'utf8')) as Surface
  return { release: readReleases().at(-1) as Release, surface }
}

type Run = (argv: readonly string[]) => Promise<{ readonly stdout: string }>

/** Returns the options of every command, parsed from its help. */
export async function listOptions(run: Run): Promise<Surface['options']> {
  const { stdout } = await run(['--help'])
  const names = [...(stdout.split('\nCommands:\n')[1] ?? '').matchAll(/^ {2}([a-z]+) /gm)].map(([, name = '']) => name)
  const options: Record<string, string[]> = {}
  for (const name of names.filter((candidate) => candidate !== 'help')) {
    const help = await run([name, '--help'])
    options[name] = [...help.stdout.matchAll(/^ {2}(?:-\w, )?(--[a-z-]+)/gm)].map(([, option = '']) => option)
  }
  return options
}

/** Returns the constants, bugs, properties and tables of every model, from `list --json`. */
export async function listModelNames(run: Run): Promise<Surface['names']> {
  const kinds = ['constants', 'bugs', 'properties', 'tables'] as const
  const { models } = JSON.parse((await run(['list', '--json'])).stdout) as {
    models: ({ readonly name: string } & Readonly<Record<(typeof kinds)[number], readonly { readonly name: string }[]>>)[]
  }
  return models.flatMap((model) => kinds.flatMap((kind) => model[kind].map(({ name }) => `${model.name} ${kind} ${name}`)))
}

/**
 * Returns the types of every field of a JSON document, by paths such as `actions.receive.taken` and `levels[].verdict`. Does not descend
 * into `initial`, whose shape depends on the model.
 */
export function collectFieldTypes(document: unknown): CommandRun['fields'] {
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

/** Returns the fields that are missing or have changed type. A field that was always null may have any type. */
export function findBrokenFields(then: CommandRun['fields'], now: CommandRun['fields']): string[] {
  return Object.entries(then).flatMap(([path, types]) => {
    const found = now[path]?.split(' ') ?? []
    const isCompatible = found.length > 0 && (types === 'null' || found.every((type) => type === 'null' || types.split(' ').includes(type)))
    return isCompatible ? [] : [`${path}: ${types}, now ${now[path]}`]
  })
}

interface Named {
  readonly type: string
  readonly name?: string
  readonly value?: string
}

interface Statement {
  readonly type: string
  readonly exportKind?: 'type' | 'value'
  readonly source?: { readonly value: string } | null
  readonly exported?: Named | null
  readonly specifiers?: readonly { readonly exported: Named; readonly exportKind?: 'type' | 'value' }[]
  readonly declaration?: { readonly type: string; readonly id?: Named; readonly declarations?: readonly { readonly id: Named }[] } | null
}

/** Generates a module that re-exports the current exports of an entry point. It stops compiling if one of them is removed. */
export function generateExportsModule(file: string, entry: string): string {
  return `export {\n${[...new Set(listExports(file))].map((name) => `  ${name},\n`).join('')}} from '${entry}'\n`
}

/** Returns the names that a module exports, with `type ` before those of types. */
function listExports(file: string): string[] {
  const { body } = parseAst(readFileSync(file, 'utf8'), { lang: 'ts' }, file) as unknown as { readonly body: readonly Statement[] }
  return body.flatMap((statement): string[] => {
    if (statement.type === 'ExportAllDeclaration') {
      const { exported, source, exportKind } = statement
      const names = exported ? [`${exported.name ?? exported.value}`] : listExports(join(dirname(file), source?.value ?? ''))
      return exportKind === 'type' ? names.map((name) => name.replace(/^(type )?/, 'type ')) : names
    }
    if (statement.type !== 'ExportNamedDeclaration') return []
    const { declaration, specifiers = [], exportKind } = statement
    const listed = specifiers.map(
      ({ exported, exportKind: specifierKind }) =>
        `${exportKind === 'type' || specifierKind === 'type' ? 'type ' : ''}${exported.name ?? exported.value}`,
    )
    if (!declaration) return listed
    const ids = declaration.declarations?.map(({ id }) => id) ?? (declaration.id ? [declaration.id] : [])
    return ids.map(({ name }) => `${/^TS(?:Interface|TypeAlias)/.test(declaration.type) ? 'type ' : ''}${name}`)
  })
}
