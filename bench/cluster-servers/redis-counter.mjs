/** A counter in one key. A resent increment would count twice, so nothing is resent. */
import { Redis } from 'ioredis'

const redis = new Redis('redis://db', { autoResendUnfulfilledCommands: false }).on('error', () => {})

export const read = async () => Number(await redis.get('n'))
export const increment = async () => void (await redis.incr('n'))
