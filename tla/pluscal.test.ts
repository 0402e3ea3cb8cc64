import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { check } from '../checker/index.ts'
import { loadTla } from './index.ts'
import { findStaleTranslation } from './pluscal.ts'

/** The translation and its checksums are the output of pcal.trans. */
const turns = `---- MODULE Turns ----
EXTENDS Naturals
(* --algorithm Turns {
  variable total = 0;
  macro add(amount, unused) { total := (total + amount) % 4 }
  macro never() { total := 99 }
  process (Player \\in {1, 2}) variable score = 0; {
    Play: while (TRUE) { score := 1 - score; (* not 7 *) add(score, 8) }
  }
} *)
\\* BEGIN TRANSLATION (chksum(pcal) = "28d6df22" /\\ chksum(tla) = "97321bd")
VARIABLES total, score

vars == << total, score >>

ProcSet == ({1, 2})

Init == (* Global variables *)
        /\\ total = 0
        (* Process Player *)
        /\\ score = [self \\in {1, 2} |-> 0]

Player(self) == /\\ score' = [score EXCEPT ![self] = 1 - score[self]]
                /\\ total' = (total + score'[self]) % 4

Next == (\\E self \\in {1, 2}: Player(self))

Spec == Init /\\ [][Next]_vars

\\* END TRANSLATION
====
`
const edited = turns.replace('amount) % 4', 'amount) % 5')

it.each([
  ['is up to date', turns],
  ['has CRLF line endings', turns.replaceAll('\n', '\r\n')],
  ['differs only in layout and comments', turns.replace('1 - score;', '1-score \\* was 2 - score\n;')],
  ['has no checksums', edited.replace(/\(chksum.*/, '')],
  ['disables the checksums', edited.replace(/= "\w+"/g, '\\in STRING')],
])('there is no warning if the algorithm %s', (_, text) => {
  expect(findStaleTranslation(text)).toBeNull()
})

it.each([
  ['an edited expression', edited, 5, 'lacks % 5'],
  ['an added variable', turns.replace('total = 0;', 'total = 0, extra = 0;'), 4, 'lacks extra'],
  ['an edited translation', turns.replace("score'[self]) % 4", "score'[self]) % 3"), 11, 'was edited'],
])('%s causes a warning with its line', (_, text, line, message) => {
  expect(findStaleTranslation(text)).toEqual({ line, message: expect.stringContaining(message) })
})

it('a check warns about the stale translation of an extended module', () => {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-pluscal-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'Turns.tla'), edited)
  writeFileSync(join(folder, 'Main.tla'), '---- MODULE Main ----\nEXTENDS Turns\n====')
  writeFileSync(join(folder, 'Main.cfg'), 'SPECIFICATION Spec')
  expect(check(loadTla(join(folder, 'Main.tla'))).warnings).toContainEqual(expect.stringMatching(/^Turns.tla:5: the PlusCal algorithm/))
})
