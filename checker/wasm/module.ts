/** Types and loaders for the WebAssembly modules. Their exports and imports are documented in `assembly/`. */
import { bytes, keptBytes, sharedBytes, visitedBytes } from './bytes.ts'

type Address = number
type Variable = { value: number }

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

/** The functions that the module imports and calls on a cache miss. See `assembly/questions.ts` for their results. */
export interface EngineQuestions {
  askSuccessors(map: Address, state: Address): Address
  askArguments(part: Address, value: number): Address
  askOperation(operation: number, value: number): number
  askInside(state: Address): number
  askMayEnd(state: Address): number
  askCommute(a: number, b: number): number
  askVerdict(state: Address, id: number, place: number): number
}

/** Callbacks for a visited set that is implemented by the host. */
export interface KeyQuestions {
  askFetch(keys: Address, count: number, apart: number): void
  askKnown(key: Address, isKept: number): boolean
}

/** The imports of the external-storage module. */
export interface KeptQuestions extends EngineQuestions, KeyQuestions {
  askImages(piece: number, value: number, row: Address): void
}

/** The bulk operations needed to grow the index. A module runs them on one thread, and a worker pool in parallel. */
export interface IndexWork {
  move(to: Address, from: Address, bytes: number): void
  indexStates(): void
}

/** The exports common to all search modules; see `assembly/search.ts`. */
export interface Exports extends IndexWork {
  expand(from: number, to: number): number
  settle(from: number, count: number, sizeMax: number): number
  skip(id: number, found: number): void
  add(state: Address): number
  numberOf(state: Address): number
  countEnabled(counts: Address): void

  /** Bytes in a round's record of an expanded state. `CANDIDATE` is the size of a successor's record. */
  readonly HEAD: Variable
  readonly CANDIDATE: Variable
  readonly states: Variable
  readonly parents: Variable
  readonly index: Variable
  readonly entryCount: Variable
  readonly claimCount: Variable
  readonly parts: Variable
  readonly partsEnd: Variable
  readonly lookups: Variable
  readonly operations: Variable
  readonly judged: Variable
  readonly bounded: Variable
  readonly hasEnds: Variable
  readonly actionWords: Variable
  readonly canAsk: Variable
  readonly enabled: Variable
  readonly enabledApart: Variable
  readonly countersApart: Variable
  readonly commuting: Variable
  readonly outcomes: Variable
  readonly stamps: Variable
  readonly commutingSets: Variable
  readonly scratch: Variable
  readonly heads: Variable
  readonly candidates: Variable
  readonly steps: Variable
  readonly lists: Variable
  readonly sleepFrom: Variable
  readonly asleep: Variable
  readonly asleepNext: Variable
  readonly asleepEnd: Variable
  readonly size: Variable
  readonly generated: Variable
  readonly terminal: Variable
  readonly cut: Variable
  readonly edge: Variable
}

/** The exports of the external-storage module. */
export interface KeptExports extends Exports {
  enterAll(from: Address, count: number): void
  formAll(from: Address, count: number): number

  readonly found: Variable
  readonly partCount: Variable
  readonly keys: Variable
  readonly isIndexed: Variable
  readonly pieces: Variable
  readonly piecesEnd: Variable
  readonly imageCount: Variable
  readonly represented: Variable
  readonly beyond: Variable
  readonly beyondEnd: Variable
}

/** The exports of one shard of the compact visited set; see `assembly/visited.ts`. */
export interface VisitedExports {
  readonly enter: object
  readonly fetchPlace: object
  empty(): void
  isCrowded(): number
  remember(): void
  move(part: number): void

  readonly bucketCount: Variable
  readonly bucketEntries: Variable
  readonly entryBytes: Variable
  readonly placeShift: Variable
  readonly secondAt: Variable
  readonly thirdAt: Variable
  readonly fourthAt: Variable
  readonly spilled: Variable
  readonly partCount: Variable
}

/** The exports of the parallel module; see `assembly/parallel-bfs.ts`. */
export interface SharedExports extends Exports {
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
  hasFailed(): number

  readonly PLACE: Variable
  readonly CANDIDATES: Variable
  readonly PARTITION_STATES: Variable
  readonly FIRST_BELL: Variable
  readonly rounds: Variable
  readonly thread: Variable
  readonly team: Variable
  readonly placesEach: Variable
  readonly reached: Variable
  readonly newParents: Variable
  readonly expanded: Variable
  readonly isCrowded: Variable
}

const modules = new Map<string, object>()

/** Base64 binaries by state width: sequential search, parallel search, external-storage search, and visited-set shard. */
const codes = { alone: bytes, shared: sharedBytes, kept: keptBytes, visited: visitedBytes } as const

/** Compiles and caches the module for states of `words` words. Returns `null` if WebAssembly is unavailable or `words` is not 2 to 4. */
export function moduleFor(words: number, kind: 'alone' | 'shared' | 'kept' | 'visited'): object | null {
  const code = codes[kind][words]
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
export function instantiate(module: object, memory: Memory, questions: EngineQuestions, table?: FunctionTable): Exports {
  const { Instance } = webAssembly as WebAssemblyApi
  return new Instance(module, { env: { memory, table }, questions }).exports as Exports
}

export function instantiateVisited(module: object, memory: Memory, table: FunctionTable): VisitedExports {
  const { Instance } = webAssembly as WebAssemblyApi
  return new Instance(module, { env: { memory, table } }).exports as VisitedExports
}
