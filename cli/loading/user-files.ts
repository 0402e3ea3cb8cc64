/** The files of the user that this process has loaded, the latest last: who is to blame for what they do later. */
export const userFiles: { readonly path: string; readonly shown: string }[] = []
