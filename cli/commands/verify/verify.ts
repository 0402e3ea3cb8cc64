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
import { defaultTimeMs, parseFailReading, parseGraphPath, parseJsonValue, parseLevel, parseMap, type VerifyFlags } from './options.ts'
import { runVerify } from './run.ts'

export const defineVerify: Command = (command, io, end) => {
  command
    .optionsGroup('What to check:')
    .option('--model <name>', 'specification name (see below) or file (default: detected from the history)')
    .option('--level <name>', 'level (see below) or `all` (default: linearizable; serializable for transactions)', parseLevel)
    .option('--k <n>', 'a read may return any of the n most recent writes (k-atomic, bounded-staleness)', integerAtLeast(1))
    .option('--delta <duration>', 'maximum staleness of a read, such as 20ms (bounded-staleness)', parseDuration)
    .option('--quiet <duration>', 'time after the last write by which reads must converge (eventual)', parseDuration)
    .optionsGroup('Interpreting histories (defaults depend on the format):')
    .addOption(new Option('--format <name>', 'history format (default: detected from the content)').choices(Object.keys(formats)))
    .option('--map <entries>', 'CSV and JSON: map fields to columns and codes to names, as in start=t0,f=req.op,f.0=read', parseMap)
    .option('--initial <json>', 'initial state', parseJsonValue)
    .option(
      '--fail <meaning>',
      'meaning of a failed operation: did-not-happen or observed; set it per operation as in cas=observed (repeatable)',
      parseFailReading,
    )
    .addOption(
      new Option('--nil <meaning>', 'whether nil from a completed read is a real value or an unknown result').choices(['value', 'unknown']),
    )
    .addOption(
      new Option('--never-written <meaning>', 'how to treat reads of values that were never written').choices(['violation', 'ignored']),
    )
    .addOption(
      new Option('--deleted <meaning>', 'whether a deleted key reads as null or as the --initial value').choices(['null', 'initial']),
    )
    .addOption(
      new Option('--ties <meaning>', 'how to order two operations if one ends exactly when the other starts').choices([
        'concurrent',
        'sequential',
      ]),
    )
    .addOption(
      new Option('--versions <assumption>', 'rw-register: infer version order by assuming this consistency level for each key').choices([
        'sequential',
        'linearizable',
      ]),
    )
    .option('--negative-balances', 'bank invariant: allow negative balances')
    .option('--merge', 'merge the files into one history, ordered by time; for example, one file per client')
    .addOption(new Option('--time-unit <unit>', 'unit of the timestamps in the history (default: ns)').choices(Object.keys(nanosecondsIn)))
    .option('--independent', 'treat values as [key value] tuples, and each key as an independent object')
    .option('--no-independent', 'do not treat values as [key value] tuples')
    .option('--renumber', 'treat a process that continues after an indeterminate (info) operation as a new process')
    .optionsGroup('Limits (reaching one makes the verdict unknown):')
    .addOption(
      new Option('--time <duration>', 'maximum time per file and level, such as 30s or 5m')
        .argParser(parseDuration)
        .default(defaultTimeMs, '1m'),
    )
    .option('--memory <size>', 'maximum memory for the search and for reading one value, such as 500m or 4g', parseBytes)
    .addOption(
      new Option('--algorithm <name>', 'general always uses search; auto uses a polynomial-time algorithm if one applies')
        .choices(['auto', 'general'])
        .default('auto'),
    )
    .option('--stream', 'check while reading, without storing the history (default for files of 64 MiB or more)')
    .option('--no-stream', 'load the whole history into memory')
    .option('--queue <url>', 'submit the histories to a Redis or Valkey queue, for `counterpoint worker --histories` to check')
    .optionsGroup('Output:')
    .option('--anomalies', 'transactions: list every anomaly, not only those that violate the level')
    .option('--json', 'print the result as a single JSON document')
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
