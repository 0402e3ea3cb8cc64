/** Detects printing, when off-screen content must be rendered too. */
import { useLayoutEffect, useState } from 'preact/hooks'

export function usePrinting(): boolean {
  const [isPrinting, setPrinting] = useState(() => matchMedia('print').matches)
  useLayoutEffect(() => {
    // Browsers signal printing through the media query or the print events, so listen to both.
    const print = matchMedia('print')
    const follow = (): void => setPrinting(print.matches)
    const begin = (): void => setPrinting(true)
    const end = (): void => setPrinting(print.matches)
    print.addEventListener('change', follow)
    addEventListener('beforeprint', begin)
    addEventListener('afterprint', end)
    return () => {
      print.removeEventListener('change', follow)
      removeEventListener('beforeprint', begin)
      removeEventListener('afterprint', end)
    }
  }, [])
  return isPrinting
}
