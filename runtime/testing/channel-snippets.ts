/** Snippets for `MessageChannel` and `BroadcastChannel`. They wait for events instead of time, and close what they open. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { once } from 'node:events'
import { inspect } from 'node:util'
import workerThreads, { BroadcastChannel, MessageChannel, MessagePort, receiveMessageOnPort } from 'node:worker_threads'

function nameError(body: () => unknown): string {
  try {
    body()
    return 'no error'
  } catch (error) {
    return (error as Error).name
  }
}

/** Resolves with the next event for the handler `onmessage`. */
function awaitEvent(target: object): Promise<MessageEvent> {
  return new Promise((resolve) => Reflect.set(target, 'onmessage', resolve))
}

export const channelSnippets: Readonly<Record<string, () => unknown>> = {
  'channels have the same classes as globals and as exports': () => {
    const channel = new globalThis.MessageChannel()
    const broadcast = new globalThis.BroadcastChannel('classes')
    broadcast.close()
    channel.port1.close()
    return [
      [globalThis.MessageChannel === workerThreads.MessageChannel, channel instanceof MessageChannel, Object.keys(channel)],
      [channel.port1 instanceof MessagePort, channel.port1 instanceof EventTarget, typeof inspect(channel.port1)],
      [broadcast instanceof BroadcastChannel, broadcast instanceof EventTarget, broadcast.name, inspect(broadcast)],
    ]
  },
  'a port delivers in order to each kind of listener, with microtasks between messages, and then closes': async () => {
    const { port1, port2 } = new MessageChannel()
    const order: unknown[] = []
    port1.on('message', (value) => void Promise.resolve(order.push(value)).then(() => order.push('microtask')))
    port1.addEventListener('message', (event) => order.push([event.type, Reflect.get(event, 'data'), event.target === port1]))
    for (let i = 0; i < 40; i++) port2.postMessage(i)
    port2.close()
    port2.postMessage('too late')
    order.push('posted')
    await once(port1, 'close')
    return order
  },
  'a port keeps its messages while it has no listener': async () => {
    const { port1, port2 } = new MessageChannel()
    port2.postMessage('early')
    await new Promise((resolve) => setTimeout(resolve, 2))
    const [first] = await once(port1, 'message')
    port2.postMessage('later')
    port2.close()
    await new Promise((resolve) => setTimeout(resolve, 2))
    const [{ data }] = await Promise.all([awaitEvent(port1), once(port1, 'close')])
    return [first, data]
  },
  'a port is referenced while it has a listener': () => {
    const { port1 } = new MessageChannel()
    const changes = [
      () => {},
      () => port1.on('message', nameError),
      () => port1.unref(),
      () => port1.ref(),
      () => port1.off('message', nameError),
      () => Reflect.set(port1, 'onmessage', nameError),
      () => Reflect.set(port1, 'onmessage', null),
    ]
    const states = changes.map((change) => [change(), Reflect.get(port1, 'hasRef').call(port1)][1])
    port1.close()
    return states
  },
  'a message is cloned as it is posted, and its buffers can be transferred': () => {
    const { port1, port2 } = new MessageChannel()
    const value = { map: new Map([[1, new Date(5)]]), bytes: new Uint8Array([1, 2]) }
    port2.postMessage(value, [value.bytes.buffer])
    value.map.clear()
    const results = [nameError(() => port2.postMessage(() => {})), nameError(() => port2.postMessage(null, [port2])), value.bytes.length]
    const received = [receiveMessageOnPort(port1), receiveMessageOnPort(port1)]
    port1.close()
    return [results, inspect(received, { depth: 4 })]
  },
  'a transferred port keeps its peer and its unread messages': async () => {
    const [outer, inner] = [new MessageChannel(), new MessageChannel()]
    inner.port2.postMessage('unread')
    outer.port2.postMessage({ nested: [inner.port1] }, [inner.port1])
    const { data, ports } = await awaitEvent(outer.port1)
    const [port] = data.nested
    port.postMessage('reply')
    const messages = await Promise.all([once(port, 'message'), once(inner.port2, 'message')])
    outer.port1.close()
    port.close()
    return [messages, port === ports[0], port === inner.port1]
  },
  'a port keeps the AsyncLocalStorage of the code that created it': async () => {
    const storage = new AsyncLocalStorage<string>()
    const { port1, port2 } = storage.run('creator', () => new MessageChannel())
    storage.run('sender', () => port2.postMessage(null))
    const store = await new Promise((resolve) => port1.once('message', () => resolve(storage.getStore())))
    port1.close()
    storage.disable()
    return store
  },
  'a broadcast reaches the other open channels of its name, each with its own copy': async () => {
    const channels = ['a', 'a', 'a', 'a', 'b'].map((name) => new BroadcastChannel(name))
    const [sender, first, second, closed] = channels as [BroadcastChannel, BroadcastChannel, BroadcastChannel, BroadcastChannel]
    sender.postMessage({ item: 1 })
    closed.close()
    const unread = [sender, channels[4]].map((channel) => receiveMessageOnPort(channel as never))
    const strays: unknown[] = []
    closed.onmessage = (event) => strays.push(event)
    const [one, other] = await Promise.all([awaitEvent(first), awaitEvent(second)])
    const errors = [() => closed.postMessage(1), () => channels[4]?.postMessage(Symbol()), () => Reflect.construct(BroadcastChannel, [])]
    const results = [one.data, other.data, one.data === other.data, unread, strays, errors.map(nameError)]
    for (const channel of channels) channel.close()
    return results
  },
  'a broadcast channel can be extended, and read synchronously': () => {
    class Wrapping extends workerThreads.BroadcastChannel {
      override postMessage(value: unknown): void {
        super.postMessage([value])
      }
    }
    const [sender, receiver] = [new Wrapping('extended'), new Wrapping('extended')]
    sender.postMessage(1)
    const received = receiveMessageOnPort(receiver as never)
    sender.close()
    receiver.close()
    return [received, sender instanceof Wrapping]
  },
}
