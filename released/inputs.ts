/**
 * Stores each input once. The folder `inputs/` of a release holds only the files that are new or changed since the previous release, and
 * its `removed-inputs.json`, if there is one, lists those that it no longer has. Laying the folders over each other in release order
 * therefore gives exactly the inputs that a release had.
 */
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join, sep } from 'node:path'

const removalsFile = 'removed-inputs.json'

/** Maps each input of a release, as in `inputs/tla/Lease.tla`, to the file that stores it. */
export type InputFiles = ReadonlyMap<string, string>

/** Returns the inputs of the release in `folder`, given those of the previous release. */
export function overlayInputs(folder: string, previous: InputFiles): InputFiles {
  const inputs = new Map([...previous, ...listStoredInputs(folder)])
  const removals = join(folder, removalsFile)
  if (existsSync(removals)) for (const name of JSON.parse(readFileSync(removals, 'utf8')) as string[]) inputs.delete(name)
  return inputs
}

/** Reduces a folder that holds all inputs of its release to their difference from those of the previous release. */
export function removeSharedInputs(folder: string, previous: InputFiles): void {
  const inputs = listStoredInputs(folder)
  for (const [name, file] of inputs) {
    const earlier = previous.get(name)
    if (earlier !== undefined && isSameFile(file, earlier)) rmSync(file)
  }
  const removed = [...previous.keys()].filter((name) => !inputs.has(name)).sort()
  if (removed.length > 0) writeFileSync(join(folder, removalsFile), `${JSON.stringify(removed, null, 2)}\n`)
}

/** Copies a release with all of its inputs to `target`, where its commands can then run. */
export function copyRelease({ folder, inputs }: { readonly folder: string; readonly inputs: InputFiles }, target: string): void {
  cpSync(folder, target, { recursive: true })
  for (const [name, file] of inputs) cpSync(file, join(target, name))
}

function listStoredInputs(folder: string): InputFiles {
  // Git does not keep the empty folder of a release that changed no input.
  if (!existsSync(join(folder, 'inputs'))) return new Map()
  const names = readdirSync(join(folder, 'inputs'), { recursive: true, encoding: 'utf8' })
  const entries = names.map((name) => [`inputs/${name.replaceAll(sep, '/')}`, join(folder, 'inputs', name)] as const)
  return new Map(entries.filter(([, file]) => statSync(file).isFile()))
}

/** Compares what Git records of a file: its content, and whether it is executable. */
function isSameFile(one: string, other: string): boolean {
  const isExecutable = (file: string): boolean => (statSync(file).mode & 0o100) !== 0
  return isExecutable(one) === isExecutable(other) && readFileSync(one).equals(readFileSync(other))
}
