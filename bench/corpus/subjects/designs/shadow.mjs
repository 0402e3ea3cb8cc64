// Zeek renames an unsynced shadow file. After a power cut it is empty, and the logger cannot start.
// https://github.com/zeek/zeek/pull/1817
import { defineModel, disk } from 'counterpoint'

export default defineModel({
  name: 'shadow',
  about: 'A logger publishes a shadow file by renaming',
  bugs: { 'no-fsync': 'The file is renamed without a sync' },
  state: () => ({ disk: disk({}), phase: 'new' }),
  roles: () => ({ logger: null }),
  display: (s) => ({ logger: { phase: s.phase, files: s.disk.list(), shadow: s.disk.exists('shadow') ? s.disk.read('shadow') : null } }),
  actions: (on, _, bug) => ({
    write: on.action({
      by: 'logger',
      when: (s) => s.phase === 'new',
      then: (s) => {
        s.disk.writeFile('temp', ['gz'])
        if (!bug('no-fsync')) s.disk.sync('temp')
        s.phase = 'written'
      },
      narrate: () => `logger writes temp ${bug('no-fsync') ? 'without syncing' : 'and syncs'} it`,
    }),
    rename: on.action({
      by: 'logger',
      when: (s) => s.phase === 'written',
      then: (s) => {
        s.disk.rename('temp', 'shadow')
        s.phase = 'running'
      },
      narrate: () => 'logger renames temp to shadow',
    }),
    crash: on.crash('disk', {
      by: 'logger',
      then: (s) => {
        if (!s.disk.exists('shadow')) s.phase = 'new'
        else s.phase = s.disk.read('shadow')[0] === 'gz' ? 'running' : 'stuck'
      },
      narrate: (_, { disk }) =>
        `logger loses power, and finds ${disk.exists('shadow') ? `shadow holding [${disk.read('shadow')}]` : 'no shadow'}`,
    }),
  }),
  properties: (on) => ({ restarts: on.always('the logger can restart', (s) => s.phase !== 'stuck') }),
})
