/** Translates the object and method names of LiMo and PolyLin into specification and operation names. */
import { numberLengthMax } from './syntax/read-limits.ts'

/** Returns the specification name for an object, such as `stack` for `atomic-stack`. Unknown kinds are passed through. */
export function modelOfObject(object: string): string {
  const kind = object.replace(/^atomic-/, '')
  switch (kind) {
    case 'pqueue':
    case 'priorityqueue':
      return 'priority-queue'
    default:
      return kind
  }
}

const commonAliases: Readonly<Record<string, string>> = {
  enq: 'enqueue',
  deq: 'dequeue',
  push_front: 'push-front',
  push_back: 'push-back',
  pop_front: 'pop-front',
  pop_back: 'pop-back',
  peek_front: 'peek-front',
  peek_back: 'peek-back',
}

const aliasesByModel: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  queue: { add: 'enqueue', offer: 'enqueue', put: 'enqueue', remove: 'dequeue', poll: 'dequeue', take: 'dequeue' },
  stack: { add: 'push', remove: 'pop' },
  set: { add: 'insert', delete: 'remove' },
  'priority-queue': { add: 'insert', offer: 'insert', put: 'insert', remove: 'poll' },
}

/** Returns the operation name for a method. Unknown methods are passed through. */
export function operationOfMethod(method: string, model: string | null): string {
  const inModel = model === null ? undefined : aliasesByModel[model]
  if (inModel !== undefined && Object.hasOwn(inModel, method)) return inModel[method] as string
  return Object.hasOwn(commonAliases, method) ? (commonAliases[method] as string) : method
}

/** Parses an integer of up to `numberLengthMax` characters. Returns any other text unchanged. */
export function parseScalar(text: string): number | bigint | string {
  if (text.length > numberLengthMax || !/^-?\d+$/.test(text)) return text
  const value = Number(text)
  return Number.isSafeInteger(value) ? value : BigInt(text)
}
