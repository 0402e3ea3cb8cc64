/** The client for the explorer's JSON API. */
import { thrownText } from '../../../../core/errors.ts'
import type { ExplorerErrorResponse, ExplorerRoutes } from '../../../explorer/api.ts'

/**
 * Sends a request to the server. Never rejects: failures, including an abort, resolve to an error response.
 * @param revision the number of the model's version that the request refers to, if the model can change
 */
export async function requestApi<N extends keyof ExplorerRoutes>(
  revision: number | undefined,
  name: N,
  question: ExplorerRoutes[N]['question'],
  signal?: AbortSignal,
): Promise<ExplorerRoutes[N]['answer'] | ExplorerErrorResponse> {
  const token = new URLSearchParams(location.search).get('token') ?? ''
  try {
    const response = await fetch(`/api/${name}${revision === undefined ? '' : `?revision=${revision}`}`, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      body: JSON.stringify(question),
      ...(signal !== undefined && { signal }),
    })
    return response.ok
      ? ((await response.json()) as ExplorerRoutes[N]['answer'] | ExplorerErrorResponse)
      : { error: (await response.text()).trim() }
  } catch (error) {
    if (signal?.aborted) return { error: 'stopped' }
    return { error: `the explorer is not responding (${thrownText(error)}); restart it` }
  }
}

export function isErrorResponse(answer: object): answer is ExplorerErrorResponse {
  return 'error' in answer
}
