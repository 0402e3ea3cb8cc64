import { Client } from 'pg'
import { describe, expect, it } from 'vitest'
import { parseInnodbUrl } from './innodb/innodb-url.ts'
import { parsePostgresUrl } from './postgres/postgres-url.ts'
import { parseRedisUrl } from './redis/redis-url.ts'

describe.each([
  ['postgres', parsePostgresUrl],
  ['mysql', parseInnodbUrl],
  ['redis', parseRedisUrl],
] as const)('a %s URL', (scheme, parse) => {
  it.each([
    ['', /--target is empty/],
    ['http://db:1', /expected a URL such as/],
    ['host=db password=s3cret', /^--target host=db: expected a URL/],
    [`${scheme}://ada:s3/cret@db`, /^--target \w+:\/\/ada@db: the password contains/],
    [`${scheme}://db?port=abc`, /the port must be a number/],
    [`${scheme}://db?useSSL=true`, /useSSL is not supported; to use TLS/],
  ])('is rejected: %j', (url, message) => {
    expect(() => parse(url)).toThrow(message)
  })

  it('warns of parameters that have no effect', () => {
    expect(parse(`${scheme}://db?pool=5&password=a&b`).warnings).toEqual(['The parameter pool of --target has no effect.'])
  })
})

it.each([
  ['postgres://ada:p%40%2F s@db:6432/shop', { user: 'ada', password: 'p@/ s', host: 'db', port: 6432, database: 'shop' }],
  ['postgresql://ada:50%@[::1]/a%20b', { password: '50%', host: '::1', database: 'a b' }],
  ['postgres://ada@/shop?host=/run/pg', { user: 'ada', host: '/run/pg', database: 'shop' }],
  ['postgres://%2Frun%2Fpg/shop', { host: '/run/pg', database: 'shop' }],
  ['postgres:///?host=db&port=1&dbname=shop&user=ada&password=pw', { host: 'db', port: 1, database: 'shop', user: 'ada' }],
  ['postgres://db/shop?sslmode=no-verify', { ssl: { rejectUnauthorized: false } }],
  ['/run/pg shop', { host: '/run/pg', database: 'shop' }],
])('node-postgres gets every part of %s', (url, expected) => {
  const client = new Client(parsePostgresUrl(url).config)
  expect({ ...client, password: client.password }).toMatchObject(expected)
})

it.each([
  ['sslmode=required', 'unknown sslmode required; expected one of'],
  ['sslrootcert=/missing.pem', 'cannot read sslrootcert /missing.pem (ENOENT)'],
  ['sslrootcert=system&sslmode=require', 'needs sslmode=verify-full'],
  ['connect_timeout=soon', 'whole number of seconds'],
])('rejects a PostgreSQL URL with %s', (query, message) => {
  expect(() => parsePostgresUrl(`postgres://db?${query}`)).toThrow(message)
})

it('warns of a parameter that another one overrides', () => {
  expect(parseInnodbUrl('mysql://db?ssl=true&ssl-mode=REQUIRED').warnings).toEqual([expect.stringContaining('ssl-mode')])
  expect(parsePostgresUrl('postgres://db?dbname=a&database=b').warnings).toEqual([expect.stringContaining('database')])
})

it('rejects libpq parameters that select another server', () => {
  expect(() => parsePostgresUrl('postgres:///shop?service=staging')).toThrow('service is not supported')
})

it.each([
  ['mysql://ada:p%40@db:3307/shop', { user: 'ada', password: 'p@', host: 'db', port: 3307, database: 'shop' }],
  ['mariadb://[::1]?user=ada&password=123', { user: 'ada', password: '123', host: '::1', port: 3306 }],
  ['mysql://ada@localhost?socket=/run/my.sock', { socketPath: '/run/my.sock' }],
  ['mysql://db?ssl-mode=REQUIRED', { ssl: { rejectUnauthorized: false } }],
  ['mysql://db', { ssl: { rejectUnauthorized: false }, isTlsOptional: true }],
  ['mysql://db?ssl-mode=DISABLED&allowPublicKeyRetrieval=true', { allowPublicKeyRetrieval: true }],
  ['mysql://db?ssl=true', { ssl: { verifyIdentity: true } }],
  ['mysql://db?ssl={"minVersion":"TLSv1.3"}', { ssl: { minVersion: 'TLSv1.3' } }],
])('mysql2 gets every part of %s', (url, config) => {
  expect(parseInnodbUrl(url)).toMatchObject({ config, warnings: [] })
})

it.each([
  ['redis://ada:pw@db:6380/2', { username: 'ada', password: 'pw', host: 'db', port: 6380 }, 2],
  ['redis://ada@db?password=pw&db=3', { username: 'ada', password: 'pw', port: 6379 }, 3],
  ['REDISS://db', { tls: { servername: 'db' } }, 0],
  ['valkey://db', { host: 'db' }, 0],
  [':pw@db:6380', { password: 'pw', host: 'db', port: 6380 }, 0],
  ['6380', { host: 'localhost', port: 6380 }, 0],
  ['/run/redis.sock?db=1', { path: '/run/redis.sock' }, 1],
  ['unix:///run/redis.sock', { path: '/run/redis.sock' }, 0],
])('ioredis gets every part of %s', (url, options, database) => {
  expect(parseRedisUrl(url)).toMatchObject({ options, database, warnings: [] })
})

it.each(['jobs', '1x', '-1', '1/2'])('rejects the Redis database %s', (database) => {
  expect(() => parseRedisUrl(`redis://db/${database}`)).toThrow('the database must be a number')
})
