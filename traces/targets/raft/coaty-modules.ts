/**
 * Loads the modules of `@coaty/consensus.raft` that implement the algorithm. They import the package's controller, which imports a native
 * SQLite binding. Replay does not use the binding and npm may not have built it, so an empty module replaces it during loading.
 */
import { createRequire } from 'node:module'

const require = createRequire(import.meta.url)

export function hasCoaty(): boolean {
  try {
    return require.resolve('@coaty/consensus.raft') !== ''
  } catch {
    return false
  }
}

/** The subset of the package's API that replay uses. */
export interface CoatyModules {
  readonly version: string
  readonly RawNode: { NewRawNode(config: object): RawNode }
  readonly RaftConfig: new (config: object) => object
  readonly StateType: Readonly<Record<number, string>>
  readonly MemoryStorage: { NewMemoryStorage(): CoatyStorage }
  readonly MessageType: Readonly<Record<string, number>>
}

/**
 * Loads the parts of `@coaty/consensus.raft` that a replay needs.
 * @throws Error if the package is not installed
 */
export function loadCoatyModules(): CoatyModules {
  return loadWithoutSqlite(() => {
    const { RawNode } = require('@coaty/consensus.raft/ported/rawnode.js') as Pick<CoatyModules, 'RawNode'>
    const { RaftConfig, StateType } = require('@coaty/consensus.raft/ported/raft.js') as Pick<CoatyModules, 'RaftConfig' | 'StateType'>
    const { MemoryStorage } = require('@coaty/consensus.raft/ported/storage.js') as Pick<CoatyModules, 'MemoryStorage'>
    const { MessageType } = require('@coaty/consensus.raft/ported/raftpb/raft.pb.js') as Pick<CoatyModules, 'MessageType'>
    const { version } = require('@coaty/consensus.raft/package.json') as Pick<CoatyModules, 'version'>
    return { version, RawNode, RaftConfig, StateType, MemoryStorage, MessageType }
  })
}

function loadWithoutSqlite<T>(load: () => T): T {
  const requireFromPackage = createRequire(require.resolve('@coaty/consensus.raft'))
  const adapter = requireFromPackage.resolve('@coaty/core/db/adapter-sqlite-node')
  if (adapter in require.cache) return load()
  const empty = { id: adapter, filename: adapter, loaded: true, exports: {}, children: [], paths: [] }
  require.cache[adapter] = empty as unknown as NodeJS.Module
  try {
    return load()
  } finally {
    delete require.cache[adapter]
  }
}

export interface CoatyEntry {
  readonly term: number
  readonly index: number
  /** The client's command, or null for a new leader's no-op entry. */
  readonly data: unknown
}

export interface RaftMessage {
  readonly to: string
  readonly type: number
  readonly term: number
  readonly reject: boolean
  readonly entries: readonly CoatyEntry[]
}

interface HardState {
  isEmptyHardState(): boolean
}

/** The package's in-memory storage. */
export interface CoatyStorage {
  readonly snapshot: { readonly metadata: { readonly confState: { voters: readonly string[] } } }
  readonly ents: readonly CoatyEntry[]
  SetHardState(state: HardState): void
  Append(entries: readonly CoatyEntry[]): void
}

/** A batch of output. Its state and entries must be persisted before its messages are sent. */
interface Ready {
  readonly hardState: HardState
  readonly entries: readonly CoatyEntry[]
  readonly messages: readonly RaftMessage[]
}

export interface RawNode {
  readonly raft: {
    readonly state: number
    readonly term: number
    readonly vote: string
    readonly raftLog: { readonly committed: number }
  }
  tick(): void
  campaign(): Error | null
  propose(data: unknown): Error | null
  step(message: RaftMessage): Error | null
  hasReady(): boolean
  ready(): Ready
  advance(ready: Ready): void
}
