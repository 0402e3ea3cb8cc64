/** The list of the programs. */
import { cacheAside } from './cache-aside.ts'
import { coupon } from './coupon.ts'
import { deadlock } from './deadlock.ts'
import { debouncedSave } from './debounce.ts'
import { expiringLock } from './expiring-lock.ts'
import { findOrCreate } from './find-or-create.ts'
import { inventory } from './inventory.ts'
import { jobClaim } from './job-claim.ts'
import type { RaceProgram } from './program.ts'
import { rateLimit } from './rate-limit.ts'
import { tokenRefresh } from './token-refresh.ts'

export const racePrograms: readonly RaceProgram[] = [
  findOrCreate,
  inventory,
  rateLimit,
  debouncedSave,
  deadlock,
  coupon,
  tokenRefresh,
  jobClaim,
  cacheAside,
  expiringLock,
]
