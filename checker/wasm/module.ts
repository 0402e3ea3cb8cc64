/** Types and loaders for the WebAssembly modules. Their exports and imports are documented in `assembly/`. */
import { bytes, externalBytes, sharedBytes, visitedBytes } from './bytes.ts'

type Address = number
type WasmGlobal = { value: number }

/** The subset of `WebAssembly.Memory` that is used here. Node's type definitions omit the WebAssembly API. */
export interface Memory {
  readonly buffer: ArrayBuffer
  grow(pages: number): number
}
export interface FunctionTable {
  readonly length: number
  grow(count: number): number
  set(index: number, value: object): void
}
export interface WebAssemblyApi {
  readonly Table: new (kind: { readonly element: 'anyfunc'; readonly initial: number }) => FunctionTable
  readonly Memory: new (size: { readonly initial: number; readonly maximum: number; readonly shared: boolean }) => Memory
  readonly Module: new (bytes: Uint8Array) => object
  readonly Instance: new (module: object, imports: object) => { readonly exports: object }
}

/** The WebAssembly API, or `undefined` if the runtime has it disabled. */
export const webAssembly: WebAssemblyApi | undefined = (globalThis as { WebAssembly?: WebAssemblyApi }).WebAssembly

/** The functions that the module imports and calls on a cache miss. See `assembly/host.ts` for their results. */
export interface HostCallbacks {
  askSuccessors(map: Address, state: Address): Address
  askArguments(part: Address, value: number): Address
  askOperation(operation: number, value: number): number
  askInside(state: Address, parent: number, group: number): number
  askMayEnd(state: Address): number
  askCommute(a: number, b: number): number
  askVerdict(state: Address, id: number, place: number): number
}

/** Callbacks for a visited set that is implemented by the host. */
export interface VisitedSetCallbacks {
  askFetch(keys: Address, count: number, apart: number): void
  askKnown(key: Address, isKept: number): boolean
}

/** Callbacks for symmetry reduction, which the parallel and the external-storage modules import. */
export interface SymmetryCallbacks {
  askImages(piece: number, value: number, row: Address): number
  askPruned(parent: number, states: Address, count: number): void
}

/** The bulk operations needed to grow the index. A module runs them on one thread, and a worker pool in parallel. */
export interface IndexOperations {
  move(to: Address, from: Address, bytes: number): void
  indexStates(): void
}

/** The exports common to all search modules; see `assembly/search.ts`. */
export interface SearchExports extends IndexOperations {
  expand(from: number, to: number): number
  settle(from: number, count: number, sizeMax: number): number
  skip(id: number, found: number): void
  add(state: Address): number
  numberOf(state: Address): number
  countEnabled(counts: Address): void

  /** Bytes in a round's record of an expanded state. `CANDIDATE` is the size of a successor's record. */
  readonly HEAD: WasmGlobal
  readonly CANDIDATE: WasmGlobal
  readonly states: WasmGlobal
  readonly parents: WasmGlobal
  readonly index: WasmGlobal
  readonly entryCount: WasmGlobal
  readonly claimCount: WasmGlobal
  readonly parts: WasmGlobal
  readonly partsEnd: WasmGlobal
  readonly lookups: WasmGlobal
  readonly operations: WasmGlobal
  readonly verdicts: WasmGlobal
  readonly bounded: WasmGlobal
  readonly hasEnds: WasmGlobal
  readonly actionWords: WasmGlobal
  readonly canAsk: WasmGlobal
  readonly enabled: WasmGlobal
  readonly enabledApart: WasmGlobal
  readonly countersApart: WasmGlobal
  readonly commuting: WasmGlobal
  readonly outcomes: WasmGlobal
  readonly stamps: WasmGlobal
  readonly commutingSets: WasmGlobal
  readonly scratch: WasmGlobal
  readonly heads: WasmGlobal
  readonly candidates: WasmGlobal
  readonly steps: WasmGlobal
  readonly lists: WasmGlobal
  readonly sleepFrom: WasmGlobal
  readonly asleep: WasmGlobal
  readonly asleepNext: WasmGlobal
  readonly asleepEnd: WasmGlobal
  readonly size: WasmGlobal
  readonly generated: WasmGlobal
  readonly terminal: WasmGlobal
  readonly cut: WasmGlobal
  readonly edge: WasmGlobal
  readonly pieces: WasmGlobal
  readonly piecesEnd: WasmGlobal
  readonly imageCount: WasmGlobal
  readonly represented: WasmGlobal
  readonly recordsPruned: WasmGlobal
}

/** The exports of the external-storage module. */
export interface ExternalSearchExports extends SearchExports {
  enterAll(from: Address, count: number): void
  formAll(from: Address, count: number): number

  readonly found: WasmGlobal
  readonly partCount: WasmGlobal
  readonly keys: WasmGlobal
  readonly isIndexed: WasmGlobal
}

/** The exports of one shard of the compact visited set; see `assembly/visited.ts`. */
export interface VisitedExports {
  readonly enter: object
  readonly fetchPlace: object
  empty(): void
  isCrowded(): number
  remember(): void
  move(part: number): void

  readonly bucketCount: WasmGlobal
  readonly bucketEntries: WasmGlobal
  readonly entryBytes: WasmGlobal
  readonly placeShift: WasmGlobal
  readonly secondAt: WasmGlobal
  readonly thirdAt: WasmGlobal
  readonly fourthAt: WasmGlobal
  readonly spilled: WasmGlobal
  readonly partCount: WasmGlobal
}

/** The exports of the parallel module; see `assembly/parallel-bfs.ts`. */
export interface ParallelSearchExports extends SearchExports {
  open(from: number, to: number, each: number, sizeMax: number, room: number, roomMax: number): void
  openSorting(from: number, to: number): void
  openEntering(from: number, to: number): void
  closeBatch(): void
  openMoving(to: Address, from: Address, bytes: number): void
  numberNext(): number
  acceptNext(unreported: number): number
  isReportDue(): number
  isOver(): number
  shut(): void
  isQuiet(): number
  close(): number
  work(): number
  fail(): void
  hasFailed(): number

  readonly PLACE: WasmGlobal
  readonly CANDIDATES: WasmGlobal
  readonly PARTITION_STATES: WasmGlobal
  readonly FIRST_BELL: WasmGlobal
  readonly OTHERS_BELL: WasmGlobal
  readonly rounds: WasmGlobal
  readonly thread: WasmGlobal
  readonly team: WasmGlobal
  readonly placesEach: WasmGlobal
  readonly reached: WasmGlobal
  readonly newParents: WasmGlobal
  readonly expanded: WasmGlobal
  readonly isCrowded: WasmGlobal
}

const modules = new Map<string, object>()

/** Base64 binaries by state width: sequential search, parallel search, external-storage search, and visited-set shard. */
const binaries = { sequential: bytes, shared: sharedBytes, external: externalBytes, visited: visitedBytes } as const

/** Compiles and caches the module for states of `words` words. Returns `null` if WebAssembly is unavailable or `words` is not 2 to 4. */
export function moduleFor(words: number, kind: 'sequential' | 'shared' | 'external' | 'visited'): object | null {
  const code = binaries[kind][words]
  if (webAssembly === undefined || code === undefined) return null
  const module = modules.get(code) ?? new webAssembly.Module(Uint8Array.from(atob(code), (letter) => letter.charCodeAt(0)))
  modules.set(code, module)
  return module
}

export function functionTable(): FunctionTable {
  const { Table } = webAssembly as WebAssemblyApi
  return new Table({ element: 'anyfunc', initial: 1 })
}

/**
 * Instantiates a search module.
 * @param table the functions of the visited-set shards, for the external-storage module
 */
export function instantiate(module: object, memory: Memory, host: HostCallbacks & SymmetryCallbacks, table?: FunctionTable): SearchExports {
  const { Instance } = webAssembly as WebAssemblyApi
  return new Instance(module, { env: { memory, table }, host }).exports as SearchExports
}

export function instantiateVisited(module: object, memory: Memory, table: FunctionTable): VisitedExports {
  const { Instance } = webAssembly as WebAssemblyApi
  return new Instance(module, { env: { memory, table } }).exports as VisitedExports
}
