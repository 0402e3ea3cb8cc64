/** Returns a request as reports show it. The query and the user part of a URL are left out, because they may hold credentials. */
export function describeRequest(method: string, target: string): string {
  return `${method.toUpperCase()} ${target.replace(/^\w+:\/\/[^/?#]*|[?#].*$/g, '') || '/'}`
}
