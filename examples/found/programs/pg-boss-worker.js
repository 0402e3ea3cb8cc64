/** A worker of pg-boss whose handler returns when the test calls `finish`. */
const { PgBoss } = await import(process.env.PACKAGE)
const boss = new PgBoss({ connectionString: 'postgres://app@db/app', migrate: false, schedule: false }).on('error', () => {})
await boss.start()

export let finish
await boss.work('q', async () => {
  const isOk = await new Promise((resolve) => {
    finish = resolve
  })
  if (!isOk) throw new Error('failed')
})
