/** Implements `installVirtualClock`. */
import { badOption, thrownText } from '../../../core/errors.ts'
import { redactUrl } from '../../../core/redact.ts'
import { connect } from '../../../servers/postgres/postgres-server.ts'
import { parsePostgresUrl } from '../../../servers/postgres/postgres-url.ts'
import { installLeadClock } from '../../../servers/relay/postgres/virtual-catalog.ts'

export async function installPostgresClock(url: unknown): Promise<void> {
  // node-postgres would fill in a missing database from the environment, and so could change one that the caller has not meant.
  const example = "such as 'postgres://postgres@localhost/app_test'"
  if (typeof url !== 'string' || !/^postgres(ql)?:\/\/[^/?]*\/[^?]/.test(url))
    throw badOption(`installVirtualClock: give a URL that names a disposable PostgreSQL database, ${example}`)
  const fail = (reason: string): Error => badOption(`installVirtualClock: ${redactUrl(url)}: ${reason}`)
  const client = await connect(parsePostgresUrl(url).config).catch((error: unknown) => {
    throw fail(`cannot connect: ${thrownText(error)}; correct the URL`)
  })
  try {
    if ((await client.query('show is_superuser')).rows[0].is_superuser !== 'on')
      throw fail(`${client.user} is not a superuser, which it takes to replace now(); give a superuser's URL`)
    await installLeadClock(client).catch((error: unknown) => {
      throw fail(`nothing was changed: ${thrownText(error)}; call it after the migrations, while no transaction is open`)
    })
  } finally {
    await client.end()
  }
}
