/** A counter in one key. A resent increment would count twice, so nothing is resent. */
import { Redis } from 'ioredis'

const connect = (host) => new Redis(`redis://${host}`, { autoResendUnfulfilledCommands: false }).on('error', () => {})
const redis = connect('db')
const reader = process.env.REPLICA ? connect(process.env.REPLICA) : redis

export const read = async () => Number(await reader.get('n'))
export const increment = async () => void (await redis.incr('n'))
