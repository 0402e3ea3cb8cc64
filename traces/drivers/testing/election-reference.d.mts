export function countStates(bounds: { readonly servers: number; readonly elections: number }): number
