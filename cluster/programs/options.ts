/** The option `programs` of `checkCluster`. */

import { badOption } from '../../core/errors.ts'
import { suggest } from '../../core/names.ts'
import { countRule, functionRule, type OptionRule, type OptionRules, stringRule, validateOptions } from '../../core/options.ts'
import { redactUrl } from '../../core/redact.ts'
import type { Untyped } from '../disk.ts'
import { type ClusterFaultKind, faultKinds } from '../engine/plan.ts'
import type { NodeRole } from '../engine/simulator.ts'

/** Environment variables. `undefined` removes an inherited one. */
export type ProgramEnvironment = Readonly<Record<string, string | number | boolean | undefined>>

/** A Node.js program, which runs on one or more nodes, or a real database. */
export interface ClusterProgram {
  /** The main file, relative to the test file or else to the working directory. A program without one that is no database only makes calls. */
  readonly entry?: string | URL
  /** The number of nodes; 1 by default. Several nodes of `orders` are named `orders-0`, `orders-1` and so on. */
  readonly count?: number
  /** Variables to add to `process.env`, or a function of the node's index in the program that returns them. */
  readonly env?: ProgramEnvironment | ((index: number) => ProgramEnvironment)
  /** The command-line arguments. */
  readonly args?: readonly string[]
  /**
   * The faults that never affect the program's nodes or their connections, such as `['crash']` for an in-memory broker. Sparing `crash`
   * spares `stop` too, unless the option `faults` lists `stop`.
   */
  readonly spare?: readonly ClusterFaultKind[]
  /** The time that the program has to exit after SIGTERM, before it is killed; 30,000 ms by default. */
  readonly graceMs?: number
  /** The packages that each start evaluates afresh, because their variables hold state. */
  readonly isolate?: readonly string[]
  /** A real database in place of `entry`: `'postgres'` or `'redis'` for a private server, or the URL of a running one. */
  readonly server?: string
  /** The name of a program with `server`, of which this one is a read-only replica. It applies that database's commits, and can lag. */
  readonly replicaOf?: string
  /** Creates the data with which every run begins, once. It is SQL, or a function that gets the URL of the scratch database. */
  readonly prepare?: string | ((url: string) => unknown)
  /** Reads the `state` that properties see of a database: a query on PostgreSQL, or a function that gets an ioredis client on Redis. */
  readonly observe?: string | ((redis: Untyped) => unknown)
}

export type ClusterPrograms = Readonly<Record<string, ClusterProgram>>

export const entryRule: OptionRule = {
  expected: 'a path or a file URL',
  fits: (value) => typeof value === 'string' || Object(value).protocol === 'file:',
}
const codeRule: OptionRule = { expected: 'SQL or a function', fits: (value) => stringRule.fits(value) || functionRule.fits(value) }
const serverMembers: readonly string[] = ['server', 'prepare', 'observe', 'spare']
const replicaMembers: readonly string[] = ['replicaOf', 'count', 'observe', 'spare']

const rules: OptionRules<ClusterProgram> = {
  entry: entryRule,
  count: countRule,
  graceMs: countRule,
  env: { expected: 'an object of strings, or a function that returns one', fits: (env) => typeof env === 'function' || isEnvironment(env) },
  args: { expected: 'a list of strings', fits: isStringList },
  spare: {
    expected: `a list of faults (${faultKinds.join(', ')})`,
    fits: (value) => isStringList(value) && value.every((kind) => faultKinds.includes(kind as ClusterFaultKind)),
  },
  isolate: { expected: 'a list of package names', fits: isStringList },
  server: stringRule,
  replicaOf: stringRule,
  prepare: codeRule,
  observe: codeRule,
}

function isStringList(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((element) => typeof element === 'string')
}

export function isEnvironment(value: unknown): value is ProgramEnvironment {
  const isRecord = Object.prototype.toString.call(value) === '[object Object]'
  return isRecord && Object.values(value as object).every((member) => Object(member) !== member)
}

/** @throws UserError `bad-option` */
export function validatePrograms(programs: ClusterPrograms, maxNodes: number): void {
  const fail = (problem: string): never => {
    throw badOption(`checkCluster: ${problem}`)
  }
  for (const [name, program] of Object.entries(programs)) {
    if (!/^[a-z][\w.-]*$/i.test(name) || name === 'localhost')
      fail(`the program name ${JSON.stringify(name)} cannot be its host name; use letters, digits, dots and hyphens, as in "orders"`)
    if (name in []) fail(`a program cannot be named ${name}, because nodes.${name} is a member of every array; rename it`)
    if (typeof program === 'string') fail(`programs.${name} must be an object; write { entry: ${JSON.stringify(program)} }`)
    validateOptions('checkCluster', program, rules, badOption, `programs.${name}`)
    const problem = program.replicaOf === undefined ? findServerProblem(program) : findReplicaProblem(program, programs)
    if (problem !== undefined) fail(`programs.${name}${problem}`)
    if (program.entry === undefined && (program.env ?? program.args ?? program.isolate ?? program.graceMs) !== undefined)
      fail(`programs.${name} has no entry; give the path of its main file`)
  }
  if (Object.values(programs).every(({ entry }) => entry === undefined)) fail('no program has an entry; give the path of a main file')
  const nodes = Object.values(programs).reduce((sum, { count = 1 }) => sum + count, 0)
  if (nodes > maxNodes) fail(`the programs have ${nodes} nodes; lower their counts to at most ${maxNodes} in all`)
  const numbered = listRoles(programs).flatMap(({ program, host }) => (host === program ? [] : [host]))
  const hosts = [...Object.keys(programs), ...numbered].map((host) => host.toLowerCase())
  const repeated = hosts.find((host, index) => hosts.indexOf(host) !== index)
  if (repeated !== undefined) fail(`two programs have the host name ${repeated}; rename one`)
}

/** Returns the product that the option `server` names, if it is supported. */
export function findServerKind(server: string): 'postgres' | 'redis' | undefined {
  if (/^postgres(ql)?:\/\/|^postgres$/.test(server)) return 'postgres'
  return /^(redis|valkey)s?:\/\/|^redis$/.test(server) ? 'redis' : undefined
}

/** Returns the end of a message that begins with the program's name. */
function findServerProblem(program: ClusterProgram): string | undefined {
  const { server, prepare, observe } = program
  const expected = "give 'postgres' or 'redis' for a private server, or a postgres:// or redis:// URL"
  if (server === undefined) return 'server' in program || (prepare ?? observe) !== undefined ? `.server is not set; ${expected}` : undefined
  const kind = findServerKind(server)
  if (kind === undefined)
    return `.server: ${/^[a-z+]+(?=:\/\/|$)/i.exec(server)?.[0] ?? JSON.stringify(redactUrl(server))} is not supported; ${expected}`
  const [other] = Object.entries(program).find(([member, value]) => !serverMembers.includes(member) && value !== undefined) ?? []
  if (other !== undefined) return ` is a server, which takes no ${other}; remove it`
  if (kind === 'postgres') return typeof observe === 'function' ? ".observe must be a query, as in 'select state from job'" : undefined
  if (typeof prepare === 'string') return '.prepare must be a function, which gets the URL of the Redis database'
  return typeof observe === 'string' ? ".observe must be a function, as in (redis) => redis.llen('jobs')" : undefined
}

/** Returns the end of a message that begins with the replica's name. */
function findReplicaProblem(program: ClusterProgram, programs: ClusterPrograms): string | undefined {
  const { replicaOf = '', observe } = program
  const servers = Object.keys(programs).filter((name) => programs[name]?.server !== undefined && programs[name].replicaOf === undefined)
  const [other] = Object.entries(program).find(([member, value]) => !replicaMembers.includes(member) && value !== undefined) ?? []
  if (other !== undefined) return ` is a replica, which takes no ${other}; remove it`
  if (!servers.includes(replicaOf))
    return `.replicaOf must name a program with the option server, not ${JSON.stringify(redactUrl(replicaOf))}${suggest(replicaOf, servers)}`
  const { server = '' } = programs[replicaOf] ?? {}
  return findServerKind(server) && findServerProblem({ server, ...(observe !== undefined && { observe }) })
}

/**
 * Returns the role of each node, indexed by its ID.
 * @param listedFaults the option `faults`
 */
export function listRoles(programs: ClusterPrograms, listedFaults: readonly ClusterFaultKind[] = []): NodeRole[] {
  const owners = Object.entries(programs).flatMap(([program, { count = 1 }]) => new Array<string>(count).fill(program))
  return Object.entries(programs).flatMap(([program, { entry, replicaOf, server = replicaOf, count = 1, spare = [], graceMs }]) => {
    const spared = [...spare]
    // Few clients of a database enable keep-alive probes, and the hang that follows would hide every other bug.
    if (server !== undefined) spared.push('stop', ...(listedFaults.includes('halfOpen') ? [] : (['halfOpen'] as const)))
    // A node without code has no state to lose, and a program that cannot survive a crash rarely survives any other restart.
    else if (entry === undefined) spared.push('crash', 'stop')
    else if (spare.includes('crash') && !listedFaults.includes('stop')) spared.push('stop')
    const role = {
      program,
      isClient: (entry ?? server) === undefined,
      isServer: server !== undefined,
      spared,
      graceMs,
      ...(replicaOf !== undefined && { primary: owners.indexOf(replicaOf) }),
    }
    return Array.from({ length: count }, (_, index) => ({ ...role, host: count === 1 ? program : `${program}-${index}` }))
  })
}
