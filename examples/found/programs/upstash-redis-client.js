/** A client of Upstash that keeps a set. It reads its own writes only if it sends the latest sync token. */
const { Redis } = await import(process.env.PACKAGE)
const redis = new Redis({ url: 'http://gateway:8080', token: 'token', responseEncoding: false, enableTelemetry: false })

export const add = async (item) => void (await redis.sadd('items', item))
export const list = () => redis.smembers('items')
