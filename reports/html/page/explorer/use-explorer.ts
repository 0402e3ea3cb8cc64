/** The explorer's client state: the route and the server's responses for it. */
import { useCallback, useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { ChoicesResponse, Path, PathResponse } from '../../../explorer/api.ts'
import { setHash } from '../hash.ts'
import { isErrorResponse, requestApi } from './api-client.ts'
import { navigateTo, type Route, readDigest, readRoute, selectStep, writeRoute } from './route.ts'

export interface ExplorerState {
  readonly route: Route
  /** The latest path response, or null before the first. */
  readonly drawn: PathResponse | null
  /** The latest choices response and the path it belongs to, or null. */
  readonly choices: { readonly from: Path; readonly answer: ChoicesResponse } | null
  /** An error or notice to show. Empty if there is none. */
  readonly notice: string
  readonly say: (notice: string) => void
  /** The digests of the states visited since the page was opened. */
  readonly seen: ReadonlySet<string>
  readonly moveTo: (at: number) => void
  readonly goTo: (path: Path) => void
  readonly change: (route: Route) => void
}

export function useExplorer(): ExplorerState {
  const [route, setRoute] = useState(() => readRoute(location.hash))
  const [drawn, setDrawn] = useState<PathResponse | null>(null)
  const [choices, setChoices] = useState<ExplorerState['choices']>(null)
  const [notice, say] = useState('')
  // The route may change while a search is in flight, so callbacks read it from a ref.
  const current = useRef(route)
  current.current = route
  const seen = useRef<Set<string>>(new Set())
  const linkDigest = useRef(readDigest(location.hash))
  useLayoutEffect(() => {
    const follow = (): void => {
      linkDigest.current = readDigest(location.hash)
      setRoute(readRoute(location.hash))
    }
    addEventListener('hashchange', follow)
    return () => removeEventListener('hashchange', follow)
  }, [])
  const change = useCallback((next: Route) => {
    say('')
    linkDigest.current = null
    setHash(writeRoute(next), 'pushState')
    setRoute(next)
  }, [])
  const path = route.path.join('.')
  const from = route.path.slice(0, route.at + 1)
  useEffect(() => {
    const stop = new AbortController()
    void requestApi('path', { path: route.path }, stop.signal).then((answer) => {
      if (stop.signal.aborted) return
      if (isErrorResponse(answer)) return say(answer.error)
      for (const digest of answer.digests) seen.current.add(digest)
      setDrawn(answer)
      if (answer.cut === null) return
      say(answer.cut)
      linkDigest.current = null
      setRoute({ path: answer.path, at: answer.path.length - 1, branches: [] })
    })
    return () => stop.abort()
  }, [path])
  useEffect(() => {
    const stop = new AbortController()
    void requestApi('choices', { path: from }, stop.signal).then((answer) => {
      if (stop.signal.aborted) return
      if (isErrorResponse(answer)) say(answer.error)
      // On an error, drop the previous state's choices.
      setChoices(isErrorResponse(answer) ? null : { from, answer })
    })
    return () => stop.abort()
  }, [from.join('.')])
  // Use a layout effect: by the time a normal effect runs, the URL may belong to the next route.
  useLayoutEffect(() => {
    // A response for another path has the wrong digests.
    if (drawn === null || drawn.path.join('.') !== path) return
    const digest = drawn.linkDigests[route.at] ?? ''
    if (linkDigest.current !== null && linkDigest.current !== digest)
      say('this link originally led to a different state: the model or its constants have changed')
    linkDigest.current = null
    setHash(writeRoute(route, digest), 'replaceState')
  }, [drawn, route])
  return {
    route,
    drawn,
    choices,
    notice,
    say,
    seen: seen.current,
    moveTo: (at) => change(selectStep(current.current, at)),
    goTo: (to) => change(navigateTo(current.current, to)),
    change,
  }
}
