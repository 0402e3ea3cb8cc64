import { expect, it, vi } from 'vitest'

it('recognizes the hooks of Node although a library has replaced Promise', async () => {
  // The query loads a copy that has not yet tested the runtime.
  const specifier = './host.ts?unprobed'
  const { probeHost }: typeof import('./host.ts') = await import(specifier)
  vi.stubGlobal('Promise', { resolve: () => ({}) })
  try {
    expect(probeHost()).toEqual({ hasAsyncHooks: true, hasMicrotaskHook: true, updatesImports: true })
  } finally {
    vi.unstubAllGlobals()
  }
})
