/** An array of records that effects change in place. Nearly every state has another value of it. */
import { defineModel, ids, type Model } from 'counterpoint'

type Row = { revision: number; isDirty: boolean; upload: { revision: number; isStored: boolean } | null }

export const rowSync: Model = defineModel({
  name: 'row-sync',
  about: 'A client uploads rows that its user keeps editing',
  constants: { rows: 3, edits: 4 },
  state: (c) => ({ rows: ids(c.rows).map((): Row => ({ revision: 0, isDirty: false, upload: null })), server: ids(c.rows).map(() => 0) }),
  actions: (on, c) => {
    const onRow = (when: (row: Row) => boolean, then: (row: Row) => void): ReturnType<typeof on.action> =>
      on.action({ each: ids(c.rows), when: (s, i) => when(s.rows[i] as Row), then: (s, i) => then(s.rows[i] as Row) })
    return {
      edit: onRow(
        (row) => row.revision < c.edits,
        (row) => {
          row.revision++
          row.isDirty = true
        },
      ),
      upload: onRow(
        (row) => row.isDirty && row.upload === null,
        (row) => {
          row.upload = { revision: row.revision, isStored: false }
        },
      ),
      store: on.action({
        each: ids(c.rows),
        when: (s, i) => s.rows[i]?.upload?.isStored === false,
        then: (s, i) => {
          const upload = s.rows[i]?.upload as NonNullable<Row['upload']>
          s.server[i] = upload.revision
          upload.isStored = true
        },
      }),
      finish: onRow(
        (row) => row.upload?.isStored === true,
        (row) => {
          row.isDirty = row.revision !== row.upload?.revision
          row.upload = null
        },
      ),
    }
  },
  properties: (on) => ({
    stored: on.always('a clean row is on the server', (s) => s.rows.every((row, i) => row.isDirty || s.server[i] === row.revision)),
  }),
})
