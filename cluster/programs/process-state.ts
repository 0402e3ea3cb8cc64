/** Gives each start of a program its own environment, arguments, process ID and global variables. */
import fs from 'node:fs'
import os from 'node:os'
import { resolve } from 'node:path'
import { parseEnv } from 'node:util'
import { UserError } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { RandomStream } from '../../core/random-stream.ts'
import { registerVariable } from '../../core/redact.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { addressOf } from '../sandbox/addresses.ts'
import { currentNode, simulateMethods } from '../sandbox/context.ts'
import type { ProgramEnvironment } from './options.ts'

/** The members of `process` that differ between programs. */
type ProcessFields = Pick<NodeJS.Process, 'env' | 'argv' | 'pid'> & Record<'send' | '__signal_exit_emitter__', undefined>

interface ProcessState {
  readonly fields: ProcessFields
  /** The properties of `globalThis` that the node's modules have assigned. */
  readonly globals: Record<PropertyKey, unknown>
}

/** These variables would tell a program that it is a test, or lead it to a host outside the cluster. */
const uninheritedPattern = /^(VITEST(_.*)?|JEST_WORKER_ID|NODE_TEST_.*|(npm_config_)?((https?|all)_)?proxy|NODE_USE_ENV_PROXY)$/i
/** The members of `process` that each start has to itself. The last three are those that the package signal-exit assigns. */
const dividedMembers = ['env', 'argv', 'pid', 'send', 'emit', 'reallyExit', '__signal_exit_emitter__'] as const
/** The members of `process` that packages such as graceful-fs wrap whenever they are evaluated. */
const wrappedMembers = ['cwd', 'chdir'] as const
/** The key of the random stream that decides whether a restart reuses the process ID. */
const processIdStream = -8

const environmentsByView = new WeakMap<object, NodeEnvironment>()

/** Returns text that is equal for equal contents of `process.env`. */
export function describeEnvironment(): string {
  const environment = environmentsByView.get(process.env)
  if (environment === undefined) return JSON.stringify(process.env)
  environment.text ??= JSON.stringify(process.env)
  return environment.text
}

/** The `process.env` of a node. The object outlives a restart, because a package may have saved it. */
class NodeEnvironment {
  readonly #variables: NodeJS.ProcessEnv = {}
  /** The variables that `reset` has last been given, unless the node has changed any since. */
  #intact: NodeJS.ProcessEnv | undefined
  /** The cached result of `describeEnvironment`. */
  text: string | undefined
  /** It converts assigned values, as the real object does. */
  readonly #view: NodeJS.ProcessEnv = new Proxy(this.#variables, {
    set: (target, name, value) => {
      registerVariable(String(name), String(value))
      return this.#change(() => Reflect.set(target, name, String(value)))
    },
    defineProperty: (target, name, descriptor) => this.#change(() => Reflect.defineProperty(target, name, descriptor)),
    deleteProperty: (target, name) => this.#change(() => Reflect.deleteProperty(target, name)),
  })

  constructor() {
    environmentsByView.set(this.#view, this)
  }

  /** Returns the object, with exactly the given variables. */
  reset(variables: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
    if (this.#intact === variables) return this.#view
    for (const name in this.#variables) delete this.#variables[name]
    Object.assign(this.#variables, variables)
    this.#intact = variables
    this.text = undefined
    return this.#view
  }

  #change(apply: () => boolean): boolean {
    this.#intact = this.text = undefined
    return apply()
  }
}

/** Returns the environment of a node: that of the test, with the node's host name and the program's variables. */
export function createEnvironment(host: string, variables: ProgramEnvironment): NodeJS.ProcessEnv {
  const inherited = Object.entries(process.env).filter(([name, value]) => !uninheritedPattern.test(name) && !isSetByRunner(name, value))
  const merged = Object.entries({ ...Object.fromEntries(inherited), HOSTNAME: host, ...variables })
  const entries = merged.flatMap(([name, value]) => (value === undefined || value === null ? [] : [[name, String(value)] as const]))
  for (const [name, value] of entries) registerVariable(name, value)
  return Object.fromEntries(entries)
}

function isSetByRunner(name: string, value: string | undefined): boolean {
  if (name === 'NODE_ENV') return value === 'test'
  return process.env['VITEST'] !== undefined && ['TEST', 'MODE', 'BASE_URL', 'DEV', 'PROD', 'SSR'].includes(name)
}

/** Returns whether all lives of a node have the same process ID, as in a container. That is so in half of the runs. */
function keepsProcessId({ simulator, id }: Incarnation): boolean {
  return new RandomStream(simulator.plan.seed, processIdStream, id).chance(0.5)
}

/** Returns the loopback interface, and one with the address at which other nodes reach this one. */
function listInterfaces({ id }: Incarnation): Record<string, os.NetworkInterfaceInfo[]> {
  const describe = (address: string, internal: boolean, mac: string): os.NetworkInterfaceInfo[] => [
    { address, netmask: '255.255.255.0', family: 'IPv4', mac, internal, cidr: `${address}/24` },
  ]
  const mac = `02:00:0a:00:00:${(id + 1).toString(16).padStart(2, '0')}`
  return { lo: describe('127.0.0.1', true, '00:00:00:00:00:00'), eth0: describe(addressOf(id), false, mac) }
}

/** Replaces the methods that would act on the real process. */
function simulateProcessMethods(patches: Patches): void {
  simulateMethods(patches, os, {
    hostname: ({ simulator, id }) => simulator.roles?.[id]?.host ?? 'localhost',
    networkInterfaces: listInterfaces,
  })
  simulateMethods(patches, process, {
    chdir: ({ simulator, id }, folder: string) => {
      if (resolve(folder) === process.cwd()) return
      const problem = `${simulator.nameOf(id)} calls process.chdir, but all nodes share the working directory`
      throw new UserError('impure', `checkCluster: ${problem}; run the test in ${resolve(folder)}`)
    },
    loadEnvFile: (_, path: string | URL = '.env') => {
      Object.assign(process.env, { ...parseEnv(fs.readFileSync(path, 'utf8')), ...process.env })
    },
  })
}

export class ProcessStates {
  readonly #patches: Patches
  readonly #states: WeakMap<Incarnation, ProcessState> = new WeakMap()
  /** The environment of each node, keyed by its ID. */
  readonly #environments: Map<number, NodeEnvironment> = new Map()
  readonly #dividedGlobals: Set<PropertyKey> = new Set()
  readonly #unwrapped: Record<string, unknown>

  constructor(patches: Patches) {
    this.#patches = patches
    for (const name of dividedMembers) this.#divide(process, name, ({ fields }) => fields)
    simulateProcessMethods(patches)
    this.#unwrapped = Object.fromEntries(wrappedMembers.map((name) => [name, Reflect.get(process, name)]))
  }

  /** Makes the assignments to a global variable visible, also by its bare name, only to the node that makes them. */
  divideGlobal(name: PropertyKey): void {
    if (this.#dividedGlobals.has(name) || Object.getOwnPropertyDescriptor(globalThis, name)?.configurable === false) return
    this.#dividedGlobals.add(name)
    this.#divide(globalThis, name, ({ globals }) => globals)
  }

  start(node: Incarnation, environment: NodeJS.ProcessEnv, args: readonly string[], globals: ProcessState['globals'] = {}): void {
    const env = getOrMake(this.#environments, node.id, () => new NodeEnvironment()).reset(environment)
    const idOffset = keepsProcessId(node) ? 0 : node.restarts
    let isReuseUnreported = idOffset < node.restarts
    const fields = {
      env,
      argv: [process.execPath, ...args],
      get pid(): number {
        if (isReuseUnreported) node.simulator.log?.addOutput('console', '(process.pid is the same as before the restart)')
        isReuseUnreported = false
        return 1000 * (node.id + 1) + idOffset
      },
      // The real function would reach the test runner's parent process.
      send: undefined,
      __signal_exit_emitter__: undefined,
    }
    this.#states.set(node, { fields, globals })
  }

  /** Removes the wrappers of a run's packages, which would otherwise pile up. */
  endRun(): void {
    Object.assign(process, this.#unwrapped)
  }

  /** Gives a property a separate value for each node, in the object that `select` returns. Other code keeps the present value. */
  #divide(target: object, name: PropertyKey, select: (state: ProcessState) => object): void {
    const outside = { [name]: Reflect.get(target, name) }
    const findHolder = (): object => {
      const state = this.#states.get(currentNode() as Incarnation)
      return state === undefined ? outside : select(state)
    }
    this.#patches.define(target, name, {
      get: () => {
        const holder = findHolder()
        return Reflect.get(Object.hasOwn(holder, name) ? holder : outside, name)
      },
      set: (value) => Reflect.set(findHolder(), name, value),
    })
  }
}
