/**
 * A site is a place where values occur in the states of a model: a property of one shape, or the contents of the containers at another site.
 * It starts with reflection, notes the forms that it meets, and then gets generated functions for them. V8 therefore sees few hidden classes
 * at each access, and few functions at each call.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import type { ObjectForm } from './forms.ts'
import type { ObjectShape } from './shapes.ts'

/** The most object forms for which a site generates code. A record that serves as a dictionary can have thousands. */
const formsMax = 16
/** The nesting depth from which containers of the same shape share one site for their contents. */
const nestingMax = 4

export interface SiteFunctions {
  /** Returns a new value for the term of a list or record. */
  decode: (term: number) => unknown
  /**
   * Returns the term of an object or function.
   * @param old the term that was in this place, or `noTerm`
   * @param position see `ObjectShape.findPosition`
   */
  encode: (value: object, old: number, holder: number, position: number) => number
}

/** Converts values without generated code, and generates it. */
export interface SiteHost {
  /** The number of objects that a site converts by reflection before code is generated for it. */
  readonly usesBeforeCompiling: number
  decodeByReflection(site: Site, term: number): unknown
  encodeByReflection(site: Site, value: object, old: number, holder: number, position: number): number
  /** Generates the functions of a site. Returns `null` if the process forbids code generation. */
  compile(site: Site): SiteFunctions | null
}

export class Site implements SiteFunctions {
  decode: SiteFunctions['decode']
  encode: SiteFunctions['encode']
  readonly id: number
  /** The shape of the objects that hold the values. */
  readonly holderShape: ObjectShape
  /** The number of containers between this site and the nearest property above it. */
  readonly nesting: number
  /** The forms that have occurred here and that generated code can convert, each with one of its terms. */
  readonly samples: Map<ObjectForm, number> = new Map()
  /** The sites of the contents of the containers here, by their shape. */
  readonly contents: Map<ObjectShape, Site> = new Map()
  readonly #host: SiteHost
  #misses = 0
  #missesMax: number

  constructor(host: SiteHost, id: number, holderShape: ObjectShape, nesting: number) {
    this.#host = host
    this.#missesMax = host.usesBeforeCompiling
    this.id = id
    this.holderShape = holderShape
    this.nesting = nesting
    this.decode = (term) => host.decodeByReflection(this, term)
    this.encode = (value, old, holder, position) => host.encodeByReflection(this, value, old, holder, position)
  }

  /** Counts a use of reflection that generated code could avoid. */
  countMiss(form: ObjectForm, term: number): void {
    if (this.samples.size < formsMax) this.samples.set(form, term)
    if (!this.samples.has(form) || ++this.#misses < this.#missesMax) return
    this.#missesMax *= 4
    Object.assign(this, this.#host.compile(this))
  }
}

export class SiteTable {
  /** All sites created so far, indexed by ID. */
  readonly all: Site[] = []
  readonly #host: SiteHost
  readonly #properties: Map<ObjectShape, readonly Site[]> = new Map()
  readonly #deepContents: Map<ObjectShape, Site> = new Map()

  constructor(host: SiteHost) {
    this.#host = host
  }

  /** Returns the site of each key of a shape. */
  listProperties(shape: ObjectShape): readonly Site[] {
    return getOrMake(this.#properties, shape, () => shape.keys.map(() => this.create(shape, 0)))
  }

  /** Returns the site of the contents of the containers that have a shape and occur at a site. */
  findContents(site: Site, shape: ObjectShape): Site {
    return getOrMake(site.nesting < nestingMax ? site.contents : this.#deepContents, shape, () => this.create(shape, site.nesting + 1))
  }

  create(holderShape: ObjectShape, nesting: number): Site {
    const site = new Site(this.#host, this.all.length, holderShape, nesting)
    this.all.push(site)
    return site
  }
}
