// A lock with a time to live and fencing tokens. Usage: node ttl-lock.mjs VERSION [BUG]
import { createInterface } from 'node:readline'

const [version, bug] = process.argv.slice(2)
let config, now, disk, mem, sent
const send = (to, kind, rest) => sent.push({ to, message: { kind, ...rest } })
const ask = (kind) => send(config.master, kind, { at: now, token: mem.token })
const roles = {
  client: {
    boot: () => ({ wants: false, token: 0, until: 0 }),
    state: () => ({ holdsLock: now < mem.until }),
    tick() {
      if (now < mem.until) ask('renew')
      else if (mem.wants) ask('acquire')
    },
    request(f) {
      if (f === 'acquire') {
        mem.wants = true
        ask('acquire')
      }
      if (f === 'use' && now < mem.until) send(config.resource, 'use', { token: mem.token })
      if (f === 'release') {
        ask('release')
        mem.until = 0
        mem.wants = false
      }
    },
    receive(_, m) {
      const until = m.at + config.lease - (bug === 'no-drift-margin' ? 0 : config.maxDrift)
      if (m.kind === 'granted' && mem.wants && until > now) mem = { wants: false, token: m.token, until }
      if (m.kind === 'renewed' && now < mem.until) mem.until = Math.max(mem.until, until)
    },
  },
  master: {
    boot() {
      if (bug === 'token-in-memory') disk.token = 0
      return { until: disk.holder === null ? 0 : now + config.lease }
    },
    state: () => ({ holder: disk.holder }),
    tick() {
      if (now >= mem.until) disk.holder = null
    },
    receive(from, m) {
      const owns = disk.holder === from && disk.token === m.token
      if (m.kind === 'acquire' && disk.holder === null) {
        disk.holder = from
        disk.token++
        mem.until = now + config.lease
        send(from, 'granted', { at: m.at, token: disk.token })
      }
      if (m.kind === 'renew' && owns) {
        mem.until = now + config.lease
        send(from, 'renewed', { at: m.at })
      }
      if (m.kind === 'release' && (owns || (bug === 'release-by-name' && disk.holder === from))) disk.holder = null
    },
  },
  resource: {
    boot: () => ({}),
    state: () => ({ served: disk.served }),
    receive(from, m) {
      if (m.token < disk.token) return
      disk.token = m.token
      disk.served.push(from)
    },
  },
}
console.log(JSON.stringify({ driver: Number(version), name: 'ttl lock', network: 'unordered', requests: ['acquire', 'use', 'release'] }))
createInterface({ input: process.stdin }).on('line', (text) => {
  const line = JSON.parse(text)
  sent = []
  if (line.do === 'start') {
    config = line.config
    now = 0
    disk = { holder: null, token: 0, served: [] }
  }
  const role = roles[config.role]
  if (line.do === 'start' || line.do === 'restart') mem = role.boot()
  if (line.do === 'timer') {
    now++
    role.tick()
  }
  if (line.do === 'request') role.request(line.f)
  if (line.do === 'receive') role.receive(line.from, line.message)
  console.log(JSON.stringify({ state: role.state(), sent, timers: role.tick ? ['tick'] : [], key: [now, disk, mem] }))
})
