/** Draws a failing run of a cluster. The renderers are loaded on demand, since a pass does not need them. */
import { encodePlan } from '../../cluster/replay-string.ts'
import type { FailedRun } from '../../cluster/search.ts'

const maxDrawnSteps = { text: 50, html: 1000 } as const

export async function drawDiagram({ run: { simulator } }: FailedRun): Promise<string> {
  const [{ drawClusterLog }, { showReplay }] = await Promise.all([
    import('../../traces/drawing/cluster-log.ts'),
    import('../../traces/drawing/show.ts'),
  ])
  return showReplay(drawClusterLog(simulator, maxDrawnSteps.text), { width: 120, states: false })
}

export async function drawHtmlReport({ run: { simulator } }: FailedRun): Promise<string> {
  const [{ drawClusterLog }, { traceReport }, { reportHtml }] = await Promise.all([
    import('../../traces/drawing/cluster-log.ts'),
    import('../../reports/html/trace-report.ts'),
    import('../../reports/html/report.ts'),
  ])
  const next = [{ what: 'Repeat this run with the option', command: `replay: '${encodePlan(simulator.replayPlan)}'` }]
  return reportHtml(traceReport(drawClusterLog(simulator, maxDrawnSteps.html), { next }))
}
