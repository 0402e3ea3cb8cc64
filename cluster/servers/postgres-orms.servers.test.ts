/** Checks that the support of ORMs for replicas works unmodified. Each program creates a note, and reads it back. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { checkCluster } from '../../api/cluster.ts'
import { postgresPrograms } from '../../servers/postgres/postgres-server.ts'
import type { Untyped } from '../disk.ts'
import { createProject } from '../testing/project.ts'

const header = "const [primary, replica] = ['postgres://app@db/app', 'postgres://app@replica/app'], { READS_PRIMARY } = process.env"
const programs = {
  Drizzle: `import { eq } from 'drizzle-orm'
    import { drizzle } from 'drizzle-orm/node-postgres'
    import { integer, pgTable, withReplicas } from 'drizzle-orm/pg-core'
    const note = pgTable('note', { id: integer().primaryKey() })
    const [writer, reader] = [primary, replica].map((url) => drizzle(url))
    for (const { $client } of [writer, reader]) $client.on('error', () => {})
    const db = withReplicas(writer, [reader])
    export async function create(id) {
      await db.insert(note).values({ id })
      return (await (READS_PRIMARY ? db.$primary : db).select().from(note).where(eq(note.id, id))).length > 0
    }`,

  Sequelize: `import { DataTypes, Sequelize } from 'sequelize'
    const replication = { write: { host: 'db' }, read: [{ host: 'replica' }] }
    const sequelize = new Sequelize('app', 'app', '', { dialect: 'postgres', replication, logging: false })
    const Note = sequelize.define('note', { id: { type: DataTypes.INTEGER, primaryKey: true } }, { tableName: 'note', timestamps: false })
    export async function create(id) {
      await Note.create({ id })
      return (await Note.findByPk(id, { useMaster: Boolean(READS_PRIMARY) })) !== null
    }`,

  TypeORM: `import { DataSource, EntitySchema } from 'typeorm'
    const Note = new EntitySchema({ name: 'note', columns: { id: { type: 'int', primary: true } } })
    const replication = { master: { url: primary }, slaves: [{ url: replica }], defaultMode: READS_PRIMARY ? 'master' : 'slave' }
    const source = await new DataSource({ type: 'postgres', entities: [Note], replication }).initialize()
    export async function create(id) {
      await source.manager.insert(Note, { id })
      return source.manager.existsBy(Note, { id })
    }`,

  Prisma: `import { PrismaPg } from '@prisma/adapter-pg'
    import { readReplicas } from '@prisma/extension-read-replicas'
    import generated from './generated/index.js'
    const [writer, reader] = [primary, replica].map((connectionString) => new generated.PrismaClient({ adapter: new PrismaPg({ connectionString }) }))
    const prisma = writer.$extends(readReplicas({ replicas: [reader] }))
    export async function create(id) {
      await prisma.note.create({ data: { id } })
      return (await (READS_PRIMARY ? prisma.$primary() : prisma).note.findUnique({ where: { id } })) !== null
    }`,
}
const prismaSchema = `generator client {\n provider = "prisma-client-js"\n output = "./generated"\n}
  datasource db {\n provider = "postgresql"\n}
  model note {\n id Int @id\n}`
/** Prisma is no development dependency, because it takes 300 MB. */
const prismaCli = join(import.meta.dirname, '../../node_modules/prisma/build/index.js')
const prismaRemedy = 'npm install --no-save prisma @prisma/client @prisma/adapter-pg @prisma/extension-read-replicas'

describe.skipIf(postgresPrograms() === null)('the replicas of an ORM', () => {
  it.for(Object.entries(programs))('%s misses its write on the replica, and finds it on the primary', async ([name, code], { skip }) => {
    const locate = createProject({ 'app.mjs': `${header}\n${code}`, 'schema.prisma': prismaSchema })
    if (name === 'Prisma') {
      skip(!existsSync(prismaCli), `run ${prismaRemedy}`)
      // Generating a client needs no engine, which Prisma would otherwise download.
      const env = { ...process.env, CHECKPOINT_DISABLE: '1', PRISMA_SCHEMA_ENGINE_BINARY: process.execPath }
      execFileSync(process.execPath, [prismaCli, 'generate'], { cwd: locate('.'), env })
    }
    const check = (env: Record<string, string>) =>
      checkCluster({
        programs: {
          app: { entry: locate('app.mjs'), env },
          db: { server: 'postgres', prepare: 'create table note (id int primary key)' },
          replica: { replicaOf: 'db' },
        },
        calls: { create: (node: Untyped, id: number) => node.create(id) },
        always: { readsItsWrite: (_: unknown, history: Untyped) => history.every(({ value }: Untyped) => value !== false) },
        faults: ['delay'],
        runs: 12,
        quiet: true,
      })
    await expect(check({})).rejects.toMatchObject({ property: 'readsItsWrite' })
    expect((await check({ READS_PRIMARY: '1' })).calls['create']?.ok).toBeGreaterThan(0)
  })
})
