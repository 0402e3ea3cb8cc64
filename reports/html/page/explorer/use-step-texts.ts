/** Caches the step descriptions for the branch tree, and fetches those of branches restored from a link. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { Path, PathResponse } from '../../../explorer/api.ts'
import { isErrorResponse, requestApi } from './api-client.ts'
import type { PathPrefix } from './path-tree.ts'
import { type Route, sharedLength } from './route.ts'

interface PathTexts {
  readonly path: Path
  /** The description of each step of the path. */
  readonly texts: readonly string[]
}

/** Returns a lookup of the step that leads to a tree node. It yields null until the text is available. */
export function useStepTexts(drawn: PathResponse | null, { path, branches }: Route): (place: PathPrefix) => string | null {
  const [cached, setCached] = useState<readonly PathTexts[]>([])
  const requested = useRef<Set<string>>(new Set())
  const all = useMemo(() => (drawn === null ? cached : [pathTextsOf(drawn), ...cached]), [drawn, cached])
  const texts = useMemo(() => new Map([path, ...branches].map((one) => [one, textsAlong(all, one)])), [all, path, branches])
  const hasTexts = (one: Path): boolean => (texts.get(one)?.length ?? 0) >= one.length - 1
  const missing = drawn === null ? undefined : branches.find((branch) => !hasTexts(branch) && !requested.current.has(branch.join('.')))
  const addToCache = (answer: PathResponse): void => {
    const wanted = new Set(branches.map((branch) => branch.join('.')))
    setCached((before) => [pathTextsOf(answer), ...before.filter((entry) => wanted.has(entry.path.join('.')))])
  }
  useEffect(() => {
    if (drawn !== null) addToCache(drawn)
  }, [drawn])
  useEffect(() => {
    if (missing === undefined) return
    const stop = new AbortController()
    void requestApi('path', { path: missing }, stop.signal).then((answer) => {
      if (stop.signal.aborted) return
      // Do not retry on failure: the tree falls back to showing choice numbers.
      requested.current.add(missing.join('.'))
      if (isErrorResponse(answer)) setCached((before) => [...before])
      else addToCache(answer)
    })
    return () => stop.abort()
  }, [missing?.join('.')])
  return ({ along, length }) => texts.get(along)?.[length - 2] ?? null
}

function pathTextsOf({ path, view }: PathResponse): PathTexts {
  return { path, texts: view.steps.map(({ words }) => words.map(({ text }) => text).join('')) }
}

/** Returns the texts from the cached path that shares the longest prefix with `path`. */
function textsAlong(all: readonly PathTexts[], path: Path): readonly string[] {
  let longest: readonly string[] = []
  for (const entry of all) {
    const shared = sharedLength(entry.path, path) - 1
    if (shared > longest.length) longest = entry.texts.slice(0, shared)
  }
  return longest
}
