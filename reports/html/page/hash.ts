/**
 * Reads and writes the URL's hash. Browsers allow only 100 to 200 changes in ten seconds, which key repeat exceeds, so a rejected change is
 * remembered and retried.
 */

const retryMs = 500

/** The hash that the browser rejected, and the one it kept instead. */
let pending: { readonly wanted: string; readonly kept: string } | null = null
let retry: number | undefined

export function currentHash(): string {
  // If the hash has changed since, the user navigated, and that takes precedence.
  return pending?.kept === location.hash ? pending.wanted : location.hash
}

export function setHash(wanted: string, how: 'pushState' | 'replaceState'): void {
  clearTimeout(retry)
  try {
    history[how](null, '', wanted)
  } catch {
    // Safari and Firefox throw when rate-limited. Chromium ignores the call.
  }
  pending = location.hash === new URL(wanted, location.href).hash ? null : { wanted, kept: location.hash }
  if (pending !== null) retry = window.setTimeout(() => setHash(currentHash(), 'replaceState'), retryMs)
}
