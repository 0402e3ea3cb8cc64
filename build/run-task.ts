/**
 * Runs one of the tasks in tasks.ts, and exits with its status.
 *
 * Usage: npm run GROUP -- [NAME] [ARGUMENT...]
 */
import { spawnSync } from 'node:child_process'
import { taskGroups } from './tasks.ts'

const [groupName = '', ...args] = process.argv.slice(2)
const group = taskGroups[groupName]
if (group === undefined) throw new Error(`unknown group of tasks "${groupName}"`)

const names = Object.keys(group.tasks)
const usage = `usage: npm run ${groupName} -- NAME [ARGUMENT...]\nnames: ${names.join(', ')}`
if (args[0] === '--help') {
  console.log(usage)
  process.exit(0)
}

const isNamed = args[0] !== undefined && !args[0].startsWith('-')
const name = isNamed ? args.shift() : group.defaultTask
if (name === undefined || !names.includes(name)) {
  console.error(`error: ${name === undefined ? 'no task is named' : `unknown task "${name}"`}\n${usage}`)
  process.exit(2)
}

const { status, error } = spawnSync('sh', ['-c', `${group.tasks[name]} "$@"`, 'sh', ...args], { stdio: 'inherit' })
if (error !== undefined) throw error
process.exitCode = status ?? 1
