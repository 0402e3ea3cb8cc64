/** Loads the module of specifications that `bench/histories-peer.ts --custom` measures. */
import { pathToFileURL } from 'node:url'
import type { History, SpecDefinition } from 'counterpoint/histories'

/** The exports of the module. */
export interface CustomSystems {
  /** The specifications by name, as a user would write them. Every operation that is not an observer returns a result. */
  readonly systems: Readonly<Record<string, Pick<SpecDefinition, 'initial' | 'operations'> & { readonly observers: readonly string[] }>>
  readonly generate: (name: string, operations: number, clients: number, timeoutPercent: number, isViolated: boolean) => History
}

export async function loadCustomSystems(file: string): Promise<CustomSystems> {
  const { systems, generate } = (await import(pathToFileURL(file).href)) as Partial<CustomSystems>
  if (systems === undefined || generate === undefined) throw new Error(`${file} must export systems and generate`)
  return { systems, generate }
}

export async function loadCustomDefinition(file: string, name: string): Promise<SpecDefinition> {
  const system = (await loadCustomSystems(file)).systems[name]
  if (system === undefined) throw new Error(`${file} has no system ${name}`)
  const { initial, operations, observers } = system
  return { name, initial, operations, observers, results: Object.keys(operations).filter((f) => !observers.includes(f)) }
}
