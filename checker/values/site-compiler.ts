/**
 * Generates the functions of a `Site`, and those of the record of the fields. They handle arrays, maps, sets and ordinary records, and
 * leave everything else to reflection. Keys enter the code only as JSON string literals.
 *
 * A site is a place in the state where values occur, such as one property.
 */
import { tryCompile } from '../../core/compile.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { arrayHole } from '../../core/value-tags.ts'
import type { AnchorTracker } from './anchor-tracker.ts'
import { hasOnlyElements } from './classes.ts'
import { type CopyNodes, rootNode } from './copy-nodes.ts'
import type { FormTable, ObjectForm } from './forms.ts'
import type { ObjectShape } from './shapes.ts'
import type { Site, SiteFunctions, SiteHost, SiteTable } from './sites.ts'
import { noTerm } from './terms.ts'

/** What generated code calls for the cases that it does not handle itself. */
export interface SlowPaths extends SiteHost {
  /** Returns the node of an object that is not the expected one, or the complement of its term if it is a constant or has occurred. */
  identify(site: Site, value: object, old: number, holder: number, position: number): number
  /** Returns the form of an object, without an anchor. */
  inspect(object: object): ObjectForm
  encodeMembers(site: Site, object: object, form: ObjectForm, node: number): number
  /** Returns the term of a primitive. */
  encodeAtom(value: unknown): number
}

/** The objects to which generated code refers by these names. */
export interface SiteContext {
  readonly table: FormTable
  readonly nodes: CopyNodes
  readonly anchors: AnchorTracker
  readonly sites: SiteTable
  readonly slow: SlowPaths
}

/** Converts all fields at once. */
export interface FieldFunctions {
  readonly decode: (terms: readonly number[]) => unknown[]
  /** Writes the terms of the record's fields to `newTerms`. */
  readonly encode: (record: object, terms: readonly number[], newTerms: number[]) => void
}

/** Stands for the ID of any form. */
const anyForm = -1

/** Whether generated code can convert the objects of a form. */
export function isCompilable({ shape }: ObjectForm, { registry }: FormTable): boolean {
  const { type, keys, integrity } = shape
  const canFreeze = type.kind === 'record' || type.kind === 'array'
  if (!(integrity === 'extensible' || (integrity === 'frozen' && canFreeze)) || !registry.isOnlyType(type)) return false
  return type.kind === 'record' ? shape.isOrdinaryRecord() : type.name === '' && type.kind !== 'date' && keys.length === 0
}

/** Generates the functions that decode and encode all plain fields. Returns `null` if the process forbids code generation. */
export function compileFields(context: SiteContext, shape: ObjectShape): FieldFunctions | null {
  const source = new Source(context)
  const sites = context.sites.listProperties(shape)
  const encodeField = (site: Site, i: number): string =>
    `anchors.field = ${i}; value = record[${JSON.stringify(shape.keys[i])}]; old = terms[${i}]; newTerms[${i}] = ${source.encode(site, `${~i}`)};`
  return source.compile(`
    return {
      decode(terms) {
        let member;
        return [${sites.map((site, i) => source.decode(site, `terms[${i}]`)).join(',\n')}];
      },
      encode(record, terms, newTerms) {
        const node = ${rootNode};
        let value, old;
        ${sites.map(encodeField).join('\n')}
      },
    };`)
}

/**
 * Generates the functions that decode and encode the values at a site. Returns `null` if the process forbids code generation. The encoder
 * tests an object for the form of its similar term, then for all forms of the site, and then for the one that an inspection finds. Only
 * inspection can tell forms apart while `checksShapes` is off.
 */
export function compileSite(context: SiteContext, site: Site): SiteFunctions | null {
  const source = new Source(context)
  const self = source.link(site)
  const forms = [...site.samples].map(([form, sample]) => ({ form, sample, ...formatForm(source, site, form) }))
  const decoders = forms.map(
    ({ form, creation, filling }) => `
    if (id === ${form.id}) {
      ${creation}
      nodes.add(object, term);
      ${form.anchor === null ? '' : `${source.link(form.anchor.target)}.object = object;`}
      ${filling}
      return ${form.shape.integrity === 'frozen' ? 'Object.freeze(object)' : 'object'};
    }`,
  )
  const encoders = forms.map(
    ({ form, sample, test, encoding }) => `
    if (${formatCandidateTest(form, context.table)}) form: {
      ${form.shape.integrity === 'frozen' ? '' : 'if (nodes.checksShapes && !Object.isExtensible(object)) break form;'}
      ${test}
      if (similar <= 0) similar = ${sample};
      ${encoding}
      ${form.anchor === null ? '' : `anchors.keep(node, ${source.link(form.anchor)});`}
      break;
    }`,
  )
  return source.compile(`
    return {
      decode(term) {
        const { words } = table.terms;
        const id = table.findFormId(term);
        let member;
        ${decoders.join('')}
        return slow.decodeByReflection(${self}, term);
      },
      encode(object, replaced, holder, position) {
        let node = nodes.next;
        if (node < nodes.decodedCount && nodes.objects[node] === object && nodes.reachedIn[node] !== nodes.pass) {
          nodes.next = node + 1;
          nodes.reachedIn[node] = nodes.pass;
          nodes.holders[node] = holder;
          nodes.positions[node] = position;
          nodes.siteIds[node] = ${site.id};
        } else if ((node = slow.identify(${self}, object, replaced, holder, position)) < 0) return ~node;
        let similar = nodes.terms[node], inspected = null, term, value, old;
        let id = similar > 0 ? table.findFormId(similar) : ${anyForm};
        for (;;) {
          const { words } = table.terms;
          ${encoders.join('')}
          if (inspected !== null) {
            term = slow.encodeMembers(${self}, object, inspected, node);
            break;
          }
          similar = ${noTerm};
          id = id === ${anyForm} || !nodes.checksShapes ? (inspected = slow.inspect(object)).id : ${anyForm};
        }
        return term;
      },
    };`)
}

/** Formats the condition under which `object` is tested for a form. That test cannot recognize a frozen object or one with a codec. */
function formatCandidateTest({ id, shape, anchor }: ObjectForm, { registry }: FormTable): string {
  if (shape.integrity === 'frozen' || registry.classes.hasCodecs) return `id === ${id} && (inspected !== null || node < nodes.decodedCount)`
  return anchor === null ? `id === ${id} || id === ${anyForm}` : `id === ${id}`
}

/** The code for one form. */
interface FormSource {
  /** The code that declares an empty `object` for `term`. The code in `filling` then gives it its members. */
  readonly creation: string
  readonly filling: string
  /** The code that leaves the block `form` unless `object` has the form's class and keys. */
  readonly test: string
  /** The code that sets `term` to the term of `object`. Members that equal those of the term `similar` need no lookup. */
  readonly encoding: string
}

function formatForm(source: Source, site: Site, form: ObjectForm): FormSource {
  return form.shape.type.kind === 'record' ? formatRecord(source, form) : formatContainer(source, site, form)
}

function formatRecord(source: Source, form: ObjectForm): FormSource {
  const { shape, offsets } = form
  const prototype = shape.type.prototype as object
  const sites = source.context.sites.listProperties(shape)
  const forEachKey = (format: (key: string, site: Site, index: number, offset: number) => string, separator = '\n'): string =>
    sites.map((site, i) => format(JSON.stringify(shape.keys[i]), site, i, 1 + (offsets[i] as number))).join(separator)
  return {
    creation: `const object = new ${source.link(findConstructor(shape))}();`,
    filling: forEachKey((key, site, _, offset) => `object[${key}] = ${source.decode(site, `words[term + ${offset}]`)};`),
    test: `
      let count = 0;
      for (const key in object) if (key !== ${source.link(shape.keys)}[count++]) break form;
      if (count !== ${sites.length} || object.constructor !== ${source.link(prototype.constructor)}) break form;`,
    encoding: `
      let isSame = true;
      ${forEachKey(
        (key, site, i, offset) =>
          `value = object[${key}]; old = words[similar + ${offset}]; const term${i} = ${source.encode(site, `${~i}`)}; if (term${i} !== old) isSame = false;`,
      )}
      if (isSame) term = similar;
      else {
        const from = stack.length;
        ${form.template.map((word, at) => `stack.push(${offsets.includes(at) ? `term${offsets.indexOf(at)}` : word});`).join(' ')}
        term = table.internWords(${source.link(form)}, from);
      }`,
  }
}

const constructors: WeakMap<ObjectShape, unknown> = new WeakMap()

/**
 * Returns the constructor of a shape's records. All sites share it, so that the model's functions meet few hidden classes. A literal would
 * do too, but V8 may decide for good to allocate its objects in the old generation.
 */
function findConstructor(shape: ObjectShape): unknown {
  const assignments = shape.keys.map((key) => `this[${JSON.stringify(key)}] = null;`).join(' ')
  const source = `function Instance() { ${assignments} } Instance.prototype = prototype; return Instance; // ${sourceCount++}\n`
  return getOrMake(constructors, shape, () => tryCompile(source, { prototype: shape.type.prototype }))
}

function formatContainer(source: Source, site: Site, form: ObjectForm): FormSource {
  const { shape } = form
  const { kind } = shape.type
  const contents = source.context.sites.findContents(site, shape)
  const findList = (term: string): string => `
    const list = ${form === source.context.table.list ? term : `words[${term} + ${1 + form.contentsOffset}]`};
    const length = words[list] >> 1;`
  const decode = (term: string): string => source.decode(contents, term)
  const push = (value: string, old: string, position: string): string => `
    value = ${value};
    old = i < length ? ${old} : ${noTerm};
    if ((term = ${source.encode(contents, position)}) !== old) isSame = false;
    stack.push(term);`
  const formatEncoding = (size: string, loop: string): string => `
    ${findList('similar')}
    const from = stack.length;
    let isSame = object.${size} === length, i = 0;
    ${loop}
    if (isSame) {
      stack.length = from;
      term = similar;
    } else term = table.internMembers(${source.link(form)}, from);`
  const element = 'words[list + 1 + i]'
  if (kind === 'array') {
    const hole = source.link(arrayHole)
    return {
      creation: `${findList('term')} const object = new Array(length);`,
      filling: `for (let i = 0; i < length; i++) { const value = ${decode(element)}; if (typeof value !== 'symbol' || value !== ${hole}) object[i] = value; }`,
      test: `
        if (!Array.isArray(object) || object.constructor !== Array) break form;
        ${shape.integrity === 'frozen' ? '' : `if (nodes.checksShapes && ${source.link(hasNamedProperty)}(object)) break form;`}`,
      encoding: formatEncoding(
        'length',
        `for (; i < object.length; i++) { ${push(`object[i]; if (value === undefined && !(i in object)) value = ${hole}`, element, 'i')} }`,
      ),
    }
  }
  const name = kind === 'map' ? 'Map' : 'Set'
  const [key, value] = [`words[${element} + 1]`, `words[${element} + 2]`]
  const pushEntry = kind === 'map' ? push('entry[0]', key, '2 * i') + push('entry[1]', value, '2 * i + 1') : push('entry', element, 'i')
  return {
    creation: `${findList('term')} const object = new ${name}();`,
    filling: `for (let i = 0; i < length; i++) object.${kind === 'map' ? `set(${decode(key)}, ${decode(value)})` : `add(${decode(element)})`};`,
    test: `if (object.constructor !== ${name}) break form; for (const _ in object) break form;`,
    encoding: formatEncoding('size', `if (object.size > 0) for (const entry of object) { ${pushEntry} i++; }`),
  }
}

/**
 * Whether an extensible array may have an enumerable property besides its elements, as after `list[null] = x`. V8 lists the keys of an empty array
 * several times as fast as those of any other, so this removes the elements of a short one, and then puts them back.
 */
function hasNamedProperty(array: unknown[]): boolean {
  const { length } = array
  if (length === 0) {
    for (const _ in array) return true
    return false
  }
  // The element may be a hole, which `push` would fill.
  if (length > 16 || array[length - 1] === undefined) return !hasOnlyElements(array)
  const last = array.pop()
  const isFound = hasNamedProperty(array)
  array.push(last)
  return isFound
}

/** Makes each source unique, because V8 lets equal sources share their type feedback. */
let sourceCount = 0

/** Formats the code for members, and collects the objects to which a source refers. */
class Source {
  readonly context: SiteContext
  readonly #links: Map<unknown, string> = new Map()

  constructor(context: SiteContext) {
    this.context = context
  }

  /** Returns the name of a constant that holds a value. */
  link(value: unknown): string {
    return getOrMake(this.#links, value, () => `$${this.#links.size}`)
  }

  /** Formats an expression that decodes a term. It assigns `member`. */
  decode(site: Site, term: string): string {
    return `((member = ${term}) < 0 ? primitives[~member] : ${this.link(site)}.decode(member))`
  }

  /** Formats an expression for the term of `value`, which `node` holds in place of the term `old`. */
  encode(site: Site, position: string): string {
    return `(typeof value === 'object' && value !== null ? ${this.link(site)}.encode(value, old, node, ${position})
      : old < 0 && primitives[~old] === value && !Object.is(value, -0) ? old
      : typeof value === 'function' ? ${this.link(site)}.encode(value, old, node, ${position}) : slow.encodeAtom(value))`
  }

  compile<T>(body: string): T | null {
    const { primitives, stack } = this.context.table.terms
    const links = Object.fromEntries([...this.#links].map(([value, name]) => [name, value]))
    const constants = { ...this.context, primitives, stack, ...links }
    // V8 folds constants, but not parameters.
    return tryCompile<T>(`const { ${Object.keys(constants).join()} } = constants; ${body} // ${sourceCount++}\n`, { constants })
  }
}
