/** The lodash functions that we use, taken from its single bundle. Importing them individually loads 170 files. */
import lodash from 'lodash'

type Lodash = typeof lodash

export const cloneDeep: Lodash['cloneDeep'] = lodash.cloneDeep
export const isEqual: Lodash['isEqual'] = lodash.isEqual

/** The module object itself, which a model that imports lodash may share with us. */
export const lodashModule: object = lodash
