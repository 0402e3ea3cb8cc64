/** What is used of lodash, from the one file that has all of it: its functions one by one are 170 files, which every command would wait for. */
import lodash from 'lodash'

type Lodash = typeof lodash

export const clamp: Lodash['clamp'] = lodash.clamp
export const countBy: Lodash['countBy'] = lodash.countBy
export const groupBy: Lodash['groupBy'] = lodash.groupBy
export const memoize: Lodash['memoize'] = lodash.memoize
export const pick: Lodash['pick'] = lodash.pick
export const sortBy: Lodash['sortBy'] = lodash.sortBy
export const uniqBy: Lodash['uniqBy'] = lodash.uniqBy

/** The module object itself, which a model that imports lodash may share with us. */
export const lodashModule: object = lodash
