/** `counterpoint verify`: checks recorded histories. */
import { renderLines, span, wrap } from '../../../core/text/text.ts'
import { describeIsolationLevel, isolationLevels } from '../../../properties/isolation/lattice.ts'
import { levelNames } from '../../../properties/levels/names.ts'
import { specs } from '../../../properties/specs/index.ts'
import { describeLevel } from '../../../properties/verify.ts'
import { addOptions } from '../../options.ts'
import { failOnWarningOption } from '../../output/result.ts'
import type { Command } from '../command.ts'
import { transactionModels, workloadNames } from './check-history.ts'
import { historyOptions, parseGraphPath, type VerifyFlags } from './options.ts'
import { runVerify } from './run.ts'

export const defineVerify: Command = (command, io, end) => {
  addOptions(command, historyOptions)
    .optionsGroup('Execution:')
    .option('--queue <url>', 'submit the histories to a Redis or Valkey queue, for `counterpoint worker --histories` to check')
    .optionsGroup('Output:')
    .option('--json', 'print the result as a single JSON document')
    .option(...failOnWarningOption)
    .option('--out <file>', 'save the result and its evidence in the format of --json')
    .option('--graph <file>', 'transactions: write the violating cycle as .dot (Graphviz) or .mmd (Mermaid)', parseGraphPath)
    .option('--html <file>', 'write a self-contained HTML report of the history and the result')
    .addHelpText('after', details)
    .action(async (files: readonly string[], flags: VerifyFlags) => end(await runVerify(files, flags, io)))
}

const aboutInvariant =
  'bank: every read has the same total; counter: every read is within the possible bounds; set: no acknowledged element is lost; long-fork: no two reads see two writes in opposite orders; kafka: no message is lost, moved, skipped or out of order (Jepsen); broadcast: no acknowledged message is lost (Maelstrom)'

const details = `
${helpText(`Specifications: ${[...specs.keys()].join(', ')}; for transactions: ${transactionModels.join(', ')}; with an invariant: ${workloadNames.join(', ')}.`, 2)}
Levels:
${levelNames.map((level) => levelHelp(level, describeLevel(level))).join('')}${levelHelp('invariant', aboutInvariant)}
Transaction isolation levels. Add the prefix strong-session- to require session
order, or strong- to require real-time order (as strict-serializable does):
${isolationLevels
  .filter((level) => !level.startsWith('str'))
  .map((level) => levelHelp(level, describeIsolationLevel(level)))
  .join('')}
Examples:
  counterpoint verify history.edn --model cas-register --initial 0
  counterpoint verify logs/*.log --level linearizable
  counterpoint verify queue.jsonl --model queue --level all
  counterpoint verify operations.csv --map start=t0,end=t1
  counterpoint verify client-*.jsonl --merge
  counterpoint verify transactions.edn --level snapshot-isolation
  counterpoint verify bank.edn --model bank --level invariant
  counterpoint verify h.json --model ./my-spec.ts --json | jq .evidence.sentence

Exit status (with several files, the first that applies): 1 violated, 2 bad
usage or input, 3 unknown, 0 holds. Ctrl-C exits immediately with 130: only
finished files are reported, and --out is not written.`

function levelHelp(level: string, about: string): string {
  return helpText(`  ${level.padEnd(20)} ${about}`, 23)
}

function helpText(text: string, indent: number): string {
  return renderLines(wrap([span(text)], { width: 80, indent }), false)
}
