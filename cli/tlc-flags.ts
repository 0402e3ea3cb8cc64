/** Translates a command line that was written for TLC. Called only after parsing has failed, so it never changes a valid command. */
import { existsSync } from 'node:fs'
import { dirname, isAbsolute, join, resolve } from 'node:path'
import { Command as Commander, CommanderError } from 'commander'
import { program } from '../checker/index.ts'
import { deadlockProperty, prepareWithinLimits } from '../checker/internal.ts'
import { isUserError } from '../core/errors.ts'
import { launcher } from '../core/launcher.ts'
import { shellQuote } from '../core/text/shell-quote.ts'
import { defineCheck } from './commands/check.ts'
import { foldOptions, type SpecificationFlags } from './commands/configuration.ts'
import { commands } from './commands.ts'
import type { Io } from './io.ts'
import { loadModel } from './loading/load-model.ts'

/** The options of `check` that replace a flag, and a remark about it. */
interface FlagTranslation {
  readonly options?: readonly string[]
  readonly note?: string
  /** Set if the command does not do all that the flag asks for. */
  readonly isInexact?: true
}

interface TlcCommand {
  /** The path of the specification, with its extension. */
  readonly module: string
  readonly isSimulation: boolean
  readonly cwd: string
}

interface TlcFlag {
  /** Returns the number of the following arguments that belong to the flag. */
  readonly countValues: (next: string) => number
  readonly translate: (values: readonly string[], command: TlcCommand) => FlagTranslation
}

const notNeeded = (why = ''): FlagTranslation => ({ note: `not needed${why && `; ${why}`}` })
const noEquivalent = (advice = ''): FlagTranslation => ({ note: `no equivalent${advice && `; ${advice}`}`, isInexact: true })

function defineFlag(values: number | TlcFlag['countValues'], translation: FlagTranslation | TlcFlag['translate']): TlcFlag {
  return {
    countValues: typeof values === 'number' ? () => values : values,
    translate: typeof translation === 'function' ? translation : () => translation,
  }
}

const simulateFlag = defineFlag((next) => Number(/^(num|file|stats|sched)=/.test(next)), translateSimulate)
const tuningFlag = defineFlag(1, notNeeded('states are compared exactly, not by fingerprint'))

const tlcFlags: ReadonlyMap<string, TlcFlag> = new Map(
  Object.entries({
    '-aril': defineFlag(1, noEquivalent('--seed alone selects the walks')),
    '-checkpoint': defineFlag(1, ([minutes]) => (minutes === '0' ? notNeeded() : noEquivalent('--disk DIR saves checkpoints'))),
    '-cleanup': defineFlag(0, notNeeded('a check leaves no files behind')),
    '-config': defineFlag(1, ([file = ''], command) => ({ options: ['--config', locateConfiguration(file, command)] })),
    '-continue': defineFlag(0, { options: ['--max-violations', '100'], note: 'stops after 100 counterexamples', isInexact: true }),
    '-coverage': defineFlag(1, { options: ['--verbose'], note: 'statistics are printed at the end, for whole actions' }),
    '-deadlock': defineFlag(0, noEquivalent('add CHECK_DEADLOCK FALSE to the configuration, or deadlock is checked')),
    '-debug': defineFlag(0, noEquivalent()),
    '-debugger': defineFlag(
      (next) => Number(/^(nosuspend|nohalt|port=)/.test(next)),
      noEquivalent(`${launcher()} explore steps through a specification`),
    ),
    '-depth': defineFlag(1, translateForWalks('--max-depth', 1)),
    '-dfid': defineFlag(1, noEquivalent('the default search also finds shortest traces, and --max-depth bounds it')),
    '-difftrace': defineFlag(0, notNeeded('traces show only what changes')),
    '-dump': defineFlag((next) => (/^(dot|json)(,|$)/.test(next) ? 2 : 1), translateDump),
    '-dumpTrace': defineFlag(2, noEquivalent(`save the trace with --out, and convert it with ${launcher()} show TRACE --tlc FILE`)),
    '-fp': tuningFlag,
    '-fpbits': tuningFlag,
    '-fpmem': tuningFlag,
    '-generate': simulateFlag,
    '-generateSpecTE': defineFlag((next) => Number(next === 'nomonolith'), noEquivalent('--out saves the trace')),
    '-gzip': defineFlag(0, notNeeded()),
    '-inv': defineFlag(1, noEquivalent('define the formula, and list it under INVARIANT in the configuration')),
    '-invlevel': defineFlag(1, noEquivalent('define TLCGet("level") < n, and list it under INVARIANT in the configuration')),
    '-lncheck': defineFlag(1, ([when]) =>
      when === 'off'
        ? noEquivalent('select the other properties with --property')
        : notNeeded('liveness checks are scheduled automatically'),
    ),
    '-loadTrace': defineFlag(2, noEquivalent(`${launcher()} replay replays a trace that was saved with --out`)),
    '-maxSetSize': defineFlag(1, noEquivalent()),
    '-messagesAsErrors': defineFlag(1, noEquivalent('--fail-on-warning applies to all warnings')),
    '-metadir': defineFlag(1, notNeeded('states stay in memory, unless --disk DIR is given')),
    '-modelcheck': defineFlag(0, notNeeded()),
    '-noGenerateSpecTE': defineFlag(0, notNeeded()),
    '-noTE': defineFlag(0, notNeeded()),
    '-nowarning': defineFlag(0, noEquivalent()),
    '-postCondition': defineFlag(1, noEquivalent('list the operator under POSTCONDITION in the configuration')),
    '-recover': defineFlag(1, noEquivalent('--resume reads only checkpoints that --disk saved')),
    '-seed': defineFlag(1, translateForWalks('--seed', Number.MIN_SAFE_INTEGER)),
    '-simulate': simulateFlag,
    '-suppressMessages': defineFlag(1, noEquivalent()),
    '-teSpecOutDir': defineFlag(1, notNeeded()),
    '-terse': defineFlag(0, noEquivalent()),
    '-tool': defineFlag(0, noEquivalent('--json prints a machine-readable result')),
    '-userFile': defineFlag(1, noEquivalent('redirect the output in the shell')),
    '-view': defineFlag(0, noEquivalent('an ALIAS adds to what a trace shows')),
    '-workers': defineFlag(1, ([count = '']) =>
      count === 'auto' ? notNeeded('the default uses the available cores') : translateInteger('--workers', count, 1),
    ),
  }),
)

/** Returns the lines of an error message with the matching `check` command, or `null` unless the arguments are meant for TLC. */
export async function explainTlcArguments(argv: readonly string[], io: Io): Promise<readonly string[] | null> {
  const isCheck = argv[0] === 'check'
  if (!isCheck && commands.some(({ name }) => name === argv[0])) return null
  const check = new Commander().exitOverride().configureOutput({ outputError: () => {} })
  defineCheck(check, io, () => {})
  const { flags, ownOptions, others } = splitArguments(argv.slice(Number(isCheck)), check)
  const isModule = (word: string): boolean => /\.tla$/i.test(word) || existsSync(resolve(io.cwd, `${word}.tla`))
  const named = others.find(isModule)
  if (flags.length === 0 && (isCheck || named === undefined)) return null

  const given = named ?? others.findLast((word) => !word.startsWith('-'))
  const module = given === undefined ? 'Spec.tla' : isModule(given) && !/\.tla$/i.test(given) ? `${given}.tla` : given
  const command = { module, isSimulation: flags.some(({ flag }) => flag === simulateFlag), cwd: io.cwd }
  const translations = new Map<string, FlagTranslation>(
    flags.map(({ name, flag, values }) => [name, values === null ? omitted('its value is missing') : flag.translate(values, command)]),
  )
  for (const word of others.toSpliced(others.indexOf(given ?? ''), given === undefined ? 0 : 1))
    translations.set(word, omitted('it is not recognized'))
  const listOptions = (): string[] => [...[...translations.values()].flatMap(({ options = [] }) => options), ...ownOptions]
  const deadlock = translations.has('-deadlock') ? await translateDeadlock(module, listOptions(), check, io.cwd) : null
  if (deadlock !== null) translations.set('-deadlock', deadlock)

  const isExact = [...translations.values()].every(({ isInexact }) => !isInexact)
  const cause = flags.length === 0 ? 'the command is missing' : `${flags[0]?.name} is a flag of TLC`
  return [
    `${cause}; the ${isExact ? 'equivalent' : 'closest'} command is:`,
    `  ${launcher()} ${['check', module, ...listOptions()].map(shellQuote).join(' ')}`,
    ...(given === undefined ? ['Replace Spec.tla with the path of your specification.'] : []),
    ...[...translations].flatMap(([name, { note }]) => (note === undefined ? [] : [`${shellQuote(name)}: ${note}`])),
  ]
}

interface SplitArguments {
  /** `values` is `null` if the command line ends too early. */
  readonly flags: { readonly name: string; readonly flag: TlcFlag; readonly values: readonly string[] | null }[]
  /** The options of `check`, with their values. */
  readonly ownOptions: string[]
  readonly others: string[]
}

function splitArguments(args: readonly string[], check: Commander): SplitArguments {
  const split: SplitArguments = { flags: [], ownOptions: [], others: [] }
  const rest = [...args]
  for (let name = rest.shift(); name !== undefined; name = rest.shift()) {
    const flag = tlcFlags.get(name)
    const option = check.options.find(({ long }) => long === name.split('=')[0])
    if (flag !== undefined) {
      const count = flag.countValues(rest[0] ?? '')
      const values = rest.splice(0, count)
      split.flags.push({ name, flag, values: values.length === count ? values : null })
    } else if (option === undefined) split.others.push(name)
    else split.ownOptions.push(name, ...rest.splice(0, Number(option.required && name === option.long)))
  }
  return split
}

function omitted(why: string): FlagTranslation {
  return { note: `omitted, because ${why}`, isInexact: true }
}

function translateInteger(option: string, text: string, min: number): FlagTranslation {
  if (/^-?\d+$/.test(text) && Number.isSafeInteger(Number(text)) && Number(text) >= min) return { options: [option, text] }
  return omitted(`${option} does not accept ${shellQuote(text)}`)
}

function translateForWalks(option: string, min: number): TlcFlag['translate'] {
  return ([text = ''], { isSimulation }) => (isSimulation ? translateInteger(option, text, min) : notNeeded('it applies only to -simulate'))
}

function translateSimulate([parameters = '']: readonly string[]): FlagTranslation {
  const listed = parameters.split(',').filter((parameter) => parameter !== '')
  const count = listed.find((parameter) => parameter.startsWith('num='))
  const { options = [] } = count === undefined ? {} : translateInteger('--walks', count.slice('num='.length), 1)
  const unsupported = listed.filter((parameter) => parameter !== count || options.length === 0)
  const notes = [
    options.length === 0 ? 'the number of walks is finite, and --walks sets it' : '--walks counts the walks of all workers',
    ...unsupported.map((parameter) => `${shellQuote(parameter)} has no equivalent`),
  ]
  return { options: ['--strategy', 'simulate', ...options], note: notes.join('; '), ...(unsupported.length > 0 && { isInexact: true }) }
}

function translateDump(values: readonly string[], { isSimulation }: TlcCommand): FlagTranslation {
  if (isSimulation) return noEquivalent('--graph requires an exhaustive search')
  const [file = '', format = ''] = values.toReversed()
  const extension = format.startsWith('dot') ? '.dot' : '.json'
  const options = ['--graph', file.endsWith(extension) ? file : `${file}${extension}`]
  if (values.length === 1) return { options, note: 'the states are written as JSON, with their edges', isInexact: true }
  const unsupported = format.split(',').filter((part, i) => i > 0 && part !== 'actionlabels')
  return { options, ...(unsupported.length > 0 && { note: `no equivalent of ${shellQuote(unsupported.join(','))}`, isInexact: true }) }
}

/** TLC adds a missing extension, and also looks beside the specification: first, if the path of that is absolute. */
function locateConfiguration(file: string, { module, cwd }: TlcCommand): string {
  const name = /\.(cfg|tla)$/i.test(file) ? file : `${file}.cfg`
  if (isAbsolute(name)) return name
  const beside = join(dirname(module), name)
  return (isAbsolute(module) ? [beside, name] : [name, beside]).find((path) => existsSync(resolve(cwd, path))) ?? name
}

/** The time for which an error message may wait for a specification to compile. */
const compileTimeoutMs = 5000

/**
 * Translates `-deadlock`, which turns the deadlock check off, by selecting all other properties.
 * @returns `null` if the specification or the options are invalid, which the printed command will report
 */
async function translateDeadlock(module: string, options: string[], check: Commander, cwd: string): Promise<FlagTranslation | null> {
  try {
    check.parseOptions(options)
    const flags = check.opts<SpecificationFlags & { readonly property?: readonly string[]; readonly witness?: string }>()
    if (flags.property !== undefined || flags.witness !== undefined) return notNeeded('only the selected properties are checked')
    const { model } = await loadModel(foldOptions(module, flags), cwd)
    const prepared = prepareWithinLimits(model, { timeMs: compileTimeoutMs }, () => program(model))
    if ('result' in prepared) return null
    const { properties, done } = prepared.value
    if (done === null) return notNeeded('the configuration already turns the deadlock check off')
    const names = new Set([...properties].map(([name, { partOf = name }]) => partOf))
    return {
      options: [...names].flatMap((name) => ['--property', name]),
      note: `--property selects all but ${deadlockProperty}. In a script, prefer CHECK_DEADLOCK FALSE in the configuration, so that properties added later are checked`,
    }
  } catch (error) {
    if (isUserError(error) || error instanceof CommanderError) return null
    throw error
  }
}
