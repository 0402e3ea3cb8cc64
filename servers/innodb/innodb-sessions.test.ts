import { expect, it } from 'vitest'
import { isBlockedByActiveTransaction, isWaitingIn } from './innodb-sessions.ts'

/** Sample output of SHOW ENGINE INNODB STATUS, with a deadlock report followed by the transaction list. */
const status = (server: string): string => `LATEST DETECTED DEADLOCK
---TRANSACTION 1790, ACTIVE 3 sec starting index read
LOCK WAIT 2 lock struct(s), heap size 1128, 1 row lock(s)
${server} thread id 41, OS thread handle 139753808651968, query id 27400 localhost root updating
LIST OF TRANSACTIONS FOR EACH SESSION:
---TRANSACTION 1806, ACTIVE 1 sec starting index read
LOCK WAIT 2 lock struct(s), heap size 1128, 1 row lock(s)
${server} thread id 43, OS thread handle 139753808651968, query id 27531 localhost root updating
---TRANSACTION 1802, ACTIVE 2 sec
2 lock struct(s), heap size 1128, 1 row lock(s), undo log entries 1
${server} thread id 42, OS thread handle 139753809708736, query id 27527 localhost root User sleep
`

it.each(['MariaDB', 'MySQL'])('finds the waiting thread in the InnoDB status of %s', (server) => {
  expect([41, 42, 43, 4].map((thread) => isWaitingIn(status(server), thread))).toEqual([false, false, true, false])
})

it.each([
  [true, 'an active transaction', [[1, 7, 8]]],
  [
    true,
    'a transaction blocked by an active one',
    [
      [1, 7, 8],
      [0, 8, 9],
    ],
  ],
  [
    false,
    'a transaction in an undetected deadlock',
    [
      [1, 7, 8],
      [0, 8, 7],
    ],
  ],
  [false, 'nothing, while others wait', [[0, 8, 9]]],
] as const)('a MySQL statement counts as blocked (%s) if it waits for %s', (isHeld, _, waits) => {
  expect(isBlockedByActiveTransaction(waits)).toBe(isHeld)
})
