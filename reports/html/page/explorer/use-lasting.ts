import { useEffect, useState } from 'preact/hooks'

/** Longer than most responses take, but too short for a user to read stale content. */
const momentMs = 150

/** Returns true once `condition` has held for `delayMs`, which avoids flicker. */
export function useLasting(isSo: boolean): boolean {
  const [hasLasted, setHasLasted] = useState(false)
  useEffect(() => {
    setHasLasted(false)
    const timer = isSo ? window.setTimeout(() => setHasLasted(true), momentMs) : undefined
    return () => clearTimeout(timer)
  }, [isSo])
  return isSo && hasLasted
}
