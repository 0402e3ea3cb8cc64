import { type TransactionRecorder, transactionRecorder } from 'counterpoint/histories'
import { expect, it } from 'vitest'
import 'counterpoint/vitest'
import { Conflict, MvccStore } from './mvcc-store.ts'

it('is strictly serializable when it validates reads', async () => {
  expect(await doctorsOn(new MvccStore({ validatesReads: true }))).toBeStrictSerializable({ save: 'histories/validated.edn' })
})

it('provides snapshot isolation when it does not validate reads', async () => {
  expect(await doctorsOn(new MvccStore({ validatesReads: false }))).toBeSnapshotIsolated({
    save: 'histories/snapshot.edn',
  })
})

it('is not serializable without read validation, and the matcher reports write skew', async () => {
  const record = await doctorsOn(new MvccStore({ validatesReads: false }))
  expect(() => expect(record).toBeSerializable()).toThrow(/not serializable[\s\S]*write-skew[\s\S]*a contradiction/)
})

/** Records two doctors who each go off call if both are on call, and otherwise go on call. */
async function doctorsOn(store: MvccStore): Promise<TransactionRecorder> {
  const record = transactionRecorder({ isAbort: (error) => error instanceof Conflict })
  const doctors = ['alice', 'bob'].map(async (name) => {
    for (let round = 0; round < 5; round++) {
      await record
        .run(name, async (recorded) => {
          const transaction = store.begin()
          const states: (string | null)[] = []
          for (const key of ['alice', 'bob']) states.push(recorded.read(key, await transaction.get(key)))
          const areBothOnCall = states.every((state) => !state?.startsWith('off'))
          // Each value is unique, so that a read identifies the write that it saw.
          const value = `${areBothOnCall ? 'off' : 'on'} since round ${round}`
          recorded.write(name, value)
          await transaction.set(name, value)
          await transaction.commit()
        })
        .catch((error: unknown) => {
          if (!(error instanceof Conflict)) throw error
        })
    }
  })
  await Promise.all(doctors)
  return record
}
