import type { Target } from 'counterpoint/drivers'
import { HastyLeaseLock } from './lease-lock.ts'
import { leaseOn } from './lease-on.ts'

const wrong: Target = leaseOn('HastyLeaseLock', HastyLeaseLock)
export default wrong
