/** Installs every part of the simulated network. */
import type { Patches } from '../../runtime/patches.ts'
import { simulateDns } from './dns.ts'
import { simulateFetch } from './fetch.ts'
import { simulateHttp } from './http.ts'
import { simulateTcp } from './tcp.ts'
import { simulateUdp } from './udp.ts'
import type { UnboundAddresses } from './unbound-addresses.ts'

export function simulateNetwork(patches: Patches, unbound: UnboundAddresses): void {
  for (const simulate of [simulateUdp, simulateTcp, simulateDns, simulateHttp, simulateFetch]) simulate(patches, unbound)
}
