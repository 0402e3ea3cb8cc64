/** `counterpoint verify`: checks recorded histories. */
import { Option } from 'commander'
import { renderLines, span, wrap } from '../../../core/text/text.ts'
import { formats } from '../../../histories/formats/formats.ts'
import { nanosecondsIn } from '../../../histories/formats/time-unit.ts'
import { describeIsolationLevel, isolationLevels } from '../../../properties/isolation/lattice.ts'
import { levelNames } from '../../../properties/levels/names.ts'
import { specs } from '../../../properties/specs/index.ts'
import { describeLevel } from '../../../properties/verify.ts'
import { integerAtLeast, parseBytes, parseDuration } from '../../quantities.ts'
import type { Command } from '../command.ts'
import { transactionModels, workloadNames } from './check-history.ts'
import { defaultTimeMs, parseFailReading, parseGraphPath, parseJsonValue, parseLevel, type VerifyFlags } from './options.ts'
import { runVerify } from './run.ts'

export const defineVerify: Command = (command, io, end) => {
  command
    .optionsGroup('What to check:')
    .option('--model <name>', 'specification name (see below) or file (default: detected from the history)')
    .option('--level <name>', 'level (see below) or `all` (default: linearizable, for transactions serializable)', parseLevel)
    .option('--k <n>', 'number of latest writes that a read may return (k-atomic, bounded-staleness)', integerAtLeast(1))
    .option('--delta <duration>', 'maximum staleness of a read, such as 20ms (bounded-staleness)', parseDuration)
    .option('--quiet <duration>', 'time after the last write from which reads must agree (eventual)', parseDuration)
    .optionsGroup('How to interpret ambiguous histories (defaults depend on the format):')
    .addOption(new Option('--format <name>', 'history format (default: detected from the content)').choices(Object.keys(formats)))
    .option('--initial <json>', 'initial state', parseJsonValue)
    .option(
      '--fail <meaning>',
      'meaning of fail: did-not-happen or observed, or for one operation cas=observed (repeatable)',
      parseFailReading,
    )
    .addOption(
      new Option('--nil <meaning>', 'a completed read of nil returned nil (value), or its result is unknown').choices(['value', 'unknown']),
    )
    .addOption(
      new Option('--never-written <meaning>', 'how to treat reads of values that were never written').choices(['violation', 'ignored']),
    )
    .addOption(
      new Option('--ties <meaning>', 'order of two operations where one ends exactly when the other starts').choices([
        'concurrent',
        'sequential',
      ]),
    )
    .addOption(
      new Option('--versions <assumption>', 'rw-register: assume that each key alone is sequential or linearizable').choices([
        'sequential',
        'linearizable',
      ]),
    )
    .option('--negative-balances', 'bank invariant: accounts may be overdrawn')
    .option('--merge', 'merge the files into one history, ordered by time (such as one file per client)')
    .addOption(new Option('--time-unit <unit>', 'unit of the times in the history (default: ns)').choices(Object.keys(nanosecondsIn)))
    .option('--independent', 'values are [key value] tuples of several independent objects')
    .option('--no-independent', 'values are not [key value] tuples')
    .option('--renumber', 'a process that goes on after an info is another one from there on')
    .optionsGroup('Limits (reaching one makes the verdict unknown):')
    .addOption(
      new Option('--time <duration>', 'maximum time per file and level, such as 30s or 5m')
        .argParser(parseDuration)
        .default(defaultTimeMs, '1m'),
    )
    .option('--memory <size>', 'maximum memory for the configurations of a search, such as 500m or 4g', parseBytes)
    .addOption(
      new Option('--algorithm <name>', 'general: search only, without the polynomial-time algorithms for some types')
        .choices(['auto', 'general'])
        .default('auto'),
    )
    .option('--stream', 'check while reading, without storing the history (default for large files)')
    .option('--no-stream', 'store the whole history')
    .option('--queue <url>', 'leave the histories to `counterpoint worker --histories` on machines that use this Redis or Valkey')
    .optionsGroup('Output:')
    .option('--anomalies', 'transactions: list every anomaly, not only those that violate the level')
    .option('--json', 'print the result as a single JSON document')
    .option('--out <file>', 'save the evidence, as the JSON document that --json prints')
    .option('--graph <file>', 'transactions: write the violating cycle as .dot (Graphviz) or .mmd (Mermaid)', parseGraphPath)
    .option('--html <file>', 'write a self-contained HTML report of the history and the result')
    .addHelpText('after', details)
    .action(async (files: readonly string[], flags: VerifyFlags) => end(await runVerify(files, flags, io)))
}

const aboutInvariant =
  'bank: every read has the same total; counter: reads are within its bounds; set: no acknowledged element is lost; long-fork: no two reads see two writes in opposite orders; kafka: no message is lost, moved, skipped or out of order (Jepsen)'

const details = `
${helpText(`Specifications: ${[...specs.keys()].join(', ')}; for transactions: ${transactionModels.join(', ')}; with an invariant: ${workloadNames.join(', ')}.`, 2)}
Levels:
${levelNames.map((level) => levelHelp(level, describeLevel(level))).join('')}${levelHelp('invariant', aboutInvariant)}
Isolation levels of transactions; each also as strong-session-... (respects the
order of sessions) and strong-... (respects real time; strict-serializable):
${isolationLevels
  .filter((level) => !level.startsWith('str'))
  .map((level) => levelHelp(level, describeIsolationLevel(level)))
  .join('')}
Examples:
  counterpoint verify history.edn --model cas-register --initial 0
  counterpoint verify logs/*.log --level linearizable
  counterpoint verify queue.jsonl --model queue --level all
  counterpoint verify client-*.jsonl --merge
  counterpoint verify transactions.edn --level snapshot-isolation
  counterpoint verify bank.edn --model bank --level invariant
  counterpoint verify h.json --model ./my-spec.ts --json | jq .evidence.sentence

Exit status, for several files the first that applies: 1 violated, 2 bad usage
or input, 3 unknown, 0 holds. Ctrl-C stops at once (130), after the lines of the
checked files; --out is then not written.`

function levelHelp(level: string, about: string): string {
  return helpText(`  ${level.padEnd(20)} ${about}`, 23)
}

function helpText(text: string, indent: number): string {
  return renderLines(wrap([span(text)], { width: 80, indent }), false)
}
