/** Stands in for Upstash's REST server. A write returns a sync token, and a read waits until the replica has reached the request's token. */
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'

const [primary, replica] = ['db', 'replica'].map((host) => new Redis({ host }).on('error', () => {}))

createServer(async (request, response) => {
  try {
    const body = await json(request)
    const isPipeline = request.url.endsWith('/pipeline')
    const answers = []
    let token = Number(request.headers['upstash-sync-token'] || 0)
    for (const command of isPipeline ? body : [body]) {
      if (command[0].toLowerCase() === 'smembers') {
        while (Number(await replica.get('position')) < token) await sleep(250)
        answers.push({ result: await replica.call(...command) })
      } else {
        const [[, result], [, position]] = await primary.multi([command, ['incr', 'position']]).exec()
        token = position
        answers.push({ result })
      }
    }
    response.setHeader('upstash-sync-token', token).end(JSON.stringify(isPipeline ? answers : answers[0]))
  } catch (error) {
    response.writeHead(500).end(JSON.stringify({ error: error.message }))
  }
}).listen(8080)
