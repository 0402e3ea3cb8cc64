/** Finds the project's own copies of client libraries. Patching Counterpoint's copy would control nothing. */
import { createRequire } from 'node:module'
import { join, sep } from 'node:path'
import { pathToFileURL } from 'node:url'

export type ModuleEntry = string | { readonly import: string }

interface ModuleRequest {
  readonly name: string
  readonly entry: ModuleEntry | undefined
  readonly patch: (exports: never) => void
  /** The package directories that have been patched. */
  readonly patched: Set<string>
}

export class ProjectModules {
  /** Resolves when the ES modules that `refresh` has found are patched too. */
  ready: Promise<unknown> = Promise.resolve()
  readonly #requires: readonly NodeJS.Require[]
  readonly #requests: ModuleRequest[] = []
  #cacheSize = -1

  /** @param origins files from which to resolve packages, such as the test file */
  constructor(origins: readonly string[]) {
    this.#requires = origins.map((origin) => createRequire(origin))
  }

  add(name: string, patch: (exports: never) => void, entry?: ModuleEntry): void {
    this.#requests.push({ name, entry, patch, patched: new Set() })
    this.#cacheSize = -1
  }

  /** Patches the copies that have appeared since the last call. The application cannot be using one that fails to load. */
  refresh(): void {
    const [require] = this.#requires as [NodeJS.Require]
    const loaded = Object.keys(require.cache)
    if (loaded.length === this.#cacheSize) return
    for (const { name, entry, patch, patched } of this.#requests) {
      // The module cache has nested copies too. Some test runners hide it, so also resolve the name as the test file would.
      const marker = `${sep}node_modules${sep}${name.replace('/', sep)}${sep}`
      for (const file of [...loaded, ...this.#requires.flatMap((one) => tryCall(() => one.resolve(name)))]) {
        const at = file.lastIndexOf(marker)
        const folder = file.slice(0, at + marker.length)
        if (at < 0 || patched.has(folder)) continue
        patched.add(folder)
        if (typeof entry === 'object')
          this.ready = Promise.all([this.ready, import(pathToFileURL(join(folder, entry.import)).href).then(patch as () => void, () => {})])
        else {
          // Under Yarn's Plug'n'Play, only a file inside a package may resolve names.
          const load = (): unknown => (entry === undefined ? createRequire(join(folder, 'index.js'))(name) : require(join(folder, entry)))
          for (const exports of tryCall(load)) patch(exports as never)
        }
      }
    }
    this.#cacheSize = Object.keys(require.cache).length
  }
}

/** Returns the result of `action` as an array of one element, or an empty array if `action` throws. */
function tryCall<T>(action: () => T): T[] {
  try {
    return [action()]
  } catch {
    return []
  }
}
