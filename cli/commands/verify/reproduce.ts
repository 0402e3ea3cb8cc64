/** Builds the command that repeats a `verify` run. */
import { formatFieldMap } from '../../../histories/formats/field-map.ts'
import { commandText } from '../../output/reproduce.ts'
import { defaultTimeMs, flagOf, type VerifyFlags } from './options.ts'

/** @param files one file, or the parts of a merged history */
export function verifyCommand(files: readonly string[], flags: VerifyFlags): string {
  const { initial, fail, delta, quiet, algorithm, time, memory, independent, stream } = flags
  const fails = typeof fail === 'object' ? Object.entries(fail).map(([f, meaning]) => `${f}=${meaning}`) : [fail]
  const plain = ['model', 'level', 'format', 'nil', 'neverWritten', 'deleted', 'ties', 'timeUnit', 'versions', 'k'] as const
  return commandText('verify', files, [
    ...plain.map((name) => [flagOf(name), flags[name]] as const),
    ['--map', flags.map && formatFieldMap(flags.map)],
    ['--initial', initial !== undefined && JSON.stringify(initial)],
    ...fails.map((one) => ['--fail', one] as const),
    ['--delta', delta && `${delta}ms`],
    ['--quiet', quiet && `${quiet}ms`],
    ['--algorithm', algorithm !== 'auto' && algorithm],
    ['--time', time !== defaultTimeMs && `${time}ms`],
    ['--memory', memory && `${memory / 2 ** 10}k`],
    ['--merge', flags.merge],
    ['--negative-balances', flags.negativeBalances],
    ['--renumber', flags.renumber],
    ['--independent', independent],
    ['--no-independent', independent === false],
    ['--stream', stream],
    ['--no-stream', stream === false],
  ])
}
