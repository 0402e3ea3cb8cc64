/** Decodes terms into new, mutable objects. Model functions run fastest on these: V8's array methods take a slow path on frozen arrays. */
import { tryCompile } from '../../core/compile.ts'
import { setMember, type TermTable } from '../values/terms.ts'

type Build = (words: Int32Array, term: number, primitives: readonly unknown[], copier: TermCopier) => object

/** A node in the trie of the member names of records. */
interface RecordShape {
  readonly next: Map<number, RecordShape>
  /** The edge that was followed last, which saves most lookups in `next`. */
  lastName: number
  last: RecordShape | null
  uses: number
  build: Build | null
}

// Records that serve as maps can have any number of shapes, and compiling one takes as long as hundreds of copies.
const shapesMax = 4096
const usesBeforeCompiling = 100

export class TermCopier {
  /** Receives every object that `copy` creates. */
  created: object[] = []
  readonly #terms: TermTable
  readonly #root: RecordShape = createShape()
  #shapes = 0

  constructor(terms: TermTable) {
    this.#terms = terms
  }

  /** Returns a list or record as a tree of new objects, with sorted keys. */
  copy(term: number): object {
    const { words, primitives } = this.#terms
    const head = words[term] as number
    let made: object
    if ((head & 1) === 1) {
      const list = new Array<unknown>(head >> 1)
      for (let i = 0; i < list.length; i++) {
        const member = words[term + 1 + i] as number
        list[i] = member < 0 ? primitives[~member] : this.copy(member)
      }
      made = list
    } else made = this.#builderOf(words, term)(words, term, primitives, this)
    this.created.push(made)
    return made
  }

  #builderOf(words: Int32Array, record: number): Build {
    let shape = this.#root
    for (let at = record + 1, end = at + ((words[record] as number) >> 1); at < end; at += 2) {
      const name = words[at] as number
      if (shape.lastName !== name) {
        let next = shape.next.get(name)
        if (next === undefined) {
          if (this.#shapes === shapesMax) return buildRecord
          this.#shapes++
          next = createShape()
          shape.next.set(name, next)
        }
        shape.lastName = name
        shape.last = next
      }
      shape = shape.last as RecordShape
    }
    if (shape.build === null && ++shape.uses > usesBeforeCompiling) shape.build = this.#compile(record)
    return shape.build ?? buildRecord
  }

  /** Compiles an object literal for a record's names. It is several times as fast as adding members one by one. */
  #compile(record: number): Build {
    const { words, primitives } = this.#terms
    const members: string[] = []
    for (let at = 1; at < (words[record] as number) >> 1; at += 2) {
      const name = primitives[~(words[record + at] as number)]
      // In a literal, this name would set the prototype.
      if (name === '__proto__') return buildRecord
      members.push(`${JSON.stringify(name)}: (m = words[term + ${at + 1}]) < 0 ? primitives[~m] : copier.copy(m)`)
    }
    return tryCompile<Build>(`return (words, term, primitives, copier) => { let m; return { ${members.join()} } }`, {}) ?? buildRecord
  }
}

function createShape(): RecordShape {
  return { next: new Map(), lastName: 0, last: null, uses: 0, build: null }
}

function buildRecord(words: Int32Array, term: number, primitives: readonly unknown[], copier: TermCopier): object {
  const record: Record<string, unknown> = {}
  for (let at = term + 1, end = at + ((words[term] as number) >> 1); at < end; at += 2) {
    const member = words[at + 1] as number
    setMember(record, primitives[~(words[at] as number)] as string, member < 0 ? primitives[~member] : copier.copy(member))
  }
  return record
}
