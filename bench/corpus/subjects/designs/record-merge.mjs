import { defineModel, processes } from 'counterpoint'

export default defineModel({
  name: 'record-merge',
  about: 'Editors each add a link to the list in one row',
  constants: { editors: { default: 3, min: 2, isBound: true }, tries: { default: 2, min: 1 } },
  bugs: {
    'blind-write': {
      about: 'The update matches on the row ID alone, and not on what was read',
      source: 'https://github.com/ibuilder/massing/pull/552',
      violates: 'kept',
    },
  },
  state: (c) => ({
    row: { links: [], version: 0 },
    editor: processes(c.editors, { links: [], version: 0, tries: 0, answer: null }),
  }),
  actions: (on, c, bug) => ({
    ...on.steps('editor', {
      select(s, me) {
        me.links = [...s.row.links]
        me.version = s.row.version
        me.tries++
      },
      update(s, me, i) {
        if (!bug('blind-write') && s.row.version !== me.version) return me.tries < c.tries ? 'select' : 'refuse'
        s.row = { links: [...me.links, i], version: s.row.version + 1 }
      },
      confirm(_s, me) {
        me.answer = 200
        return 'done'
      },
      refuse(_s, me) {
        me.answer = 409
      },
    }),
  }),
  properties: (on) => ({
    kept: on.always('a confirmed link is in the row', (s) => s.editor.every((e, i) => e.answer !== 200 || s.row.links.includes(i))),
    honest: on.always('a refused link is not in the row', (s) => s.editor.every((e, i) => e.answer !== 409 || !s.row.links.includes(i))),
    allSucceed: on.sometimes('every editor succeeds', (s) => s.editor.every((e) => e.answer === 200)),
  }),
})
