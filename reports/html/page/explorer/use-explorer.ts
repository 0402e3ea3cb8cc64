/** The explorer's client state: the route and the server's responses for it. */
import { useCallback, useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { ChoicesAnswer, Path, PathAnswer } from '../../../explorer/api.ts'
import { setHash } from '../hash.ts'
import { ask, isRefusal } from './ask.ts'
import { movedTo, type Route, readDigest, readRoute, wentTo, writeRoute } from './route.ts'

export interface Explored {
  readonly route: Route
  /** The latest path response, or null before the first. */
  readonly drawn: PathAnswer | null
  /** The latest choices response and the path it belongs to, or null. */
  readonly choices: { readonly from: Path; readonly answer: ChoicesAnswer } | null
  /** An error or notice to show. Empty if there is none. */
  readonly notice: string
  readonly say: (notice: string) => void
  /** The digests of the states visited since the page was opened. */
  readonly seen: ReadonlySet<string>
  readonly moveTo: (at: number) => void
  readonly goTo: (path: Path) => void
  readonly change: (route: Route) => void
}

export function useExplorer(): Explored {
  const [route, setRoute] = useState(() => readRoute(location.hash))
  const [drawn, setDrawn] = useState<PathAnswer | null>(null)
  const [choices, setChoices] = useState<Explored['choices']>(null)
  const [notice, say] = useState('')
  // The route may change while a search is in flight, so callbacks read it from a ref.
  const current = useRef(route)
  current.current = route
  const seen = useRef<Set<string>>(new Set())
  const promised = useRef(readDigest(location.hash))
  useLayoutEffect(() => {
    const follow = (): void => {
      promised.current = readDigest(location.hash)
      setRoute(readRoute(location.hash))
    }
    addEventListener('hashchange', follow)
    return () => removeEventListener('hashchange', follow)
  }, [])
  const change = useCallback((next: Route) => {
    say('')
    promised.current = null
    setHash(writeRoute(next), 'pushState')
    setRoute(next)
  }, [])
  const path = route.path.join('.')
  const from = route.path.slice(0, route.at + 1)
  useEffect(() => {
    const stop = new AbortController()
    void ask('path', { path: route.path }, stop.signal).then((answer) => {
      if (stop.signal.aborted) return
      if (isRefusal(answer)) return say(answer.error)
      for (const digest of answer.digests) seen.current.add(digest)
      setDrawn(answer)
      if (answer.cut === null) return
      say(answer.cut)
      promised.current = null
      setRoute({ path: answer.path, at: answer.path.length - 1, branches: [] })
    })
    return () => stop.abort()
  }, [path])
  useEffect(() => {
    const stop = new AbortController()
    void ask('choices', { path: from }, stop.signal).then((answer) => {
      if (stop.signal.aborted) return
      if (isRefusal(answer)) say(answer.error)
      // On an error, drop the previous state's choices.
      setChoices(isRefusal(answer) ? null : { from, answer })
    })
    return () => stop.abort()
  }, [from.join('.')])
  // Use a layout effect: by the time a normal effect runs, the URL may belong to the next route.
  useLayoutEffect(() => {
    // A response for another path has the wrong digests.
    if (drawn === null || drawn.path.join('.') !== path) return
    const digest = drawn.digests[route.at] ?? ''
    if (promised.current !== null && promised.current !== digest)
      say('this link led to another state when it was made: the model or its constants are others now')
    promised.current = null
    setHash(writeRoute(route, digest), 'replaceState')
  }, [drawn, route])
  return {
    route,
    drawn,
    choices,
    notice,
    say,
    seen: seen.current,
    moveTo: (at) => change(movedTo(current.current, at)),
    goTo: (to) => change(wentTo(current.current, to)),
    change,
  }
}
