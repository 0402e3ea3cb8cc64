/** An MQTT client with a persistent session. It subscribes to a topic, and then publishes to it. */
import mqtt from 'mqtt'

const qos = Number(process.env.QOS)
const resubscribe = process.env.RESUBSCRIBE === 'true'
const client = mqtt.connect('mqtt://server:1883', { clientId: 'client', clean: false, resubscribe })

const received = []
client.on('message', (_topic, payload) => received.push(Number(payload)))
client.on('error', (error) => console.error(error.message))

function subscribe() {
  return client.subscribeAsync('items', { qos }).catch(subscribe)
}
await subscribe()

export async function add(item) {
  await client.publishAsync('items', String(item), { qos })
}

export const list = () => received
