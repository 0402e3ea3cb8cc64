import { expect, it } from 'vitest'
import { isPublicAddress } from './public-address.ts'

const local = `0.0.0.0 127.0.0.1 127.255.255.255 10.0.0.1 172.16.0.0 172.31.255.255 192.168.1.1 100.64.0.0 100.127.255.255 169.254.1.1
  :: ::1 fc00::1 fdff::1 fe80::1 fe80::1%eth0 ::ffff:127.0.0.1 ::ffff:a00:1`
const others = `9.255.255.255 11.0.0.0 128.0.0.0 172.15.255.255 172.32.0.0 192.169.0.0 100.63.255.255 100.128.0.0 203.0.113.1 198.18.0.1
  ::2 2001:db8::1 fe00::1 ::ffff:203.0.113.1 ::ffff:cb00:7101 64:ff9b::cb00:7101`

it.each(local.split(/\s+/))('%s is not public', (address) => expect(isPublicAddress(address)).toBe(false))

it.each(others.split(/\s+/))('%s is public', (address) => expect(isPublicAddress(address)).toBe(true))
