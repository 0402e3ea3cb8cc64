import { useLayoutEffect, useState } from 'preact/hooks'
import { useKeys } from '../use-keys.ts'

/** Like `useKeys`, but runs the keys in order, each on the result of the previous one. A key waits for as long as `mustWait` returns true. */
export function useTypeAhead(keys: Readonly<Record<string, () => unknown>>, mustWait: (key: string) => boolean): void {
  const [queue, setQueue] = useState<readonly string[]>([])
  useKeys(Object.fromEntries(Object.keys(keys).map((key) => [key, () => setQueue((before) => [...before, key])])))
  useLayoutEffect(() => {
    const [key] = queue
    // A key that has lost its binding is dropped.
    if (key === undefined || (key in keys && mustWait(key))) return
    setQueue((before) => before.slice(1))
    keys[key]?.()
  })
}
