/** The text of `counterpoint --help`, organized by what the user has. It must not load any command. */
import { join } from 'node:path'
import { commands } from './commands.ts'
import { packageFolder } from './package.ts'

/** One recommended path, and its tutorial, for each thing that a user may have. */
interface StartingPoint {
  readonly title: string
  readonly commands?: readonly string[]
  /** A library function, for a path that has no command. */
  readonly call?: readonly [name: string, summary: string]
  readonly tutorial: string
}

const startingPoints: readonly StartingPoint[] = [
  { title: 'A design', commands: ['init', 'check'], tutorial: 'first-model' },
  {
    title: 'Concurrent calls on shared data',
    call: ['checkRaces', 'library call: import it from counterpoint/races in a test'],
    tutorial: 'first-race',
  },
  {
    title: 'Nodes that exchange messages',
    call: ['checkCluster', 'library call: import it from counterpoint/cluster in a test'],
    tutorial: 'first-cluster',
  },
  { title: 'A store, replica set or lock', commands: ['replay'], tutorial: 'first-system' },
  { title: 'A model and its implementation', commands: ['fuzz'], tutorial: 'first-implementation' },
  { title: 'A recorded run or live database', commands: ['verify', 'database'], tutorial: 'first-history' },
]

export function formatOverview(): string {
  const formatRow = (name: string, summary: string): string => `  ${name.padEnd(15)}${summary}`
  const formatCommand = (name: string): string => formatRow(name, commands.find((one) => one.name === name)?.summary ?? '')
  const paths = startingPoints.flatMap(({ title, commands: names = [], call, tutorial }) => [
    `${title.padEnd(34)}docs/tutorial/${tutorial}.md`,
    ...(call === undefined ? names.map(formatCommand) : [formatRow(...call)]),
    '',
  ])
  const others = commands.map(({ name }) => name).filter((name) => !startingPoints.some((point) => point.commands?.includes(name)))
  return `Usage: counterpoint [options] [command]
Finds bugs in concurrent and distributed systems. Start from what you have.

Commands:
${[...paths, 'Other commands', ...others.map(formatCommand)].join('\n')}

Options:
  -h, --help     print this help; after a command, its options and examples
  -V, --version  print the version

Examples:
  counterpoint check two-phase-commit
  counterpoint verify history.edn

The manual is in ${join(packageFolder(), 'docs')}
`
}
