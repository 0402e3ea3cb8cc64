import { useEffect, useState } from 'preact/hooks'

/** Shorter than a reader takes to read anything, and longer than most answers take. */
const momentMs = 150

/** Whether something has been so for more than a moment: showing it at once would make the page flicker. */
export function useLasting(isSo: boolean): boolean {
  const [hasLasted, setHasLasted] = useState(false)
  useEffect(() => {
    setHasLasted(false)
    const timer = isSo ? window.setTimeout(() => setHasLasted(true), momentMs) : undefined
    return () => clearTimeout(timer)
  }, [isSo])
  return isSo && hasLasted
}
