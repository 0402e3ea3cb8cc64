import type { ClusterProgramOptions } from 'counterpoint/cluster'

/** Returns a check that a deployment loses no acknowledged record. A crash may lose the last batch, so none is injected. */
export function defineDeployment(isFixed: boolean): ClusterProgramOptions<'audit' | 'client'> {
  return {
    programs: { audit: { entry: './audit.js', env: { PORT: 3000, FIXED: isFixed } }, client: {} },
    faults: ['stop', 'delay'],
    calls: {
      async record(_, order) {
        const headers = { 'content-type': 'application/json' }
        const response = await fetch('http://audit:3000/records', { method: 'POST', headers, body: JSON.stringify({ order }) })
        if (!response.ok) throw new Error(response.statusText)
        return order
      },
    },
    eventually: {
      noRecordLost(_nodes, history, files) {
        const stored = (files.audit.read('audit.log') ?? '').split('\n').map(Number)
        return history.every(({ type, value }) => type !== 'ok' || stored.includes(value))
      },
    },
  }
}

// The nightly campaign checks the default export.
export default defineDeployment(true)
