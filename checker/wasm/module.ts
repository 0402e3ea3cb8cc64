/** The compiled search: what it exports, and what it asks. The files in `assembly/` say what each stands for. */
import { bytes, keptBytes, sharedBytes, visitedBytes } from './bytes.ts'

type Address = number
type Variable = { value: number }

/** What is used of WebAssembly, which Node's types leave out. */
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

/** Missing where it is switched off. */
export const webAssembly: WebAssemblyApi | undefined = (globalThis as { WebAssembly?: WebAssemblyApi }).WebAssembly

/** Everything that the module does not know. 0 stands for: the engine in JavaScript must go on. */
export interface EngineQuestions {
  askSuccessors(map: Address, state: Address): Address
  askArguments(part: Address, value: number): Address
  askOperation(operation: number, value: number): number
  askInside(state: Address): number
  askMayEnd(state: Address): number
  askCommute(a: number, b: number): number
  askVerdict(state: Address, id: number, place: number): number
}

/** Of keys that the host knows. */
export interface KeyQuestions {
  askFetch(keys: Address, count: number, apart: number): void
  askKnown(key: Address, isKept: number): boolean
}

/** What the module for states that are kept elsewhere asks besides. */
export interface KeptQuestions extends EngineQuestions, KeyQuestions {
  askImages(piece: number, value: number, row: Address): void
}

/** What makes a larger index. */
export interface IndexWork {
  move(to: Address, from: Address, bytes: number): void
  indexStates(): void
}

export interface Exports extends IndexWork {
  expand(from: number, to: number): number
  settle(from: number, count: number, sizeMax: number): number
  skip(id: number, found: number): void
  add(state: Address): number
  numberOf(state: Address): number
  countEnabled(counts: Address): void

  /** Bytes of what a round notes of a state, and of a successor. */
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

/** What the module for states that are kept elsewhere has besides. */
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

/** What knows those states, see `assembly/visited.ts`. */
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

/** What the module for several threads has besides, see `assembly/together.ts`. */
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

/** For one thread, for several, for states that are kept elsewhere, and for what knows these. */
const codes = { alone: bytes, shared: sharedBytes, kept: keptBytes, visited: visitedBytes } as const

/** The compiled search for states of so many words, at most 4; `null` where there is none. */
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

/** @param table where states are kept elsewhere: the functions of those modules that know them */
export function instantiate(module: object, memory: Memory, questions: EngineQuestions, table?: FunctionTable): Exports {
  const { Instance } = webAssembly as WebAssemblyApi
  return new Instance(module, { env: { memory, table }, questions }).exports as Exports
}

export function instantiateVisited(module: object, memory: Memory, table: FunctionTable): VisitedExports {
  const { Instance } = webAssembly as WebAssemblyApi
  return new Instance(module, { env: { memory, table } }).exports as VisitedExports
}
