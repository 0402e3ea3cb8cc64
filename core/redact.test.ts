import { inspect } from 'node:util'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { hasUnescapedPassword, redact, redactUrl } from './redact.ts'

const passwords = [
  's3cret',
  's3@cret',
  's3/cret',
  's3:cret',
  's3?cret',
  's3#cret',
  '53/cret',
  's3@x/y:cret',
  's3%40cret',
  "s3' cret",
  's3"$&cret',
]

describe('redactUrl', () => {
  it.each(passwords)('removes the password %s from userinfo and from the query', (password) => {
    expect(redactUrl(`postgres://ada:${password}@db:5432/shop?sslmode=require`)).toBe('postgres://ada@db:5432/shop?sslmode=require')
    expect(redactUrl(`postgres://ada@db:5432/shop?password=${password}&sslmode=require`)).toBe(
      'postgres://ada@db:5432/shop?sslmode=require',
    )
    expect(redactUrl(`redis://ada:${password}@[::1]:6379?db=1&password=${password}`)).toBe('redis://ada@[::1]:6379?db=1')
  })

  it.each(['pass', 'PWD', 'sslpassword', 'sentinelPassword', 'access_token', '%70assw%6Frd', 'password2'])('removes ?%s=', (name) => {
    expect(redactUrl(`redis://db:6379/0?${name}=s3cret`)).toBe('redis://db:6379/0')
  })

  it.each([
    ['redis://:s3cret@db', 'redis://db'],
    ['ada:s3cret@db:6379', 'ada@db:6379'],
    ['db:6379?password=s3cret', 'db:6379'],
    ['/run/redis.sock?password=s3cret', '/run/redis.sock'],
    ['postgres:///shop?host=/run&password=s3cret', 'postgres:///shop?host=/run'],
    ['postgres://ada@corp:s3cret@db/shop', 'postgres://ada@corp@db/shop'],
    ['jdbc:mysql://ada:s3cret@db/shop', 'jdbc:mysql://ada@db/shop'],
    ['redis://ada:s3cret', 'redis://ada'],
    ['mysql://db/shop?ssl={"passphrase":"s3cret"}&charset=utf8', 'mysql://db/shop?charset=utf8'],
    ["host=db password = 's3 \\' cret' user=ada", 'host=db user=ada'],
  ])('turns %s into %s', (url, redacted) => {
    expect(redactUrl(url)).toBe(redacted)
  })

  it.each([
    'http://127.0.0.1:2379',
    'redis://[::1]:6379/0',
    'postgres://ada@db:5432/shop',
    'postgres://db:5432/shop?user=ada@corp',
    'file:///app/node_modules/@scope/a.js:1:2',
    'localhost:6379',
  ])('leaves %s unchanged', (url) => {
    expect(redactUrl(url)).toBe(url)
    expect(hasUnescapedPassword(url)).toBe(false)
  })
})

describe('redact', () => {
  it('redacts every URL and keeps the punctuation around it', () => {
    expect(redact("'redis://a:s3cret@x', then (mysql://y/?pwd=s3cret).")).toBe("'redis://a@x', then (mysql://y/).")
  })

  it.each(passwords)('removes %s when the text quotes an argument, also as JSON', (password) => {
    const url = `redis://ada:${password}@db`
    expect(redact(`${url} or ${JSON.stringify(url)}`, [`--queue=${url}`])).toBe('redis://ada@db or "redis://ada@db"')
  })

  it.each(['tokens=3', 'bypass=true', 'C:\\models\\@team\\lock.ts'])('keeps the argument %s, which is not an address', (argument) => {
    expect(redact(`invalid: ${argument}`, [argument])).toBe(`invalid: ${argument}`)
  })

  it('keeps the placeholders of usage messages', () => {
    const usage = 'use redis://USER:PASSWORD@HOST or redis://HOST:PORT'
    expect(redact(usage)).toBe(usage)
  })

  it.each([
    'GET http://localhost:3000/users/ann@example.com?passenger=ann',
    '{"url":"http://billing:3000","to":"ann@example.com"}',
    "[ 'redis://db:6379' ] {redis://db:6379} \x1b[1mredis://db:6379\x1b[0m",
  ])('keeps %j, which has no password', (text) => {
    expect(redact(text)).toBe(text)
  })

  it.each([
    ['PGPASSWORD=abc node driver.js', 'PGPASSWORD=<PGPASSWORD> node driver.js'],
    ['node driver.js --db-password "a b" --tokens 3', 'node driver.js --db-password <DB_PASSWORD> --tokens 3'],
    ['./driver --api-key=abc postgres://ada:abc@db/shop --to a@b', './driver --api-key=<API_KEY> postgres://ada@db/shop --to a@b'],
    ['./driver --token "$TOKEN" --secret-file ./key', './driver --token "$TOKEN" --secret-file ./key'],
  ])('turns the command line %s into %s', (command, redacted) => {
    expect(redact(command, [command])).toBe(redacted)
    expect(redact(redacted, [command, redacted])).toBe(redacted)
  })

  describe('with environment variables', () => {
    afterEach(() => void vi.unstubAllEnvs())

    it.each(['made-up-Zx9Q', 'a "b\' `c\\d/é+(~)\n1', '/K7MDENG/bPxRfiCYmadeUpKEYwJalrXUtnFEMI0', 'BILLING_KEY'])(
      'shows the value %j by its name, however it is escaped',
      (value) => {
        vi.stubEnv('BILLING_KEY', value)
        const forms = [value, JSON.stringify(value), inspect(value), encodeURIComponent(value), `${new URLSearchParams({ k: value })}`]
        const redacted = redact(forms.join(' '))
        expect(redacted).toBe(`<BILLING_KEY> "<BILLING_KEY>" '<BILLING_KEY>' <BILLING_KEY> k=<BILLING_KEY>`)
        expect(redact(redacted)).toBe(redacted)
      },
    )

    it.each(['SLACK_WEBHOOK_URL', 'DISCORD_WEBHOOK', 'SENTRY_DSN', 'SIGNING_KEY_V2', 'ENCRYPTION_KEY_2', 'MASTER_KEY_OLD'])(
      'hides the value of %s, also after the variable is gone',
      (name) => {
        const value = `made-up-${name.toLowerCase()}`
        vi.stubEnv(name, value)
        expect(redact(value)).toBe(`<${name}>`)
        vi.unstubAllEnvs()
        expect(redact(value)).toBe(`<${name}>`)
      },
    )

    it('hides a value in an SQL literal and in the bytes of a parameter', () => {
      const value = `made-up-o'Hex${'7'.repeat(60)}`
      vi.stubEnv('QUOTED_KEY', value)
      expect(redact(`values ('${value.replace("'", "''")}', '\\x${Buffer.from(value).toString('hex')}')`)).toBe(
        "values ('<QUOTED_KEY>', '\\x<QUOTED_KEY>')",
      )
      expect(redact(inspect(Buffer.from(value)))).toMatch(/^<Buffer <QUOTED_KEY> \.\.\./)
    })

    it('hides the parts that code has split from a URL, and still removes them from the whole', () => {
      const url = 'postgres://ada:made%2Fup+Pass9@db/shop?sslmode=verify-full&api_key=made-up-Param7'
      vi.stubEnv('SHOP_URL', url)
      expect(redact('made%2Fup+Pass9 made/up+Pass9 made-up-Param7 verify-full')).toBe(
        '<SHOP_URL_PASSWORD> <SHOP_URL_PASSWORD> <SHOP_URL_API_KEY> verify-full',
      )
      expect(redact(url)).toBe('postgres://ada@db/shop?sslmode=verify-full')
    })

    it.each([
      ['GET /rates?base=eur&api_key=abc1 fails', 'GET /rates?base=eur&api_key=<API_KEY> fails'],
      ['{"url":"/hook?token=abc.def"} (/a?password=1).', '{"url":"/hook?token=<TOKEN>"} (/a?password=<PASSWORD>).'],
      [`GET /maps?key=${'aZ9'.repeat(9)}`, 'GET /maps?key=<KEY>'],
      ['PUT /write?token=17&key=cart-1', 'PUT /write?token=17&key=cart-1'],
    ])('turns the request %s into %s', (request, redacted) => {
      expect(redact(request)).toBe(redacted)
      expect(redact(redacted)).toBe(redacted)
    })

    it.each([
      ['PWD', 'made-up-Pw1A'],
      ['OLDPWD', 'made-up-Pw2B'],
      ['WEBHOOK_HOST', 'payments-0'],
      ['KEY_PREFIX', 'orders:v2:'],
      ['MAX_TOKENS', '10000000'],
      ['DB_PASSWORD', 'Zx9-Qw7'],
      ['DB_PASSWORD', 'postgres'],
      ['TOKEN_FILE', '/run/secrets/token'],
      ['APP_CREDENTIALS', 'config/app.json'],
    ])('keeps the value of %s=%s', (name, value) => {
      vi.stubEnv(name, value)
      expect(redact(`in ${value}`)).toBe(`in ${value}`)
    })
  })
})

it('hasUnescapedPassword finds the characters that end the authority of a URL', () => {
  const unescaped = passwords.filter((password) => hasUnescapedPassword(`redis://ada:${password}@db:6379/0?name=a@b`))
  expect(unescaped).toEqual(['s3/cret', 's3?cret', 's3#cret', '53/cret', 's3@x/y:cret'])
})
