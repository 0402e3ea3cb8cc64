/**
 * The plain fields of a state as new objects, on which one model function runs. `decode` builds them, and `encode` returns the terms of what
 * the function has left, which are those that `GraphEncoder` would give. An object is compared with the term that it was built from, so only
 * the changed objects and their holders are hashed.
 *
 * This class converts values by reflection, until their `Site` has generated code. It explains no errors and learns no names. If it throws,
 * repeat the function with `GraphEncoder`.
 */
import { stateRoot } from '../../core/value-tags.ts'
import { AnchorTracker } from './anchor-tracker.ts'
import { isReference } from './classes.ts'
import { CopyNodes, rootNode } from './copy-nodes.ts'
import { depthMax } from './depth.ts'
import type { FormTable, ObjectForm } from './forms.ts'
import { inspectValue } from './inspection.ts'
import type { ValuePath } from './paths.ts'
import { ObjectShape } from './shapes.ts'
import { compileFields, compileSite, type FieldFunctions, isCompilable, type SiteContext, type SlowPaths } from './site-compiler.ts'
import { type Site, type SiteFunctions, SiteTable } from './sites.ts'
import { noTerm } from './terms.ts'

const unsupportedError = new Error('the function must be repeated with labels')
const quickInspection = { isQuick: true } as const

export class WorkingCopy implements SlowPaths {
  /** The term of each field, as `encode` has computed it. */
  readonly newTerms: number[] = []
  readonly usesBeforeCompiling: number
  readonly #table: FormTable
  readonly #nodes: CopyNodes = new CopyNodes()
  readonly #anchors: AnchorTracker
  readonly #rootShape: ObjectShape
  readonly #fieldPaths: readonly ValuePath[]
  #sites: SiteTable = new SiteTable(this)
  /** The functions that decode and encode the fields. They are `null` until the first copy, and after the sites have been discarded. */
  #fields: FieldFunctions | null = null
  /** The value of `ValueRegistry.variantCount` for which the sites are valid. */
  #variantCount = 0
  #fieldTerms: readonly number[] = []
  /** The state object, once it exists. */
  #root: object | null = null

  /** @param prototype that of the record of the fields */
  constructor(table: FormTable, prototype: object, names: readonly string[], usesBeforeCompiling: number) {
    this.usesBeforeCompiling = usesBeforeCompiling
    this.#table = table
    this.#anchors = new AnchorTracker(table, this.#nodes, names)
    this.#rootShape = new ObjectShape({ ...table.registry.findType('', 'record'), prototype }, 'extensible', names)
    this.#fieldPaths = names.map((name) => table.paths.findField(name))
  }

  /** Whether the last `encode` met an object that may be an unknown constant. */
  get hasForeignObjects(): boolean {
    return this.#nodes.count > this.#nodes.decodedCount
  }

  /**
   * Returns a record of the fields with these terms, and forgets the previous copy.
   * @param rootProxy the state object, if the model does not see the record itself
   */
  decode(fieldTerms: readonly number[], rootProxy: object | null): Record<string, unknown> {
    const nodes = this.#nodes
    this.#fieldTerms = fieldTerms
    this.#root = rootProxy
    nodes.objects = new Array(nodes.count + 4)
    nodes.count = rootNode + 1
    const values = this.#findFieldFunctions().decode(fieldTerms)
    nodes.decodedCount = nodes.count
    // A field that refers to the state has created the record already.
    const shape = this.#rootShape
    const record =
      this.#root === rootProxy ? shape.build(values, 0, values.length) : shape.fill(this.#root as object, values, 0, values.length)
    this.#root ??= record
    nodes.objects[rootNode] = record
    return record as Record<string, unknown>
  }

  /** Sets `newTerms` after an effect, and returns whether any of them differs from the decoded one. */
  encode(): boolean {
    if (!Object.isExtensible(this.#nodes.objects[rootNode])) throw unsupportedError
    return this.#encode(true)
  }

  /** Throws if a function that may only read the state has changed a member, or if the state is nested too deeply. */
  requireUnchanged(): void {
    if (this.#encode(false)) throw unsupportedError
    const { holders, decodedCount } = this.#nodes
    if (decodedCount <= depthMax) return
    const depths = [0]
    for (let node = rootNode + 1; node < decodedCount; node++) depths.push((depths[holders[node] as number] as number) + 1)
    if (depths.includes(depthMax + 1)) throw unsupportedError
  }

  /** Whether an object belongs to the copy or, after `encode`, was stored in it. */
  holds(object: object): boolean {
    return object === this.#root || this.#nodes.find(object) >= 0 || this.#table.registry.constants.has(object)
  }

  /**
   * Runs the encoded effect again, and throws if both runs stored the same foreign object.
   * @param repeat decodes the same state and runs the effect
   */
  requireNoConstants(repeat: () => void): void {
    const nodes = this.#nodes
    const { objects: first, count } = nodes
    repeat()
    const { elements, classes } = this.#table.registry
    const { objects, holders, positions } = nodes
    for (let node = nodes.decodedCount; node < count; node++) {
      const twin = this.#findHolderShape(node).readMember(objects[holders[node] as number] as object, positions[node] as number)
      if (!isReference(twin)) throw unsupportedError
      if (twin === first[node] && classes.classify(twin).codec === null && !elements.has(twin)) throw unsupportedError
      objects[node] = twin
    }
  }

  #encode(checksShapes: boolean): boolean {
    const nodes = this.#nodes
    if (!this.#rootShape.hasKeys(nodes.objects[rootNode] as object)) throw unsupportedError
    nodes.checksShapes = checksShapes
    this.#anchors.reset()
    this.#runPass()
    this.#anchors.correct(this.newTerms)
    for (let i = 0; i < this.newTerms.length; i++) if (this.newTerms[i] !== this.#fieldTerms[i]) return true
    return false
  }

  #runPass(): void {
    const nodes = this.#nodes
    const { stack } = this.#table.terms
    const { length } = stack
    nodes.count = nodes.decodedCount
    nodes.next = rootNode + 1
    nodes.pass++
    try {
      this.#fields?.encode(nodes.objects[rootNode] as object, this.#fieldTerms, this.newTerms)
    } finally {
      stack.length = length
    }
  }

  /** Discards the generated code if a class has got a new type, whose special properties it would overlook. */
  #findFieldFunctions(): FieldFunctions {
    const { variantCount } = this.#table.registry
    if (this.#fields !== null && this.#variantCount === variantCount) return this.#fields
    this.#variantCount = variantCount
    this.#sites = new SiteTable(this)
    const shape = this.#rootShape
    const sites = this.#sites.listProperties(shape)
    this.#fields = compileFields(this.#context, shape) ?? {
      decode: (terms) => sites.map((site, i) => this.#decodeMember(site, terms[i] as number)),
      encode: (record, _, newTerms) => {
        for (const [i, value] of shape.read(record).entries()) {
          this.#anchors.field = i
          newTerms[i] = this.#encodeMember(sites[i] as Site, value, rootNode, ~i)
        }
      },
    }
    return this.#fields
  }

  get #context(): SiteContext {
    return { table: this.#table, nodes: this.#nodes, anchors: this.#anchors, sites: this.#sites, slow: this }
  }

  compile(site: Site): SiteFunctions | null {
    return compileSite(this.#context, site)
  }

  decodeByReflection(site: Site, term: number): unknown {
    const form = this.#table.at(term)
    if (form.is === 'reference') return form.target.object
    if (form.is === 'atom' && form.value !== stateRoot) return form.value
    if (form.is === 'atom') {
      this.#root ??= this.#rootShape.create()
      return this.#root
    }
    const { shape, anchor } = form
    const target = anchor?.target ?? null
    // The members of an object with an anchor may refer to it.
    const empty = target !== null && shape.type.codec === null ? shape.create() : null
    if (target !== null) target.object = empty
    const node = this.#nodes.add(empty, term)
    const memberTerms: number[] = []
    const count = this.#table.listMemberTerms(term, form, memberTerms, 0)
    const members = memberTerms.map((member, i) => this.#decodeMember(this.#findSite(site, shape, shape.findPosition(i, count)), member))
    const object = empty === null ? shape.build(members, 0, count) : shape.fill(empty, members, 0, count)
    if (target !== null) target.object = object
    this.#nodes.objects[node] = object
    if (isCompilable(form, this.#table)) site.countMiss(form, term)
    return object
  }

  #decodeMember(site: Site, term: number): unknown {
    return term < 0 ? this.#table.terms.primitives[~term] : site.decode(term)
  }

  encodeByReflection(site: Site, value: object, old: number, holder: number, position: number): number {
    const node = this.identify(site, value, old, holder, position)
    return node < 0 ? ~node : this.encodeMembers(site, value, this.inspect(value), node)
  }

  identify(site: Site, value: object, old: number, holder: number, position: number): number {
    const nodes = this.#nodes
    if (value === this.#root) return ~this.#table.encodeAtom(stateRoot)
    let node = nodes.find(value)
    if (node < 0) {
      const constant = this.#table.encodeAtom(value)
      if (constant !== noTerm) return ~constant
      node = nodes.add(value, old)
    }
    if (nodes.reachedIn[node] === nodes.pass) return ~this.#encodeReference(node, site, holder)
    if (node < nodes.decodedCount) nodes.next = node + 1
    nodes.reachedIn[node] = nodes.pass
    nodes.holders[node] = holder
    nodes.positions[node] = position
    nodes.siteIds[node] = site.id
    return node
  }

  inspect(object: object): ObjectForm {
    const form = inspectValue(this.#table, object, quickInspection)
    if (form.is === 'rejection') throw unsupportedError
    return form
  }

  encodeMembers(site: Site, object: object, form: ObjectForm, node: number): number {
    const { shape } = form
    const { stack } = this.#table.terms
    const members = shape.read(object)
    const from = stack.length
    for (let i = 0; i < members.length; i++) {
      const position = shape.findPosition(i, members.length)
      stack.push(this.#encodeMember(this.#findSite(site, shape, position), members[i], node, position))
    }
    const term = this.#table.internMembers(form, from)
    if (isCompilable(form, this.#table)) site.countMiss(form, term)
    return term
  }

  #encodeMember(site: Site, value: unknown, holder: number, position: number): number {
    return isReference(value) ? site.encode(value, noTerm, holder, position) : this.encodeAtom(value)
  }

  encodeAtom(value: unknown): number {
    const term = this.#table.encodeAtom(value)
    if (term === noTerm) throw unsupportedError
    return term
  }

  /** Returns the site of a member of an object that has a shape and occurs at a site. */
  #findSite(site: Site, shape: ObjectShape, position: number): Site {
    return position < 0 ? (this.#sites.listProperties(shape)[~position] as Site) : this.#sites.findContents(site, shape)
  }

  #findHolderShape(node: number): ObjectShape {
    return (this.#sites.all[this.#nodes.siteIds[node] as number] as Site).holderShape
  }

  #encodeReference(node: number, site: Site, holder: number): number {
    // A codec cannot decode data that contains its own result.
    if (this.#table.registry.classes.hasCodecs)
      for (let above = holder, shape = site.holderShape; above !== rootNode; above = this.#nodes.holders[above] as number) {
        if (above === node && shape.type.codec !== null) throw unsupportedError
        shape = this.#findHolderShape(above)
      }
    return this.#anchors.encodeReference(node, this.#findPath(node))
  }

  #findPath(node: number): ValuePath {
    const { holders, positions, objects } = this.#nodes
    const holder = holders[node] as number
    const position = positions[node] as number
    if (holder === rootNode) return this.#fieldPaths[~position] as ValuePath
    const shape = this.#findHolderShape(node)
    const mapKey = shape.type.kind === 'map' && position >= 0 ? shape.readMember(objects[holder] as object, position & ~1) : null
    return this.#findPath(holder).member(shape, position, mapKey)
  }
}
