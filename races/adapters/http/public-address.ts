/** Tells the addresses of this machine and its local networks from those of the internet. */
import { BlockList, isIPv6 } from 'node:net'

/** The unspecified, loopback, private (RFC 1918 and 4193), shared (RFC 6598) and link-local ranges. */
const localRanges = '0.0.0.0/8 127.0.0.0/8 10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 100.64.0.0/10 169.254.0.0/16 ::/127 fc00::/7 fe80::/10'

const localAddresses = new BlockList()
for (const [network = '', length] of localRanges.split(' ').map((range) => range.split('/')))
  localAddresses.addSubnet(network, Number(length), familyOf(network))

/** Returns whether an IP address is outside the local ranges. An IPv4-mapped IPv6 address counts as its IPv4 address. */
export function isPublicAddress(address: string): boolean {
  return !localAddresses.check(address.replace(/%.*/, ''), familyOf(address))
}

/** Returns whether a host name may be public. Names without a dot are not, nor are those under a reserved or customary local domain. */
export function isPublicName(name: string): boolean {
  return !/(^[^.]*|\.(localhost|local|internal|test|example|invalid|lan|corp|svc|home\.arpa))\.?$/.test(name)
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIPv6(address) ? 'ipv6' : 'ipv4'
}
