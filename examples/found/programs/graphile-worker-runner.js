/** A runner of Graphile Worker, which migrates the database as it starts. */
const { run } = await import(process.env.PACKAGE)
const runner = await run({ connectionString: 'postgres://app@db/app', taskList: { job: async () => {} } })

export const enqueue = async (id) => void (await runner.addJob('job', { id }))
