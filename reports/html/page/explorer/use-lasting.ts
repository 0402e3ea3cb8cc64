import { useEffect, useState } from 'preact/hooks'

/** The time for which a condition must last. It is longer than most responses take, but too short for a user to read stale content. */
const delayMs = 150

/** Returns true once `condition` has held for `delayMs`, which avoids flicker. */
export function useLasting(condition: boolean): boolean {
  const [hasLasted, setHasLasted] = useState(false)
  useEffect(() => {
    setHasLasted(false)
    const timer = condition ? window.setTimeout(() => setHasLasted(true), delayMs) : undefined
    return () => clearTimeout(timer)
  }, [condition])
  return condition && hasLasted
}
