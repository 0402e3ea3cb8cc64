/** A single-use coupon is checked and then marked, so two customers can redeem it. Uses Express and Drizzle. */
import type { IncomingMessage, RequestListener } from 'node:http'
import { and, eq, isNull } from 'drizzle-orm'
import { drizzle, type NodePgDatabase } from 'drizzle-orm/node-postgres'
import { integer, pgTable, serial, text, timestamp } from 'drizzle-orm/pg-core'
// @ts-expect-error Express has no bundled type declarations.
import express from 'express'
import { listen } from './listen.ts'
import { createSchema, defineOptions, type ProgramVariant, type RaceProgram } from './program.ts'

type RedeemRequest = IncomingMessage & { params: { code: string }; body: { customer: string } }
interface JsonResponse {
  status(code: number): JsonResponse
  json(body: unknown): void
}

const coupons = pgTable('coupons', {
  code: text().primaryKey(),
  cents: integer().notNull(),
  redeemedAt: timestamp('redeemed_at'),
})
const credits = pgTable('credits', { id: serial().primaryKey(), customer: text().notNull(), cents: integer().notNull() })

function createShop(db: NodePgDatabase, variant: ProgramVariant): RequestListener {
  const app = express()
  app.use(express.json())
  app.post('/coupons/:code/redeem', async ({ params, body }: RedeemRequest, response: JsonResponse) => {
    const hasCode = eq(coupons.code, params.code)
    const [coupon] = await db.select().from(coupons).where(hasCode)
    if (coupon === undefined) return response.status(404).json({ error: 'unknown coupon' })
    if (coupon.redeemedAt !== null) return response.status(409).json({ error: 'already redeemed' })
    const credit = await db.transaction(async (tx) => {
      const marked = await tx
        .update(coupons)
        .set({ redeemedAt: new Date() })
        .where(variant === 'fixed' ? and(hasCode, isNull(coupons.redeemedAt)) : hasCode)
        .returning()
      if (marked.length === 0) return undefined
      return (await tx.insert(credits).values({ customer: body.customer, cents: coupon.cents }).returning())[0]
    })
    return credit === undefined ? response.status(409).json({ error: 'already redeemed' }) : response.status(201).json(credit)
  })
  return app
}

export const coupon: RaceProgram = {
  name: 'coupon',
  servers: ['postgres'],
  symptom: /no serial order.*this schedule:[^\n]*status: 201[^\n]*status: 201/s,
  async open(variant, urls) {
    const pool = await createSchema(
      urls.postgres,
      'shop',
      `create table coupons (code text primary key, cents int not null, redeemed_at timestamp);
       create table credits (id serial primary key, customer text not null, cents int not null)`,
    )
    const db = drizzle(pool)
    const server = await listen(createShop(db, variant))
    async function redeem(customer: string) {
      const response = await fetch(`${server.url}/coupons/WELCOME/redeem`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ customer }),
      })
      return { status: response.status, body: await response.json() }
    }
    const options = defineOptions({
      async setup() {
        await db.delete(credits)
        await db.delete(coupons)
        await db.insert(coupons).values({ code: 'WELCOME', cents: 500 })
      },
      calls: { ann: () => redeem('ann'), bob: () => redeem('bob') },
    })
    return { options, close: () => server.close().then(() => pool.end()) }
  },
}
