/** An executor of DBOS with one partitioned queue. */
const { DBOS, WorkflowQueue } = await import(process.env.PACKAGE)
new WorkflowQueue('q', { partitionQueue: true, concurrency: 1 })
DBOS.registerWorkflow(async () => 1, { name: 'job' })
DBOS.setConfig({
  name: 'app',
  systemDatabaseUrl: 'postgres://app@db/app',
  executorID: process.env.HOSTNAME,
  applicationVersion: 'v',
  runAdminServer: false,
  enableOTLP: false,
  logLevel: 'error',
})
await DBOS.launch()
