/**
 * A disk as one composite slot. A crash is a step of its own, or interrupts another step at a sync. Other operations need no crash point:
 * only a sync shrinks the set of contents that a crash can leave.
 */

import { posix } from 'node:path'
import { createCanonicalKey } from '../../../core/canonical-key.ts'
import type { CaveatLog } from '../../../core/caveats.ts'
import { badModel, UserError } from '../../../core/errors.ts'
import { type Json, sameJson } from '../../../core/json.ts'
import { validateOptions } from '../../../core/options.ts'
import { escapeKey, tags, unescapeKey } from '../../../core/value-tags.ts'
import { isArrayIndex } from '../../values/classes.ts'
import { type Action, type ActionRecord, type DiskActions, type DiskTag, eraseAction, kindOf, markGenerated } from '../actions.ts'
import { fail, rethrow } from '../calls/call.ts'
import { strictPrototype } from '../calls/strict-members.ts'
import { type CellSlot, type CompositeSlot, cell, composite, family, type Id, ids, type Slot } from '../slots.ts'
import type { Layout, StateObject } from '../state.ts'
import { Annotation, type NamedParts, type Names, perId, type Renaming } from '../symmetry.ts'
import { chooseOutcome, endOfFile, FileSystem, readFile, type StoredFile } from './file-system.ts'

type Files<T> = Readonly<Record<string, readonly T[]>>

interface DiskOptions<T> {
  /** Gives each of this many nodes its own disk, `s.disk[node]`. The nodes share the fault budgets. By default there is one disk. */
  readonly nodes?: number
  /** The records of the files that are durable when the model starts, by path, such as `{ log: [] }`. By default there are no files. */
  readonly initial?: Files<T> | ((node: Id) => Files<T>)
  /**
   * The maximum number of crashes in an execution. Defaults to 2, so that one can follow or interrupt the recovery from another. With 0, a
   * check lists crashes as not tested.
   */
  readonly crashes?: number
  /** The number of calls of `sync` that may fail. Defaults to 0. */
  readonly syncFailures?: number
  /** Whether a record fits in a sector, so that its write cannot be torn. Defaults to false. */
  readonly atomicWrites?: boolean
}

interface DiskView<T> {
  /**
   * Returns a copy of a file's records, including unsynced ones, or `[]` if it is missing. A torn record or a hole is `'corrupt'`. Keys are
   * sorted; to keep their order, store the JSON text.
   */
  read(path: string): (T | 'corrupt')[]
  exists(path: string): boolean
  /** Returns the paths of all files, sorted. */
  list(): string[]
}

/** A disk in `then`, whose files are lists of records of type `T`. `append`, `write` and `writeFile` create a missing file. */
export interface Disk<T> extends DiskView<T> {
  append(path: string, ...records: T[]): void
  /** Overwrites records in place. `index` is at most the length of the file. */
  write(path: string, index: number, ...records: T[]): void
  /** Empties the file and appends the records. Like `fs.writeFile`, it is not atomic. */
  writeFile(path: string, records: readonly T[]): void
  /** Keeps the first `length` records, by default none. */
  truncate(path: string, length?: number): void
  /** Atomically replaces any file at `to`. */
  rename(from: string, to: string): void
  remove(path: string): void
  /** Makes a file's records durable, but not its name. Returns false if it fails, and a retry then does not write them. */
  sync(path: string): boolean
  /** Makes the creations, renames and removals in a directory durable. The default directory holds the paths without a slash. */
  syncDirectory(directory?: string): void
}

type PerNode<T> = readonly T[] & { readonly [K in Id]: T }

/** The members of a disk slot through which `withCrashes` interrupts steps. */
interface Interruptible {
  /** The node that has crashed inside a sync, until `signal` has unwound the effect. */
  interruption: Id | null
  /** The error that is thrown to end a step at a crash. It is reused, because a stack trace costs more than the rest of a crash. */
  readonly signal: Error
  readonly crashes: number
  /** The results of `on.crash` for this slot. */
  readonly handlers: WeakSet<Action>
}

/**
 * Creates a slot that holds files. A crash may lose, reorder or tear the changes that were not synced. Handle crashes with `on.crash`.
 *
 * @example
 * state: () => ({ count: 0, disk: disk<number>({ initial: { log: [] } }) }),
 * actions: (on) => ({
 *   add: on.action({ when: (s) => s.count < 2, then: (s) => s.disk.append('log', ++s.count) }),
 *   crash: on.crash('disk', { then: (s) => { s.count = s.disk.read('log').length } }),
 * })
 */
export function disk<T = Json>(
  options: DiskOptions<NoInfer<T>> & {
    /** The number of disks, one per node. */
    readonly nodes: number
  },
): CompositeSlot<PerNode<DiskView<T>>, PerNode<Disk<T>>> & DiskTag
export function disk<T = Json>(options?: DiskOptions<NoInfer<T>>): CompositeSlot<DiskView<T>, Disk<T>> & DiskTag
export function disk(options: DiskOptions<unknown> = {}): Slot<unknown, unknown> {
  validate(options)
  const { nodes, initial = {}, crashes = 2, syncFailures = 0 } = options
  const createCell = (value: Json): CellSlot<Json> => ({ ...cell(value), isPrivate: true })
  const createPart = (value: (node: Id) => Json): Slot<unknown, unknown> =>
    nodes === undefined ? createCell(value(0)) : family(nodes, (node) => createCell(value(node)))
  const parts = {
    files: createPart((node) => createFiles(typeof initial === 'function' ? initial(node) : initial)),
    unsynced: createPart(() => []),
    crashes: createCell(crashes),
    ...(syncFailures > 0 && { syncFailures: createCell(syncFailures) }),
  }
  const signal = new Error('the disk has crashed, which ends the step; do not catch this error')
  const control: Interruptible = { interruption: null, signal, crashes, handlers: new WeakSet() }
  const slot = composite(parts, (state) => {
    const open = (node: Id): DiskHandle => new DiskHandle(state, node, options, control)
    return nodes === undefined ? open(0) : Object.freeze(ids(nodes).map(open))
  })
  const each = nodes === undefined ? {} : { each: ids(nodes) }
  const handleOf = (view: unknown, node: Id): DiskHandle => (nodes === undefined ? view : (view as unknown[])[node]) as DiskHandle

  const crash: DiskActions['crash'] = (name, spec) => {
    if (typeof spec.then !== 'function') throw badModel(`crash("${name}") needs a \`then\` function that resets the state in memory`)
    const action = eraseAction<Layout, Id, never>({
      ...spec,
      ...each,
      when: markGenerated((s, node) => DiskHandle.canCrash(handleOf(s[name], node)), { own: null, also: 'a remaining budget for crashes' }),
      then: (s, node = 0) => {
        DiskHandle.crash(handleOf(s[name], node))
        return spec.then(s, node)
      },
      narrate: (before, after, ...args) => spec.narrate?.(before, after, ...((nodes === undefined ? [0, ...args] : args) as [Id])),
    })
    control.handlers.add(action)
    return action
  }

  const faults = (name: string): ActionRecord => {
    if (syncFailures === 0) return {}
    const evict = eraseAction<Layout, Id, never>({
      ...each,
      when: markGenerated((s, node) => DiskHandle.listEvictable(handleOf(s[name], node)).length > 0, { own: null, also: 'a failed sync' }),
      then: (s, node) => DiskHandle.evict(handleOf(s[name], node)),
    })
    return { evict }
  }

  const names: NamedParts['names'] = (record) => {
    const annotate = (shape: Names): ((value: Json, to: Renaming) => Json) => {
      const annotation = new Annotation(shape, 'symmetry of a disk', 'record', [])
      return (value, to) => annotation.rename(value, to)
    }
    const renameRecord = annotate(record)
    const records: Names = (list, to) => (list as Json[]).map((one) => renameRecord(one, to))
    const renameFile = annotate({ synced: records, cached: records, unsynced: { record: renameRecord } })
    const files: Names = (all, to) => Object.fromEntries(Object.entries(all as object).map(([path, file]) => [path, renameFile(file, to)]))
    const unsynced = { unlinked: renameFile }
    return nodes === undefined ? { files, unsynced } : { files: perId(files), unsynced: perId(unsynced) }
  }
  return Object.assign(control, slot, { crash, faults, names })
}

/**
 * Lets crashes interrupt the actions of a model. An interrupted step keeps its changes so far, and continues with the crash handler.
 * @throws UserError `bad-model` unless each disk has exactly one handler
 */
export function withCrashes(layout: Layout, actions: ActionRecord, caveats: CaveatLog): ActionRecord {
  const disks = Object.entries(layout).flatMap(([name, slot]) => {
    if (!('interruption' in slot)) return []
    const control = slot as unknown as Interruptible
    const [handler, ...others] = Object.values(actions).filter((action) => control.handlers.has(action))
    if (handler === undefined || others.length > 0)
      throw badModel(`the disk "${name}" needs exactly one crash handler, as in crash: on.crash('${name}', { then: (s) => { ... } })`)
    if (control.crashes === 0)
      caveats.addUntested(`The disk "${name}" never crashes, so a missing sync has no effect. Set its \`crashes\` above 0.`)
    return [{ control, handler }]
  })
  if (disks.length === 0) return actions

  const run = (effect: Action['then'], s: StateObject, args: readonly unknown[]): unknown => {
    let outcome: { readonly result?: unknown; readonly error?: unknown }
    try {
      outcome = { result: effect(s, ...args) }
    } catch (error) {
      outcome = { error }
    }
    for (const { control, handler } of disks) {
      const { interruption } = control
      if (interruption === null) continue
      control.interruption = null
      if (outcome.error === control.signal) return run(handler.then, s, [interruption])
      fail('bad-model', 'catches the error with which a crash ends the step; rethrow it. A sync that fails returns false')
    }
    if ('error' in outcome) throw outcome.error
    return outcome.result
  }
  // An invalid action is left for `program` to reject.
  const wrap = (action: Action): Action =>
    typeof action?.then === 'function' ? { ...action, then: (s, ...args) => run(action.then, s, args) } : action
  return Object.fromEntries(Object.entries(actions).map(([name, action]) => [name, wrap(action)]))
}

/** Returns whether an argument of a step is the choice of a crash inside a sync. */
export function isInterruptedSync(argument: Json): boolean {
  return typeof argument === 'string' && /^sync .*: crash$/.test(argument)
}

type Budget = 'crashes' | 'syncFailures'

/** The object that model functions receive for one disk. Faults are static methods, so that a model cannot call them. */
class DiskHandle implements Disk<unknown> {
  readonly parts: StateObject
  readonly #node: Id
  readonly #options: DiskOptions<unknown>
  readonly #control: Interruptible

  constructor(parts: StateObject, node: Id, options: DiskOptions<unknown>, control: Interruptible) {
    this.parts = parts
    this.#node = node
    this.#options = options
    this.#control = control
  }

  static canCrash(handle: DiskHandle): boolean {
    return handle.#hasBudget('crashes')
  }

  static crash(handle: DiskHandle): void {
    handle.#spend('crashes')
    handle.#update((system) => system.crash(!handle.#options.atomicWrites))
  }

  static listEvictable(handle: DiskHandle): string[] {
    return handle.list().filter((path) => 'cached' in (handle.#files[path] as StoredFile))
  }

  static evict(handle: DiskHandle): void {
    const path = chooseOutcome('cached pages', DiskHandle.listEvictable(handle))
    handle.#update((system) => system.evict(path))
  }

  read(path: string): Json[] {
    return this.exists(path) ? (decodeRecord(readFile(this.#files[normalize(path)] as StoredFile)) as Json[]) : []
  }

  exists(path: string): boolean {
    return Object.hasOwn(this.#files, normalize(path))
  }

  list(): string[] {
    return Object.keys(this.#files).sort()
  }

  append(path: string, ...records: unknown[]): void {
    this.#update((system) => system.write(normalize(path), endOfFile, copyRecords(path, records)))
  }

  write(path: string, index: number, ...records: unknown[]): void {
    if (records.length === 0)
      fail('bad-operation', 'write(path, index, record) got no record; to replace a file, use writeFile(path, records)')
    this.#update((system) => system.write(normalize(path), index, copyRecords(path, records)))
  }

  writeFile(path: string, records: readonly unknown[]): void {
    if (this.exists(path)) this.truncate(path)
    this.#update((system) => system.write(normalize(path), 0, copyRecords(path, records)))
  }

  truncate(path: string, length: number = 0): void {
    this.#update((system) => system.truncate(normalize(path), length))
  }

  rename(from: string, to: string): void {
    this.#update((system) => system.rename(normalize(from), normalize(to)))
  }

  remove(path: string): void {
    this.#update((system) => system.remove(normalize(path)))
  }

  sync(given: string): boolean {
    const path = normalize(given)
    return this.#update((system) => {
      const isSynced = system.find(path).unsynced.length === 0 || this.#trySync(`sync ${path}`, this.#hasBudget('syncFailures'))
      if (isSynced) system.sync(path)
      else system.failSync(path, !this.#options.atomicWrites)
      return isSynced
    })
  }

  syncDirectory(given: string = '.'): void {
    const directory = normalize(given)
    if (this.exists(directory)) fail('bad-operation', `"${directory}" is a file; use syncDirectory('${posix.dirname(directory)}')`)
    this.#update((system) => {
      if (system.unsynced.length > 0) this.#trySync(directory === '.' ? 'sync directory' : `sync ${directory}`, false)
      system.syncDirectory(directory)
    })
  }

  /** Chooses whether a sync succeeds, fails or is interrupted by a crash, in which case it throws. */
  #trySync(subject: string, canFail: boolean): boolean {
    const faults = [...(this.#hasBudget('crashes') ? ['crash'] : []), ...(canFail ? ['failed'] : [])]
    const outcome = faults.length === 0 ? 'ok' : chooseOutcome(subject, ['ok', ...faults])
    if (outcome === 'failed') this.#spend('syncFailures')
    if (outcome !== 'crash') return outcome === 'ok'
    this.#control.interruption = this.#node
    throw this.#control.signal
  }

  /** Runs `change` on a copy of the files, which is stored unless it throws. */
  #update<R>(change: (system: FileSystem) => R): R {
    // A `finally` block must not reach the disk after the crash.
    if (this.#control.interruption !== null) throw this.#control.signal
    const system = new FileSystem(this.#files, Reflect.get(...this.#locate('unsynced')))
    const result = change(system)
    Reflect.set(...this.#locate('files'), Object.fromEntries(system.files))
    Reflect.set(...this.#locate('unsynced'), system.unsynced)
    return result
  }

  get #files(): Record<string, StoredFile> {
    return Reflect.get(...this.#locate('files'))
  }

  #locate(part: 'files' | 'unsynced'): [owner: object, key: PropertyKey] {
    return this.#options.nodes === undefined ? [this.parts, part] : [this.parts[part] as object, this.#node]
  }

  #hasBudget(budget: Budget): boolean {
    return budget in this.parts && (this.parts[budget] as number) > 0
  }

  #spend(budget: Budget): void {
    this.parts[budget] = (this.parts[budget] as number) - 1
  }
}

Object.setPrototypeOf(
  DiskHandle.prototype,
  strictPrototype(['read', 'exists', 'list', 'append', 'write', 'writeFile', 'truncate', 'rename', 'remove', 'sync', 'syncDirectory']),
)

const requireJson = createCanonicalKey({
  bigints: false,
  refuse: (path, what) => rethrow(new UserError('not-plain-data', `${path} is ${what}; a disk holds only JSON, so convert it first`)),
})

/** Returns a copy that names the order of its keys, which a cell would lose. */
function encodeRecord(value: Json): Json {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return Array.from(value, encodeRecord)
  const order = Object.keys(value).filter((key) => !isArrayIndex(key))
  const members = Object.fromEntries(Object.entries(value).map(([key, member]) => [escapeKey(key), encodeRecord(member)]))
  return sameJson(order, order.toSorted()) ? members : { ...members, [tags.keys]: order }
}

function decodeRecord(data: Json): Json {
  if (typeof data !== 'object' || data === null) return data
  if (Array.isArray(data)) return Array.from(data, decodeRecord)
  const members = data as Readonly<Record<string, Json>>
  const sorted = Object.keys(members)
    .flatMap((name) => unescapeKey(name) ?? [])
    .sort()
  const keys = new Set([...((members[tags.keys] ?? []) as string[]), ...sorted])
  return Object.fromEntries([...keys].map((key) => [key, decodeRecord(members[escapeKey(key)] as Json)]))
}

function copyRecords(path: string, records: readonly unknown[]): Json[] {
  if (!Array.isArray(records)) fail('bad-operation', `the contents of the file "${path}" are ${kindOf(records)}; use a list of records`)
  requireJson(records, 'records')
  return encodeRecord(records) as Json[]
}

function createFiles(initial: Files<unknown>): Record<string, StoredFile> {
  if (kindOf(initial) !== 'an object' || Symbol.iterator in initial)
    throw badModel('initial of a disk must be a record of files, such as { log: [] }')
  return Object.fromEntries(
    Object.entries(initial).map(([path, records]) => [normalize(path), { synced: copyRecords(path, records), unsynced: [] }]),
  )
}

function normalize(path: string): string {
  if (typeof path !== 'string') fail('bad-operation', `a path on a disk must be a string, such as 'log', not ${kindOf(path)}`)
  return posix.join(path, '.')
}

function validate(options: DiskOptions<unknown>): void {
  validateOptions('disk', options, ['nodes', 'initial', 'crashes', 'syncFailures', 'atomicWrites'], badModel)
  const { nodes = 1, crashes = 0, syncFailures = 0, atomicWrites = false } = options
  if (!Number.isInteger(nodes) || nodes < 1) throw badModel(`nodes of a disk must be a positive integer, not ${nodes}`)
  if (typeof atomicWrites !== 'boolean') throw badModel(`atomicWrites of a disk must be true or false, not ${String(atomicWrites)}`)
  for (const [name, budget] of Object.entries({ crashes, syncFailures }))
    if (!Number.isInteger(budget) || budget < 0) throw badModel(`${name} of a disk must be a non-negative integer, not ${budget}`)
}
