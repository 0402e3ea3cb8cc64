/** The client for the explorer's JSON API. */
import { thrownText } from '../../../../core/errors.ts'
import type { Questions, RefusedQuestion } from '../../../explorer/api.ts'

/** Sends a request to the server. Never rejects: failures, including an abort, resolve to an error response. */
export async function ask<N extends keyof Questions>(
  name: N,
  question: Questions[N]['question'],
  signal?: AbortSignal,
): Promise<Questions[N]['answer'] | RefusedQuestion> {
  const token = new URLSearchParams(location.search).get('token') ?? ''
  try {
    const response = await fetch(`/api/${name}`, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      body: JSON.stringify(question),
      ...(signal !== undefined && { signal }),
    })
    return response.ok ? ((await response.json()) as Questions[N]['answer'] | RefusedQuestion) : { error: (await response.text()).trim() }
  } catch (error) {
    if (signal?.aborted) return { error: 'stopped' }
    return { error: `the explorer does not answer (${thrownText(error)}); start it again` }
  }
}

export function isRefusal(answer: object): answer is RefusedQuestion {
  return 'error' in answer
}
