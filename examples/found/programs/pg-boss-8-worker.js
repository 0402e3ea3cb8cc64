/** A worker of pg-boss 8, which exits if it cannot start. */
const { default: PgBoss } = await import(process.env.PACKAGE)
const boss = new PgBoss('postgres://app@db/app').on('error', () => {})
await boss.start().catch(() => process.exit(1))
await boss.work('q', async () => {})

export const enqueue = (id) => boss.send('q', { id })
