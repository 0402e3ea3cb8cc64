/** Several small fields, of which each action uses one or two, so most steps come from the transition cache. */
import { defineModel, ids, type Model } from 'counterpoint'

export const commit: Model = defineModel({
  name: 'commit',
  about: 'A coordinator commits a transaction once all participants have voted for it',
  constants: { participants: 7 },
  state: (c) => ({
    participant: ids(c.participants).map(() => 'working'),
    hasVoted: ids(c.participants).map(() => false),
    isCounted: ids(c.participants).map(() => false),
    decision: 'none',
  }),
  actions: (on, c) => ({
    vote: on.action({
      each: ids(c.participants),
      when: (s, i) => s.participant[i] === 'working',
      then: (s, i) => {
        s.participant[i] = 'prepared'
        s.hasVoted[i] = true
      },
    }),
    refuse: on.action({
      each: ids(c.participants),
      when: (s, i) => s.participant[i] === 'working',
      then: (s, i) => {
        s.participant[i] = 'aborted'
      },
    }),
    count: on.action({
      each: ids(c.participants),
      when: (s, i) => s.decision === 'none' && s.hasVoted[i] === true,
      then: (s, i) => {
        s.isCounted[i] = true
      },
    }),
    decide: on.action({
      when: (s) => s.decision === 'none',
      then: (s) => {
        s.decision = s.isCounted.includes(false) ? 'aborted' : 'committed'
      },
    }),
    learn: on.action({
      each: ids(c.participants),
      when: (s) => s.decision !== 'none',
      then: (s, i) => {
        s.participant[i] = s.decision
      },
    }),
  }),
  properties: (on) => ({
    atomic: on.always('the participants agree', (s) => !(s.participant.includes('aborted') && s.participant.includes('committed'))),
  }),
})
