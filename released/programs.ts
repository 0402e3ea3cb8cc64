/** In-memory programs whose replay strings each release records. They must keep their names and operations. */
import { checkCluster } from '../api/cluster.ts'
import { checkRaces, controlled } from '../api/races.ts'
import { protocols } from '../cluster/testing/protocols.ts'

export interface FailingProgram {
  readonly name: string
  /** Rejects with an error that has a `replay` string, and searches for one unless it is given. */
  readonly check: (options: { readonly replay?: string }) => Promise<unknown>
  /** Matches the error's message. */
  readonly symptom: RegExp
}

const clusterPrograms = Object.entries(protocols).flatMap(([name, { bugs, create }]) =>
  Object.entries(bugs).map(
    ([bug, property]): FailingProgram => ({
      name: `cluster ${name} ${bug}`,
      check: (options) => checkCluster({ ...create(bug), timeMs: 3_600_000, quiet: true, ...options }),
      symptom: new RegExp(property),
    }),
  ),
)

/** Covers the timing of sockets, `fetch` and files, on which the replay strings of programs depend. */
const ledgerService: FailingProgram = {
  name: 'cluster programs ledger',
  check: (options) =>
    checkCluster({
      programs: { ledger: { entry: './fixtures/ledger.mjs' }, client: {} },
      calls: { add: async (_, entry) => (await fetch(`http://ledger:3000/${entry}`)).status },
      runs: 1000,
      quiet: true,
      ...options,
    }),
  symptom: /ledger throws SyntaxError/,
}

const sendMail = controlled(async () => {}, 'sendMail', { effect: true })
const markAsSent = controlled(async () => {}, 'markAsSent')

/** A retry or a duplicate of the call sends its mail twice. */
const faultPrograms = (['crash', 'lostReply', 'duplicate'] as const).map(
  (fault): FailingProgram => ({
    name: `races ${fault}`,
    check: (options) =>
      checkRaces({ setup: () => {}, calls: { notify: () => sendMail().then(() => markAsSent()) }, faults: { [fault]: true }, ...options }),
    symptom: /sendMail sent 2 times/,
  }),
)

export const failingPrograms: readonly FailingProgram[] = [...clusterPrograms, ledgerService, ...faultPrograms]
