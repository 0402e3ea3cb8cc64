/** The typical questions about Raft's availability, and the bounds that suit a fault that is never repaired. */
import type { ExampleQuestion, ModelQuestions, Question } from '../../../checker/internal.ts'
import { hasPermanentFaults } from './connectivity.ts'

type Settings = Readonly<
  Record<'servers' | 'maxTerm' | 'maxLog' | 'down' | 'brokenLinks' | 'cuts' | 'crashes' | 'transfers', number> &
    Record<'isTimely' | 'isElected' | 'checkQuorum' | 'isSticky', boolean>
>

/** The questions about permanent faults. The model `raft` lists them too, because people look there first. */
export const faultExamples: readonly ExampleQuestion[] = [
  {
    question: 'Does a cluster of three still elect a leader and commit with one server down?',
    answer: 'Yes, even if that server was the leader. Five servers tolerate two.',
    command: 'counterpoint check raft-leadership --set servers=3 --set down=1',
    status: 0,
  },
  {
    question: 'Does a cluster of four tolerate two servers that are down?',
    answer: 'No. The other two are not a majority.',
    command: 'counterpoint check raft-leadership --set servers=4 --set down=2',
    status: 1,
  },
  {
    question: 'Can one broken link (a partial partition) depose a leader that still reaches a majority?',
    answer:
      "Yes, without PreVote. The server that cannot hear the leader keeps starting elections, as in Cloudflare's etcd outage of 2020.",
    command: 'counterpoint check raft-leadership --set brokenLinks=1 --set preVote=false',
    status: 1,
  },
  {
    question: 'Do I need CheckQuorum as well as PreVote?',
    answer: 'Yes. Without it, a leader that has lost its majority can keep one follower from granting the pre-vote that the others need.',
    command: 'counterpoint check raft-leadership --set servers=4 --set brokenLinks=2 --set checkQuorum=false',
    status: 1,
  },
]

export const questions: ModelQuestions<Settings> = {
  examples: faultExamples,
  enablers: { available: { down: 1, isTimely: true, maxLog: 1 } },
  derive: (question) => {
    const c = question.constants
    const isUneventful = !hasPermanentFaults(c) && c.cuts + c.crashes + c.transfers === 0
    if ((c.checkQuorum || c.isSticky) && c.isTimely && isUneventful && question.properties.every((name) => name === 'undisturbed'))
      question.choose({ brokenLinks: 1 }, 'a server has to lose contact with the leader')
    if (!hasPermanentFaults(c)) return
    question.choose({ isElected: true }, 'the faults have to strike a cluster that has a leader')
    requireProgress(question)
  },
}

/** Requires the constants without which a pass says nothing about availability. */
function requireProgress(question: Question<Settings>): void {
  const { constants: c, properties } = question
  if (properties.length > 0 && !properties.includes('available')) return
  // With either setting, `available` does not exist, and the check is one of safety.
  if ((question.isSet('isTimely') && !c.isTimely) || (question.isSet('maxLog') && c.maxLog === 0)) return
  question.require({ isTimely: true }, 'no election has to succeed if a timeout may occur at any moment')
  if (c.maxLog === 0) question.require({ maxLog: 1 }, 'a leader has to commit a request')
  if (c.maxTerm === 1) question.require({ maxTerm: 2 }, 'a second leader has to be elected')
}
