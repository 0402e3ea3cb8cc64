/**
 * Gives each schedule a temporary copy of the user's project and a new home directory, so that its nodes neither change the originals nor
 * see the files of another schedule. A copy is reused, after the files that a schedule has changed are restored.
 */
import {
  constants,
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { ProcessReaper } from '../io/reaper.ts'
import { type CopyPlan, planCopy, temporaryPrefix } from './copy-plan.ts'
import type { NodeProgram } from './node-process.ts'
import { pythonSiteCustomize } from './patient-python.ts'

/** The entries of the user's home directory in which interpreters and their version managers look for themselves and their packages. */
const homeTools: readonly string[] = [
  ...['.asdf', '.asdfrc', '.tool-versions', '.config/mise', '.local/share/mise', '.local/state/mise', '.nix-profile', '.local/bin'],
  ...['.nvm', '.nodenv', '.volta', '.npm', '.node_modules', '.local/share/fnm', '.local/share/pnpm', '.bun', '.deno', '.cache/deno'],
  ...['.pyenv', '.conda', '.virtualenvs', '.local/lib', '.local/share/uv', '.local/share/virtualenvs', '.cache/uv', '.cache/pypoetry'],
  ...['.rbenv', '.rvm', '.rubies', '.gem', '.bundle', '.local/share/gem'],
  ...['.sdkman', '.jenv', '.m2', '.gradle', '.ivy2', '.sbt', '.lein', '.clojure', '.deps.clj', '.gitlibs', '.jbang'],
  ...['.cargo', '.rustup', '.config/go', '.cache/go-build', '.dotnet', '.nuget', '.ghcup', '.cabal', '.stack', '.opam', '.mix', '.hex'],
  ...['.julia', '.juliaup', '.luarocks', '.pub-cache'],
]

export class FreshFolders {
  readonly #program: NodeProgram
  readonly #plan: CopyPlan
  readonly #root: string
  /** Each copy, by its folder, which stands for the root of the file system. */
  readonly #copies: Map<string, ProjectCopy> = new Map()
  /** The folders of the copies that no schedule is using. */
  readonly #idle: string[] = []

  /**
   * @param guard deletes the temporary directory when it ends
   * @throws UserError `bad-option` if the project is too large to copy
   */
  constructor(program: NodeProgram, guard: ProcessReaper) {
    const { folder, source } = program
    this.#program = program
    this.#plan = planCopy(source === undefined ? [folder] : [folder, dirname(source)])
    this.#root = realpathSync(mkdtempSync(join(tmpdir(), temporaryPrefix)))
    guard.register('folder', this.#root)
    // Node searches upwards for a package.json to determine the module type. Stop it from finding one above the temporary directory.
    writeFileSync(join(this.#root, 'package.json'), '{}')
    mkdirSync(join(this.#root, 'python'))
    writeFileSync(join(this.#root, 'python', 'sitecustomize.py'), pythonSiteCustomize)
  }

  /** Prepares the directories for one schedule, and returns the program with its paths redirected to them. */
  make(): NodeProgram {
    const mirror = this.#idle.pop() ?? join(this.#root, `copy-${this.#copies.size}`)
    const copy = this.#copies.get(mirror) ?? new ProjectCopy(this.#plan, mirror)
    this.#copies.set(mirror, copy)
    copy.restore()
    const { args, folder } = this.#program
    return {
      ...this.#program,
      args: args.map((arg) => ((this.#plan.get(arg) ?? 'original') === 'original' || arg === '/' ? arg : join(mirror, arg))),
      folder: join(mirror, folder),
      home: createHome(`${mirror}-home`),
      python: join(this.#root, 'python'),
      mirror,
    }
  }

  /** Frees the directories of a schedule whose nodes have ended. */
  release({ mirror }: NodeProgram): void {
    if (mirror !== undefined) this.#idle.push(mirror)
  }
}

class ProjectCopy {
  readonly #plan: CopyPlan
  readonly #mirror: string
  /** The version of each entry when it was created, by the path of its original. */
  readonly #versions: Map<string, string> = new Map()

  constructor(plan: CopyPlan, mirror: string) {
    this.#plan = plan
    this.#mirror = mirror
  }

  /** Deletes the entries that the plan lacks, and creates those that are missing or have changed. */
  restore(): void {
    // A folder sorts before its entries.
    for (const path of [...this.#plan.keys()].sort()) {
      const copy = join(this.#mirror, path)
      if (readVersion(copy) !== this.#versions.get(path)) {
        removeTree(copy)
        this.#create(path, copy)
        this.#versions.set(path, readVersion(copy))
      } else if (this.#plan.get(path) === 'folder')
        for (const name of readdirSync(copy)) if (!this.#plan.has(join(path, name))) removeTree(join(copy, name))
    }
  }

  #create(path: string, copy: string): void {
    const entry = this.#plan.get(path)
    if (entry === 'folder') mkdirSync(copy)
    else if (entry !== 'file') symlinkSync(typeof entry === 'object' ? join(this.#mirror, entry.target) : path, copy)
    else {
      try {
        const { atime, mtime } = statSync(path)
        copyFileSync(path, copy, constants.COPYFILE_FICLONE)
        // Build tools compare these times. The earlier time also reveals a write on a file system with a coarse clock.
        utimesSync(copy, atime, mtime)
      } catch (error) {
        // If the original is unreadable or has just been deleted, a node gets an error only if it uses the file.
        if (!['EACCES', 'EPERM', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
      }
    }
  }
}

/** Returns text that changes whenever an entry is replaced or written. It ignores the contents of a folder. */
function readVersion(path: string): string {
  const stats = lstatSync(path, { throwIfNoEntry: false })
  if (stats === undefined) return 'missing'
  return (stats.isDirectory() ? [stats.mode] : [stats.mode, stats.ino, stats.size, stats.mtimeMs, stats.ctimeMs]).join()
}

function createHome(home: string): string {
  removeTree(home)
  mkdirSync(home)
  for (const name of homeTools.filter((tool) => existsSync(join(homedir(), tool)))) {
    mkdirSync(dirname(join(home, name)), { recursive: true })
    symlinkSync(join(homedir(), name), join(home, name))
  }
  return home
}

/** Deletes a file or a folder without following links. It retries, because a child process of a node may still be writing. */
function removeTree(path: string): void {
  rmSync(path, { recursive: true, force: true, maxRetries: 3 })
}
