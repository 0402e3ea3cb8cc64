const { io } = await import(process.env.PACKAGE)
const socket = io('http://server:3000')

/** The items whose calls have neither resolved nor rejected. */
export const pending = new Set()

export function add(item) {
  pending.add(item)
  return socket.emitWithAck('add', item).finally(() => pending.delete(item))
}
