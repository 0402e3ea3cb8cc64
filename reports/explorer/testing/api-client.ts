/** A test client for the explorer's JSON API. */
import type { ExplorerErrorResponse, ExplorerRoutes } from '../api.ts'
import type { RunningExplorer } from '../server.ts'

export async function callApi<N extends keyof ExplorerRoutes>(
  { url }: Pick<RunningExplorer, 'url'>,
  name: N,
  question: ExplorerRoutes[N]['question'],
  revision?: number,
): Promise<ExplorerRoutes[N]['answer'] | ExplorerErrorResponse> {
  const { origin, searchParams } = new URL(url)
  const response = await fetch(`${origin}/api/${name}${revision === undefined ? '' : `?revision=${revision}`}`, {
    method: 'POST',
    headers: { authorization: `Bearer ${searchParams.get('token')}`, 'content-type': 'application/json' },
    body: JSON.stringify(question),
  })
  return (await response.json()) as ExplorerRoutes[N]['answer'] | ExplorerErrorResponse
}
