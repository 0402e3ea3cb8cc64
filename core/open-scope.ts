/** Keeps a resource open across several calls, if its API only offers it to a callback. */

export interface OpenScope<Resource> {
  readonly resource: Resource
  /** Ends the callback, and resolves once the resource has been released. */
  readonly close: () => Promise<void>
}

/** @param enter a function such as `withSandbox`, which releases the resource when the promise of `body` settles */
export function openScope<Resource>(enter: (body: (resource: Resource) => Promise<void>) => Promise<void>): Promise<OpenScope<Resource>> {
  return new Promise((resolve, reject) => {
    const released: Promise<void> = enter(
      (resource) =>
        new Promise((end) => {
          const close = (): Promise<void> => {
            end()
            return released
          }
          resolve({ resource, close })
        }),
    )
    released.catch(reject)
  })
}
