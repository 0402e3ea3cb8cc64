/** A lost update: the stock is read and written back in a READ COMMITTED transaction. Uses Kysely. */
import { Kysely, PostgresDialect } from 'kysely'
import { createSchema, defineOptions, type ProgramVariant, type RaceProgram } from './program.ts'

type Database = Kysely<{ stock: { sku: string; quantity: number } }>

function createWarehouse(db: Database, variant: ProgramVariant) {
  return {
    adjust: (sku: string, change: number) =>
      db.transaction().execute(async (trx) => {
        const select = trx.selectFrom('stock').select('quantity').where('sku', '=', sku)
        const row = await (variant === 'fixed' ? select.forUpdate() : select).executeTakeFirstOrThrow()
        const quantity = row.quantity + change
        await trx.updateTable('stock').set({ quantity }).where('sku', '=', sku).execute()
        return quantity
      }),
  }
}

export const inventory: RaceProgram = {
  name: 'inventory',
  servers: ['postgres'],
  symptom: /no serial order.*this schedule:[^\n]*quantity: (9|15)\b/s,
  async open(variant, urls) {
    const pool = await createSchema(urls.postgres, 'inventory', 'create table stock (sku text primary key, quantity int not null)')
    const db: Database = new Kysely({ dialect: new PostgresDialect({ pool }) })
    const options = defineOptions({
      async setup() {
        await pool.query("delete from stock; insert into stock values ('mug', 10)")
        return createWarehouse(db, variant)
      },
      calls: { restock: (app) => app.adjust('mug', 5), sell: (app) => app.adjust('mug', -1) },
    })
    return { options, close: () => pool.end() }
  },
}
