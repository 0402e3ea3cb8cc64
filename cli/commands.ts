/** The subcommands, in the order of the help. A command's options and implementation are loaded only if the command line names it. */
import type { Command } from './commands/command.ts'

interface CommandEntry {
  readonly name: string
  readonly about: string
  readonly argument: readonly [name: string, about: string]
  readonly load: () => Promise<Command>
}

const modelArgument = 'model name (see `counterpoint list`), file with a model as its default export, or TLA+ specification (.tla)'

export const commands: readonly CommandEntry[] = [
  {
    name: 'check',
    about: 'Explore every state of a model, or many random paths, and report which properties hold.',
    argument: ['<model>', modelArgument],
    load: async () => (await import('./commands/check.ts')).defineCheck,
  },
  {
    name: 'compare',
    about: 'Show what data stores promise, side by side, with the commands that show why not.',
    argument: [
      '[system...]',
      'rows of the tables of the model stores, such as redis, cassandra and postgresql (default: its table systems)',
    ],
    load: async () => (await import('./commands/compare.ts')).defineCompare,
  },
  {
    name: 'explore',
    about: 'Step through a model in a browser: choose each step, and see which actions are disabled and why.',
    argument: ['<model>', modelArgument],
    load: async () => (await import('./commands/explore.ts')).defineExplore,
  },
  {
    name: 'fuzz',
    about: 'Run random walks of a model on an implementation, and compare the outcome of every step with the model.',
    argument: ['<model>', modelArgument],
    load: async () => (await import('./commands/fuzz.ts')).defineFuzz,
  },
  {
    name: 'list',
    about: 'List the models by theme, or show the constants, known bugs, properties and tables of one.',
    argument: ['[model]', 'name or file of a model, or what it is about, such as "split brain"'],
    load: async () => (await import('./commands/list.ts')).defineList,
  },
  {
    name: 'maelstrom',
    about: 'Run Maelstrom nodes on a simulated network, and check what their clients saw.',
    argument: ['[argument...]', 'arguments for the program, after --'],
    load: async () => (await import('./commands/maelstrom.ts')).defineMaelstrom,
  },
  {
    name: 'replay',
    about: 'Replay a trace in its model or on a real system, and report whether the violation occurs.',
    argument: ['<trace>', 'trace file, saved with --out'],
    load: async () => (await import('./commands/replay.ts')).defineReplay,
  },
  {
    name: 'show',
    about: 'Draw a trace: one lane per node, the messages between them, and the changes of each step.',
    argument: ['<trace>', 'trace file, saved with --out'],
    load: async () => (await import('./commands/show.ts')).defineShow,
  },
  {
    name: 'validate',
    about: 'Check whether a model allows the run that a log records, and if not, report the first impossible event.',
    argument: ['<log>', 'log file: one JSON event per line, optionally after a header'],
    load: async () => (await import('./commands/validate.ts')).defineValidate,
  },
  {
    name: 'verify',
    about: 'Check whether recorded histories are consistent, and explain every violation.',
    argument: [
      '<file...>',
      'histories: Jepsen EDN, JSON, JSONL and logs, Porcupine, LiMo, PolyLin, Plume, AWDIT or Counterpoint JSON, optionally gzipped',
    ],
    load: async () => (await import('./commands/verify/verify.ts')).defineVerify,
  },
  {
    name: 'worker',
    about: 'Take work from a queue that `check --queue` and `verify --queue` fill, on as many machines as you like.',
    argument: ['[model...]', 'names or files of the models to check, and files of your specifications; no others are used'],
    load: async () => (await import('./commands/worker.ts')).defineWorker,
  },
]
