import { useEffect, useState } from 'preact/hooks'
import type { ExplorerDocument } from '../../../explorer/api.ts'
import { isErrorResponse, requestApi } from './api-client.ts'

const pollIntervalMs = 250

/**
 * Returns the document of the model's latest version, and the error if the server does not respond. It polls, because a browser shares six
 * connections to a server among all its tabs, and waiting requests would use them up.
 */
export function useDocument(embedded: ExplorerDocument): { readonly document: ExplorerDocument; readonly error: string } {
  const [document, setDocument] = useState(embedded)
  const [error, setError] = useState('')
  useEffect(() => {
    if (document.revision === undefined) return
    const poll = async (): Promise<void> => {
      const answer = await requestApi(document.revision?.number, 'update', {})
      setError(isErrorResponse(answer) ? answer.error : '')
      if (!isErrorResponse(answer) && answer.document !== undefined) setDocument(answer.document)
      else setTimeout(poll, pollIntervalMs)
    }
    void poll()
  }, [document])
  return { document, error }
}
