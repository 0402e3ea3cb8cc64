import type { Target } from 'counterpoint/drivers'
import { LeaseLock } from './lease-lock.ts'
import { leaseOn } from './lease-on.ts'

const right: Target = leaseOn('LeaseLock', LeaseLock)
export default right
