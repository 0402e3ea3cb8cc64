/**
 * JavaScript expressions over a value `x`, for checking that state proxies behave like plain data. `copy` is an equal plain value, `s` is
 * the whole state, and `item` is a new element. Lists and sets hold numbers or records with an `id`, and `key` returns the number or the
 * `id`.
 */

const lines = (text: string): string[] => text.trim().split('\n')

/** Expressions that read any array, record or set. */
export const anyReads: readonly string[] = lines(`
x
x === x
typeof x
[x instanceof Array, x instanceof Object, x instanceof Set, x instanceof Map]
[Array.isArray(x), x.constructor.name, Object.prototype.toString.call(x)]
[Array.prototype, Object.prototype, Set.prototype].indexOf(Object.getPrototypeOf(x))
[0 in x, 1 in x, 5 in x, 'id' in x, 'toString' in x, 'nothing' in x, Symbol.iterator in x]
[Object.hasOwn(x, 0), Object.hasOwn(x, 'id'), x.hasOwnProperty(1), x.propertyIsEnumerable(0), Object.hasOwn(x, 'map')]
[Object.keys(x), Object.values(x), Object.entries(x)]
Object.getOwnPropertyDescriptor(x, 0)?.value
Object.fromEntries(Object.entries(x))
[{ ...x }, Object.assign({}, x)]
(() => { const keys = []; for (const name in x) keys.push(name); return keys })()
[String(x), x + '', \`\${x}\`, x.toString(), x.toLocaleString(), x.valueOf() === x]
[Object.isFrozen(Object.freeze(x)), x, Object.keys(x)]
[Object.isSealed(Object.seal(x)), Object.isExtensible(x), x]
structuredClone(x)
[capturedClone(x), [x].map((one) => structuredClone(one))]
structuredClone({ list: [x], map: new Map([[1, x]]), date: new Date(0) })
((both) => both[0] === both[1])(structuredClone([x, x]))
v8.deserialize(v8.serialize(x))
[util.inspect(x), util.format('%O', x)]
[util.isDeepStrictEqual(x, copy), util.isDeepStrictEqual(copy, x), util.isDeepStrictEqual({ x }, { x: copy })]
[util.isDeepStrictEqual(x, first), util.isDeepStrictEqual(first, x), util.isDeepStrictEqual(x, {}), util.isDeepStrictEqual(x, [])]
assert.deepStrictEqual(x, first)
assert.deepEqual(first, x)
assert.notDeepStrictEqual(x, first)
assert.strictEqual(x, x)
[new Set([x, x]).size, new Map([[x, 1]]).get(x), new WeakSet([x]).has(x), new WeakRef(x).deref() === x]
memoized(x)
memoizedOnState(s)
selector(s)
weaklyCached(x)
[_.isEqual(x, copy), _.isEqual(first, x), _.isEqual({ x }, { x: first }), _.isMatch({ x }, { x: first })]
[_.cloneDeep(x), _.clone(x)]
[_.isEmpty(x), _.size(x), _.toArray(x), _.isArray(x), _.isPlainObject(x), _.isObject(x), _.isArrayLike(x)]
[_.isSet(x), _.isMap(x)]
util.types.isSet(x)
[_.keys(x), _.values(x), _.toPairs(x), _.mapValues(x, (one) => [one]), _.map(x, (one, name) => [name, one])]
[_.get(x, '0.id'), _.get(x, 'no.such'), _.has(x, 0), _.pick(x, ['id', 0]), _.omit(x, ['id']), _.pickBy(x, Boolean)]
[_.merge({}, { x }), _.defaults({}, x), _.assign({}, x)]
_.chain(x).toArray().take(1).value()
produce(x, () => {})
produce({ x, n: 0 }, (draft) => { draft.n++ })
[freeze(x, true), isDraftable(x)]
[isMatching(P.array(), x), isMatching(P.set(), x), isMatching(P.instanceOf(Set), x), isMatching({ id: P.number }, x)]
match(x).with([], () => 'none').with([P.select()], (one) => one).with([P._, ...P.array(P.select())], (rest) => rest).otherwise(() => 'other')
match({ x }).with({ x: P.set(P.number) }, () => 'numbers').with({ x: P.array({ id: P.select() }) }, (ids) => ids).otherwise(() => 'other')
`)

const jsonReads = lines(`
[JSON.stringify(x), JSON.stringify({ x }, null, 1), JSON.stringify(x, ['id'])]
[Object.getOwnPropertyNames(x), Reflect.ownKeys(x), Object.getOwnPropertySymbols(x), Object.keys(Object.getOwnPropertyDescriptors(x))]
`)

const iterableReads = lines(`
[[...x], Array.from(x), Array.from(x, key), Math.max(...[...x].map(key))]
(([a, b, ...rest]) => [a, b, rest])(x)
(() => { let sum = 0; for (const one of x) sum += key(one); return sum })()
[[...x.keys()], [...x.values()], [...x.entries()]]
(() => { const seen = []; x.forEach((one, at, all) => seen.push([one, at, all === x])); return seen })()
[new Set(x).size, new Map([...x].map((one, i) => [one, i])).size, [...x].every((one, i) => one === [...x][i])]
[...x].map((a) => [...x].filter((b) => a !== b).length)
`)

export const listReads: readonly string[] = [
  ...jsonReads,
  ...iterableReads,
  ...lines(`
[x.length, x[0], x[2], x[9], x[-1], x.at(0), x.at(-1), x.at(9)]
[x.concat(x), [item].concat(x), x.flat(), [x, x].flat(), x.flatMap((one) => [one, one])]
[x.every((one) => key(one) > 1), x.some((one) => key(one) > 2), x.filter((one) => key(one) > 1)]
[x.find((one) => key(one) > 1), x.findIndex((one) => key(one) > 1), x.findLast((one) => key(one) < 3), x.findLastIndex((one) => key(one) < 3)]
x.map(function (one, i, all) { return [this, one, i, all === x] }, 'self')
x.map(3)
[x.map((one) => x.indexOf(one)), x.map((one) => x.lastIndexOf(one)), x.map((one) => x.includes(one)), x.indexOf(x[0], 1)]
[x.includes(item), x.indexOf(copy[0]), x.includes(undefined)]
[x.join('-'), x.slice(), x.slice(1, -1), x.slice(-1)[0] === x.at(-1)]
[x.reduce((sum, one) => sum + key(one), 0), x.reduceRight((all, one) => [...all, one], [])]
x.reduce((a) => a)
[x.toReversed(), x.toSorted((a, b) => key(b) - key(a)), x.toSpliced(0, 1, item)]
x.with(0, item)
[Array.prototype.map.call(x, key), Array.prototype.slice.call(x), Math.min.apply(null, x.map(key)), Array.of.apply(null, x)]
[_.sumBy(x, key), _.maxBy(x, key), _.minBy(x, key), _.meanBy(x, key), _.countBy(x, key), _.groupBy(x, key), _.keyBy(x, key)]
[_.sortBy(x, key), _.orderBy(x, key, 'desc'), _.partition(x, (one) => key(one) > 1), _.chunk(x, 2), _.zip(x, x)]
[_.uniq(x), _.uniqBy(x, key), _.uniqWith(x, _.isEqual), _.without(x, x[0]), _.difference(x, [x[0]]), _.intersection(x, x), _.union(x, x), _.xor(x, [x[0]])]
[_.first(x), _.last(x), _.tail(x), _.take(x, 2), _.drop(x), _.compact(x), _.flatten([x]), _.flattenDeep([[x]]), _.concat([], x)]
[_.find(x, { id: 2 }), _.filter(x, { id: 2 }), _.some(x, { id: 3 }), _.every(x, 'id'), _.includes(x, x[1]), _.indexOf(x, x[1]), _.findIndex(x, ['id', 2])]
produce(x, (draft) => { draft.push(item); draft.reverse() })
produce(x, (draft) => { if (draft[0]?.id) draft[0].id = 8 })
`),
]

export const recordReads: readonly string[] = [
  ...jsonReads,
  ...lines(`
(({ id, ...rest }) => [id, rest])(x)
[x.id, x.tags, x.tags.length, x.tags[0]]
produce(x, (draft) => { draft.id++; draft.tags.push(7) })
produce(x, (draft) => { draft.id++ }).tags === x.tags
[_.invert(_.pick(x, 'id')), _.mapKeys(x, (one, name) => name + '!'), _.findKey(x, Array.isArray), _.set(_.cloneDeep(x), 'tags[0]', 9)]
match(x).with({ id: 1, tags: [] }, () => 'start').with({ tags: [P.select(), ...P.array()] }, (tag) => tag).otherwise(() => 'other')
`),
]

export const setReads: readonly string[] = [
  ...iterableReads,
  ...lines(`
[x.size, x.has(item), [...x].map((one) => x.has(one))]
[...x].map((one) => [...x].indexOf(one))
produce(x, (draft) => { draft.add(item) })
[Symbol.toStringTag in x, x[Symbol.toStringTag], 'size' in x, typeof x.union]
`),
]

/** Expressions that mutate an array. */
export const listWrites: readonly string[] = lines(`
x.push(item)
x.push(item, item)
x.push()
x.length > 0 && x.shift()
x.length > 0 && [x[0] === x.shift(), x.length, x[0]]
(() => { const all = []; while (x.length > 0) all.push(x.shift()); return all })()
x.length > 0 && x.push(x.shift())
(() => { let n = 0; for (const one of x) if (n++ === 0) x.push(item); return n })()
x.pop()
x.unshift(item)
x.splice(1, 1)
x.splice(0, 1, item)
x.length > 0 && x.splice(x.indexOf(x.at(-1)), 1)
x.reverse() === x
x.sort((a, b) => key(b) - key(a))
x.fill(item, 1)
x.copyWithin(0, 1)
x.length > 0 && (x[0] = item)
x.length = 0
x.length > 1 && ([x[0], x[1]] = [x[1], x[0]])
x.length > 0 && Object.assign(x, [item])
x.length > 0 && Reflect.set(x, 0, item)
x.length > 0 && Object.defineProperty(x, 0, { value: item })
x.forEach((one) => { if (one.id) one.id += 10 })
x.forEach((one) => { if (one.id) _.set(one, 'seen.by', 1) })
[_.remove(x, (one) => key(one) === 2), x.length]
_.pull(x, x[0])
_.pullAt(x, 0)
[Object.freeze(x), Reflect.set(x, 0, item)]
`)

export const recordWrites: readonly string[] = lines(`
x.id++
x.zone ??= 'a'
[delete x.id, delete x.nothing, Object.keys(x), 'id' in x]
[x.tags.push(5), x.tags.length, JSON.stringify(x)]
Object.assign(x, { id: 5, zone: { a: 1 } }).zone.a++
[x.zone = x.tags, x.zone.push(1), x.zone === x.tags]
[Reflect.set(x, 'id', 4), Reflect.deleteProperty(x, 'tags')]
Object.defineProperty(x, 'zone', { value: 1, enumerable: true })
[_.set(x, 'zone.a[0]', 1), _.unset(x, 'id'), _.update(x, 'tags', (tags) => [...tags, 1])]
[_.merge(x, { tags: [9], zone: { a: 1 } }), _.defaultsDeep(x, { zone: { b: 2 } })]
x.tags = produce(x.tags, (draft) => { draft.push(3) })
x.zone = produce(x, (draft) => { draft.id = 0 })
((clone) => [clone.tags.push(1), x.zone = clone, x.tags.length])(structuredClone(x))
[x.id++, structuredClone(x), util.inspect(x), util.isDeepStrictEqual(x, copy), _.isEqual(x, copy)]
[Object.seal(x), x.id = 7, Reflect.set(x, 'zone', 1), Reflect.deleteProperty(x, 'id'), x]
[Object.freeze(x), x.tags.push(1), Reflect.set(x, 'id', 7), x]
`)

export const setWrites: readonly string[] = lines(`
[x.add(item) === x, x.add(item).size, x.has(item)]
[x.delete(item), [...x].map((one) => [x.delete(one), x.delete(one), x.size])]
[x.clear(), x.size]
[x.add(item), util.isDeepStrictEqual(x, copy), structuredClone(x), _.cloneDeep(x)]
(() => { const seen = []; for (const one of x) { seen.push(one); x.delete([...x].at(-1)) } return seen })()
(() => { const seen = []; for (const one of x) { seen.push(one); x.add(item) } return seen })()
x.forEach((one) => x.delete(one))
`)
