/**
 * The user's files that this process has loaded, in order. Uncaught errors are attributed to them. `shown` is the path as the user wrote
 * it.
 */
export const userFiles: { readonly path: string; readonly shown: string }[] = []
