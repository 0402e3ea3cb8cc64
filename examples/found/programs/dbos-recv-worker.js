/** An executor of DBOS whose workflow returns the message that it receives. All executors have one ID, so each recovers the others' workflows. */
const { DBOS } = await import(process.env.PACKAGE)
const wait = DBOS.registerWorkflow(async () => (await DBOS.recv('t', 3600)) ?? 'nothing', { name: 'wait' })
DBOS.setConfig({ name: 'app', systemDatabaseUrl: 'postgres://app@db/app', runAdminServer: false, enableOTLP: false, logLevel: 'error' })
await DBOS.launch()

export async function begin() {
  await DBOS.startWorkflow(wait, { workflowID: 'w' })()
  await DBOS.send('w', 'hello', 't')
}
