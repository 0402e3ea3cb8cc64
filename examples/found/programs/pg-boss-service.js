/** A queue of pg-boss and a worker for it. */
const { PgBoss } = await import(process.env.PACKAGE)
const boss = new PgBoss({ connectionString: 'postgres://app@db/app', migrate: false, schedule: false }).on('error', () => {})
await boss.start().catch(() => process.exit(1))
await boss.work('q', () => new Promise((resolve) => setTimeout(resolve, 100)))

export const add = async (id) => void (await boss.send('q', { id }))
