/** A leased lock with planted bugs, and several ways to refuse and to represent tokens. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { LockSpec } from '../contract.ts'

interface LockState {
  owner: number | null
  until: number
  counter: number
  highest: number
}

const leaseMs = 10_000

export function connectLock(variant = ''): LockSpec<LockState, number | string | bigint> {
  const isHeld = ({ owner, until }: LockState): boolean => owner !== null && Date.now() < until
  return {
    model: 'chubby',
    guarantee: 'fencing',
    start: () => ({ owner: null, until: 0, counter: 0, highest: 0 }),
    acquire: async (lock) => {
      if (variant === 'slow') await sleep(20)
      while (variant === 'polls' && isHeld(lock)) await sleep(100)
      if (isHeld(lock)) {
        if (variant === 'throws') throw new Error('locked')
        if (variant === 'failure unlocks') lock.owner = null
        return variant === 'undefined' ? undefined : null
      }
      if (variant === 'check then set' || (variant === 'takeover not atomic' && lock.owner !== null)) await sleep(0)
      if (variant === 'counter has a TTL' && Date.now() > lock.until + 3_600_000) lock.counter = 0
      lock.owner = lock.counter++
      lock.until = Date.now() + leaseMs
      if (variant === 'timer not cancelled') setTimeout(() => Object.assign(lock, { owner: null }), leaseMs)
      if (variant === 'bigint') return BigInt(lock.owner)
      return variant === 'string' ? String(lock.owner) : lock.owner
    },
    release: async (lock, _, token) => {
      if (lock.owner !== Number(token) && variant !== 'release unchecked') return
      if (variant === 'release not atomic') await sleep(1)
      lock.owner = null
    },
    renew: (lock, _, token) => {
      if (lock.owner !== Number(token) && variant !== 'renewal unchecked') return false
      lock.until = Date.now() + leaseMs
      return true
    },
    use: (lock, _, token) => {
      const isStale = variant === 'tokens compared as text' ? String(token) < String(lock.highest) : Number(token) < lock.highest
      if (isStale && variant !== 'no fencing') return false
      lock.highest = Number(token)
      return true
    },
    expire: () => sleep(leaseMs),
    restart: (lock) => {
      if (variant === 'counter in memory') lock.counter = 0
      if (variant === 'owner in memory') lock.owner = null
    },
  }
}
