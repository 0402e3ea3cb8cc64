/**
 * The hash of the page's URL. Browsers let a page change it only 100 or 200 times in ten seconds, which a key that is held down exceeds. The page
 * goes on then, and the URL follows when it can.
 */

const retryMs = 500

/** What the browser has refused, and the hash that it kept instead. */
let refused: { readonly wanted: string; readonly kept: string } | null = null
let retry: number | undefined

export function currentHash(): string {
  // Any other hash is where the reader has gone since.
  return refused?.kept === location.hash ? refused.wanted : location.hash
}

export function setHash(wanted: string, how: 'pushState' | 'replaceState'): void {
  clearTimeout(retry)
  try {
    history[how](null, '', wanted)
  } catch {
    // Safari and Firefox refuse by an error, Chromium in silence.
  }
  refused = location.hash === new URL(wanted, location.href).hash ? null : { wanted, kept: location.hash }
  if (refused !== null) retry = window.setTimeout(() => setHash(currentHash(), 'replaceState'), retryMs)
}
