/** Runs the example nodes inside the test process, which is far faster than spawning a process for each. */
import { readFileSync } from 'node:fs'
import { seeded } from '../../core/random.ts'
import type { IdleStatus, SimulatedNode } from '../node-process.ts'
import { example } from './node-programs.ts'

type Handler = (body: Readonly<Record<string, unknown>>, src: string) => unknown
interface Timer {
  at: number
  readonly every: number | null
  readonly run: () => void
}

/** Concatenates example files, stripping their imports and exports. */
function sourceOf(names: readonly string[]): string {
  return names
    .map((name) => readFileSync(example(name), 'utf8').replace(/^import .*$/gm, ''))
    .join('\n')
    .replace(/^export /gm, '')
}

/** The finalizer of MurmurHash3, which decorrelates consecutive seeds. */
function mixBits(number: number): number {
  const half = Math.imul(number ^ (number >>> 16), 0x85ebca6b)
  const more = Math.imul(half ^ (half >>> 13), 0xc2b2ae35)
  return more ^ (more >>> 16)
}

/**
 * Returns a factory of in-process nodes with virtual timers and seeded random numbers.
 * @param names the example files, with dependencies first
 */
export function inProcessNodes(names: readonly string[]): (id: string, seed: number) => SimulatedNode {
  const program = new Function('Node', 'setTimeout', 'clearTimeout', 'setInterval', 'Math', sourceOf(names))
  return (id, seed) => {
    const handlers = new Map<string, Handler>()
    const timers = new Map<number, Timer>()
    let lines: string[] = []
    let [now, last] = [0, 0]
    const start = (run: () => void, delay: number, every: number | null): number => {
      timers.set(++last, { at: now + Math.max(1, Math.ceil(delay)), every, run })
      return last
    }
    const next = (): readonly [number, Timer] | undefined => [...timers].sort((a, b) => a[1].at - b[1].at || a[0] - b[0])[0]
    const rest = async (): Promise<IdleStatus> => {
      await new Promise((resolve) => setImmediate(resolve))
      const due = next()
      return { next: due === undefined ? null : due[1].at - now }
    }
    class Node {
      readonly id = id
      others: readonly string[] = []
      on(type: string, handler: Handler): void {
        handlers.set(type, handler)
      }
      send(dest: string, body: object): void {
        lines.push(JSON.stringify({ src: id, dest, body }))
      }
      run(): void {}
    }
    let node: Node | undefined
    let [drawn, random] = [-1, seeded(0)]
    const chance = (): number => {
      if (drawn !== now) random = seeded(mixBits(mixBits(seed) ^ now))
      drawn = now
      return random(2 ** 30) / 2 ** 30
    }
    program(
      class extends Node {
        constructor() {
          super()
          node = this
        }
      },
      (run: () => void, delay: number) => start(run, delay, null),
      (timer: number) => timers.delete(timer),
      (run: () => void, delay: number) => start(run, delay, delay),
      Object.assign(Object.create(Math), { random: chance }),
    )
    return {
      id,
      fault: () => null,
      kill: async () => {},
      takeLines: () => {
        const taken = lines
        lines = []
        return taken
      },
      send: async (line) => {
        const { src, body } = JSON.parse(line)
        if (body.type === 'init') {
          if (node !== undefined) node.others = body.node_ids.filter((one: string) => one !== id)
          node?.send(src, { type: 'init_ok', in_reply_to: body.msg_id })
        } else {
          void Promise.resolve(handlers.get(body.type)?.(body, src)).then((answer) => {
            if (body.msg_id !== undefined) node?.send(src, { ...(answer as object), in_reply_to: body.msg_id })
          })
        }
        return rest()
      },
      advance: async (ms) => {
        const end = now + ms
        for (let due = next(); due !== undefined && due[1].at <= end; due = next()) {
          const [key, { at, every, run }] = due
          now = at
          if (every === null) timers.delete(key)
          else due[1].at = now + every
          run()
        }
        now = end
        return rest()
      },
    }
  }
}
