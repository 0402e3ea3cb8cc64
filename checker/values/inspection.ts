/** Finds the form of a value by reflection. */
import { types } from 'node:util'
import { hasOnlyElements, isArrayIndex, listKeys, viewKey } from './classes.ts'
import type { FormTable, ObjectForm } from './forms.ts'
import type { SpecialProperty } from './registry.ts'
import { findIntegrity } from './shapes.ts'

/** The reason why a value cannot be stored. */
export interface Rejection {
  readonly is: 'rejection'
  /** Describes the value, as in "a closure". */
  readonly what: string
  /** The class that needs a codec, or ''. */
  readonly className: string
}

export interface InspectionOptions {
  /** Whether to ignore identity and integrity, as a copy does. */
  readonly isByValue?: boolean
  readonly sortsKeys?: boolean
  /** Whether to assume that an extensible object has no `SpecialProperty` if no earlier instance of its class had one. */
  readonly isQuick?: boolean
}

/** Returns the form of a value, without an anchor. */
export function inspectValue(forms: FormTable, value: object | symbol, options: InspectionOptions): ObjectForm | Rejection {
  return (options.isQuick ? findOrdinaryForm(forms, value as object) : null) ?? inspectProperties(forms, value, options)
}

function inspectProperties(forms: FormTable, value: object | symbol, { isByValue, sortsKeys }: InspectionOptions): ObjectForm | Rejection {
  const { registry } = forms
  if (typeof value === 'symbol') return reject('a new symbol')
  const base = registry.classes.classify(value)
  if (typeof value === 'function' && base.codec === null) return reject('a closure')
  if (base.hidden !== null) return reject(base.hidden, base.name)
  if (base.codec === null && !isByValue && types.isProxy(value) && Reflect.get(value, viewKey) === undefined)
    return reject('a Proxy', base.name)
  const integrity = findIntegrity(value)
  const isThawed = integrity !== 'extensible' && (base.codec !== null || isByValue || registry.elements.has(value))
  const keys = sortsKeys ? sortKeys(listKeys(value, base.kind)) : listKeys(value, base.kind)
  const special: SpecialProperty[] = []
  for (const key of keys) {
    const { writable, enumerable = false, configurable = false } = Object.getOwnPropertyDescriptor(value, key) as PropertyDescriptor
    if (writable === undefined) return reject(`an object with its own getter or setter ${String(key)}`, base.name)
    const isOrdinary = integrity === 'frozen' || (writable && (configurable || integrity === 'sealed'))
    if (typeof key === 'symbol' || !enumerable || !isOrdinary) special.push({ key, writable, enumerable, configurable })
  }
  return forms.intern(registry.internType(base, special), isThawed ? 'extensible' : integrity, keys)
}

/** Returns a known form by the class and the names of an object alone, or `null`. */
function findOrdinaryForm(forms: FormTable, object: object): ObjectForm | null {
  const { registry } = forms
  const type = Object.isExtensible(object) ? registry.findOnlyType(registry.classes.classify(object)) : null
  if (type === null) return null
  if (type === forms.list.shape.type) return hasOnlyElements(object as unknown[]) ? forms.list : null
  return type.kind === 'array' ? null : forms.find(type, 'extensible', Object.getOwnPropertyNames(object))
}

export function reject(what: string, className: string = ''): Rejection {
  return { is: 'rejection', what, className }
}

/** Sorts the names among the keys of an object. Array indexes stay before them and symbols after them. */
function sortKeys(keys: readonly (string | symbol)[]): (string | symbol)[] {
  const names = keys.filter((key) => typeof key === 'string' && !isArrayIndex(key))
  return [...keys.filter(isArrayIndex), ...names.sort(), ...keys.filter((key) => typeof key === 'symbol')]
}
