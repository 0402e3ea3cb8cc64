/** A feed with the logic reported for Trigger.dev. It announces a change through Redis, and its subscriber then loads the row from a replica. */
import { Redis } from 'ioredis'
import { primary, replica } from './replicated-pools.js'

const ignore = () => {}
const [publisher, subscriber] = [0, 1].map(() => new Redis({ host: 'bus' }).on('error', ignore))
const loadVersion = async (pool) => (await pool.query('select version from run')).rows[0].version

export const deliveries = []

async function deliver(announced) {
  let shown = await loadVersion(replica)
  if (shown < announced && process.env.READS_PRIMARY === 'true') shown = await loadVersion(primary)
  deliveries.push({ announced, shown })
}

subscriber.on('message', (_, version) => deliver(Number(version)).catch(ignore))
await subscriber.subscribe('runs').catch(() => process.exit(1))

export async function change() {
  const { rows } = await primary.query('update run set version = version + 1 returning version')
  await publisher.publish('runs', rows[0].version)
}
