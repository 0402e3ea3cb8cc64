import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { instance } from '@viz-js/viz'
import { afterAll, describe, expect, it } from 'vitest'
import { type Model, type ProgramOptions, program, type State, simulation } from '../../checker/index.ts'
import { canonicalKey, type Json } from '../../core/json.ts'
import { encodeArguments, encodeVariables, readVariables } from '../../traces/drivers/implementation/model-view.ts'
import { loadModel } from '../loading/load-model.ts'
import { type CliResult, runCli } from '../testing/io.ts'
import { lockModel } from '../testing/user-model.ts'

const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-graph-'))
afterAll(() => rmSync(cwd, { recursive: true }))

const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text)
const read = (name: string): string => readFileSync(join(cwd, name), 'utf8')

write('lock.ts', lockModel)
write(
  'Count.tla',
  `---- MODULE Count ----
EXTENDS Naturals, TLC
CONSTANT P
VARIABLES c, parity, sent
Init == c \\in [P -> {0, 1}] /\\ parity = 0 /\\ sent = {}
Add(p) == \\E k \\in 0..1 : c[p] + k <= 2 /\\ c' = [c EXCEPT ![p] = @ + k] /\\ parity' = 1 - parity /\\ UNCHANGED sent
Send(p, q) == p # q /\\ c[p] = 2 /\\ sent' = sent \\cup {[from |-> p]} /\\ UNCHANGED <<c, parity>>
Next == \\E p \\in P : Add(p) \\/ \\E q \\in P : Send(p, q)
Swaps == Permutations(P)
NoParity == <<c, sent>>
Low == \\A p \\in P : c[p] < 2
Exit == sent # {} => TLCSet("exit", TRUE)
Anything == TLCGet("stats").distinct > 0
NeverSends == [][sent' = sent]_sent
Fails == <<1>>[parity + 1] = 1
====`,
)

/** Writes a configuration of Count.tla, and returns the name of the model. */
function configure(more = ''): string {
  const file = `${more.replaceAll(' ', '-')}Count.cfg`
  write(file, `INIT Init NEXT Next CONSTANT P = {a, b} ${more}`)
  return `Count.tla#${file}`
}

interface ExportedState {
  readonly id: number
  readonly isInitial: boolean
  readonly isExpanded: boolean
  readonly leavesBoundary: boolean
  readonly variables: Json
  readonly edges: readonly { readonly action: string; readonly args: readonly Json[]; readonly to: number }[]
}

interface ExportedGraph {
  readonly states: readonly ExportedState[]
  readonly isComplete: boolean
  readonly partial: readonly string[]
  readonly reductions: readonly string[]
}

async function exportJson(...args: string[]): Promise<CliResult & { readonly graph: ExportedGraph }> {
  rmSync(join(cwd, 'graph.json'), { force: true })
  const result = await runCli(['check', ...args, '--graph', 'graph.json'], { cwd })
  return { ...result, graph: JSON.parse(read('graph.json')) }
}

/** The initial flag and the sorted edges of each state, with states identified by their variables. */
type Adjacency = Record<string, { readonly isInitial: boolean; readonly leavesBoundary: boolean; readonly edges: string[] }>

function toAdjacency({ states }: ExportedGraph): Adjacency {
  return Object.fromEntries(
    states
      .filter(({ isExpanded }) => isExpanded)
      .map(({ variables, isInitial, leavesBoundary, edges }) => [
        canonicalKey(variables),
        {
          isInitial,
          leavesBoundary,
          edges: edges.map(({ action, args, to }) => canonicalKey([action, args, states[to]?.variables ?? null])).sort(),
        },
      ]),
  )
}

/** Builds the graph with the interpreter, which shares no search code with the export. */
function interpret(model: Model, options: ProgramOptions = {}): Adjacency {
  const interpreter = simulation(program(model, options))
  const variablesOf = (state: State): Json => encodeVariables(readVariables(interpreter, state))
  const queue = interpreter.initialStates().filter(interpreter.inside)
  const initialCount = queue.length
  const adjacency: Adjacency = {}
  for (const [i, state] of queue.entries()) {
    const key = canonicalKey(variablesOf(state))
    if (key in adjacency) continue
    const all = interpreter.transitions(state)
    const inside = all.filter(({ after }) => interpreter.inside(after))
    const edges = inside.map((step) => canonicalKey([step.action, encodeArguments(interpreter, state, step), variablesOf(step.after)]))
    adjacency[key] = { isInitial: i < initialCount, leavesBoundary: inside.length < all.length, edges: edges.sort() }
    queue.push(...inside.map(({ after }) => after))
  }
  return adjacency
}

const interpretFile = async (name: string, options?: ProgramOptions): Promise<Adjacency> =>
  interpret((await loadModel(name, cwd)).model, options)

describe('a complete graph', () => {
  it.each([
    ['a TLA+ specification', configure(), [], {}],
    ['a TypeScript model', './lock.ts', [], {}],
    ['a model with a network', 'two-phase-commit', ['--set', 'resourceManagers=2', '--workers', '2'], { resourceManagers: 2 }],
  ])('of %s has the states and edges of the interpreter', { tags: 'slow' }, async (_, name, args, constants) => {
    const { status, stdout, graph } = await exportJson(name, ...args)
    const expected = await interpretFile(name, { constants })
    expect({ status, ...graph }).toMatchObject({ status: 0, isComplete: true, partial: [], reductions: [] })
    expect(toAdjacency(graph)).toEqual(expected)
    expect(graph.states.map(({ id }) => id)).toEqual([...Object.keys(expected).keys()])
    expect(stdout).toContain(`wrote graph.json, a complete state graph: ${graph.states.length} states`)
  })

  it('has variables and arguments as plain JSON', async () => {
    const { graph } = await exportJson(configure())
    expect(graph.states[0]).toMatchObject({ isInitial: true, variables: { c: { a: 0, b: 0 }, parity: 0, sent: [] } })
    const steps = graph.states.flatMap(({ edges }) => edges.map(({ action, args }) => [action, ...args].join()))
    expect([...new Set(steps)].sort()).toEqual(['Add,a,0', 'Add,a,1', 'Add,b,0', 'Add,b,1', 'Send,a,b', 'Send,b,a'])
  })

  it('is summarized in the result of --json', async () => {
    const { stdout, graph } = await exportJson('./lock.ts', '--json')
    expect(graph.states).toHaveLength(3)
    expect(JSON.parse(stdout).graph).toEqual({ file: 'graph.json', isComplete: true, states: 3, edges: 4, partial: [], reductions: [] })
  })

  it.each([
    ['SYMMETRY Swaps', ['symmetry']],
    ['VIEW NoParity', ['VIEW NoParity']],
    ['SYMMETRY Swaps VIEW NoParity', ['symmetry', 'VIEW NoParity']],
  ])('with %s has one state per class, and says so', async (more, reductions) => {
    const { stdout, graph } = await exportJson(configure(more), '--json')
    const { distinct, generated } = JSON.parse(stdout)
    expect(graph).toMatchObject({ isComplete: true, reductions })
    expect(graph.states).toHaveLength(distinct)
    expect(graph.states.flatMap(({ edges }) => edges)).toHaveLength(generated - 4)
    const text = await runCli(['check', configure(more), '--graph', 'reduced.dot'], { cwd })
    for (const output of [text.stdout, read('reduced.dot')]) expect(output).toContain(`reduced by ${reductions[0]}`)
  })
})

describe('a partial graph', () => {
  it.each([
    ['', ['--max-states', '10'], 3, 'the search reached its limit on states'],
    ['', ['--max-states', '2'], 3, 'the search reached its limit on states'],
    ['', ['--max-depth', '1'], 3, 'the search reached its limit on depth'],
    ['INVARIANT Low', [], 1, 'the search stopped at a violation'],
    ['PROPERTY NeverSends', [], 1, 'the search stopped at a violation'],
  ])('with %j and %j has the states of the search, and gives the reason', async (more, args, status, reason) => {
    const { graph, ...result } = await exportJson(configure(more), ...args, '--json')
    expect(result.status).toBe(status)
    expect(graph).toMatchObject({ isComplete: false, partial: [reason] })
    expect(graph.states).toHaveLength(JSON.parse(result.stdout).distinct)
    expect(graph.states.filter(({ isExpanded }) => !isExpanded)).not.toEqual([])
    expect(await interpretFile(configure())).toMatchObject(toAdjacency(graph))
    const text = await runCli(['check', configure(more), ...args, '--graph', 'partial.dot'], { cwd })
    for (const output of [text.stdout, read('partial.dot')]) expect(output).toContain(`partial: ${reason}`)
  })

  it('marks the states with successors outside the boundary', async () => {
    const { status, graph } = await exportJson(configure('CONSTRAINT Low'))
    expect({ status, ...graph }).toMatchObject({ status: 0, isComplete: false, partial: ['states outside the CONSTRAINT are omitted'] })
    expect(toAdjacency(graph)).toEqual(await interpretFile(configure('CONSTRAINT Low')))
  })

  it.each(['', 'POSTCONDITION Anything'])('marks the states that TLCSet("exit") left unexpanded, with %j', async (more) => {
    const { graph } = await exportJson(configure(`CONSTRAINT Exit ${more}`))
    expect(graph.isComplete).toBe(false)
    expect(graph.states.filter(({ isExpanded, edges }) => isExpanded && edges.length === 0)).toEqual([])
  })

  it('includes the deadlock that ended the search as an expanded state', async () => {
    write('Stuck.tla', "---- MODULE Stuck ----\nEXTENDS Naturals\nVARIABLE n\nInit == n \\in 0..1\nNext == n > 0 /\\ n' = n + 1\n====")
    const { graph } = await exportJson('Stuck.tla')
    expect(graph.states.map(({ isExpanded }) => isExpanded)).toEqual([true, false])
  })
})

describe('DOT', () => {
  const awkward = ['a"b\\', '\\N\\G\\l', '&amp;<b>|{x}', 'x" -> 9 [label="', 'line\nbreak\u0000', 'é😀'.repeat(3000)]

  it('is read by Graphviz with the nodes and edges of the JSON', { tags: 'slow' }, async () => {
    const { graph } = await exportJson(configure('CONSTRAINT Low'))
    await runCli(['check', configure('CONSTRAINT Low'), '--graph', 'count.gv'], { cwd })
    const drawn = (await instance()).renderJSON(read('count.gv')) as Drawing
    const idOf = (node: number): string | undefined => drawn.objects[node]?.name
    expect(drawn.objects).toHaveLength(graph.states.length)
    expect(drawn.objects.filter(({ style }) => style.includes('filled')).map(({ name }) => name)).toEqual(['0', '1', '2', '3'])
    expect(drawn.edges.map((edge) => `${idOf(edge.tail)} ${idOf(edge.head)} ${textsOf(edge)}`).sort()).toEqual(
      graph.states.flatMap(({ id, edges }) => edges.map(({ action, args, to }) => `${id} ${to} ${action}(${args.join(', ')})`)).sort(),
    )
    expect(textsOf(drawn.objects[0])).toEqual(['c[a] = 0', 'c[b] = 0', 'parity = 0', 'sent = {}'])
    expect(textsOf(drawn)).toContain('partial: states outside the CONSTRAINT are omitted')
  })

  it.each(awkward.map((text, i) => [i, text]))('shows awkward text %i unchanged', { tags: 'slow' }, async (i, text) => {
    write(
      `text${i}.ts`,
      `import { cell, defineModel } from 'counterpoint'
      const text = ${JSON.stringify(text)}
      export default defineModel({
        name: 'text',
        state: () => ({ [text]: cell(text) }),
        actions: (on) => ({ [text]: on.action({ then: () => {} }) }),
        properties: (on) => ({ any: on.sometimes('anything', () => true) }),
      })`,
    )
    expect(await runCli(['check', `./text${i}.ts`, '--graph', 'text.dot'], { cwd })).toMatchObject({ status: 0 })
    // The JSON output of Graphviz garbles backslashes.
    const svg = (await instance()).renderString(read('text.dot'), { format: 'svg', engine: 'neato' })
    const texts = [...svg.matchAll(/<text [^>]*>(.*?)<\/text>/g)].map(([, markup = '']) => decodeEntities(markup))
    const shown = text.replace('\n', '\\u{a}').replace('\0', '\\u{0}')
    expect(texts).toEqual(['text', 'complete state graph: 1 state, 1 edge', `${shown} = ${JSON.stringify(text)}`, shown])
  })
})

interface Labelled {
  readonly _ldraw_: readonly { readonly text?: string }[]
}

interface Drawing extends Labelled {
  readonly objects: readonly (Labelled & { readonly name: string; readonly style: string })[]
  readonly edges: readonly (Labelled & { readonly tail: number; readonly head: number })[]
}

function decodeEntities(markup: string): string {
  const named: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"' }
  return markup.replace(/&#?(\w+);/g, (_, name: string) => named[name] ?? String.fromCodePoint(Number(name)))
}

function textsOf(labelled: Labelled | undefined): string[] {
  return labelled?._ldraw_.flatMap(({ text }) => text ?? []) ?? []
}

describe('--graph', () => {
  it.each([
    ['--strategy', 'dfs'],
    ['--strategy', 'simulate'],
    ['--disk', 'states'],
    ['--resume', 'states'],
    ['--sweep', 'clients=1..2'],
    ['--table'],
    ['--out', 'rejected.json'],
  ])('is rejected with %s %s', async (...args) => {
    const { status, stderr } = await runCli(['check', './lock.ts', '--graph', 'rejected.json', ...args], { cwd })
    expect(status).toBe(2)
    expect(stderr).toContain('--graph')
    expect(stderr).toContain(args[0])
    expect(existsSync(join(cwd, 'rejected.json'))).toBe(false)
  })

  it.each([
    ['graph.svg', 'ends in .dot or .gv (Graphviz) or .json'],
    ['missing/graph.dot', 'folder missing not found'],
  ])('rejects %s before the search', async (file, message) => {
    expect(await runCli(['check', './lock.ts', '--graph', file], { cwd })).toMatchObject({
      status: 2,
      stdout: '',
      stderr: expect.stringContaining(message),
    })
  })

  it.each([
    ['a constant', "Data == JsonDeserialize(File)\nASSUME Data.schema = 1\nNext == n' = Data.schema"],
    ['a step', 'Next == n\' = JsonDeserialize(IF n < 2 THEN File ELSE "").schema'],
  ])('does not overwrite a data file that %s reads', async (where, body) => {
    const file = join(cwd, `${where}.json`)
    // A file of another kind would be refused for that reason.
    const graph = '{"schema":1,"model":"Other","bugs":[],"states":[]}'
    writeFileSync(file, graph)
    write(
      'Reads.tla',
      `---- MODULE Reads ----\nEXTENDS Json, Naturals\nVARIABLE n\nFile == ${JSON.stringify(file)}\nInit == n = 0\n${body}\n====`,
    )
    const result = await runCli(['check', 'Reads.tla', '--graph', file], { cwd })
    expect(result).toMatchObject({ status: 2, stderr: expect.stringContaining("this would overwrite the model's input") })
    expect(readFileSync(file, 'utf8')).toBe(graph)
  })

  it.each([
    ['an evaluation error', configure('INVARIANT Fails'), {}, 2],
    ['an interruption', configure(), { interruptsAt: [0] }, 130],
  ])('keeps an existing file after %s', async (_, model, options, status) => {
    const earlier = 'digraph {\n  node [shape=box]\n  0 [label="earlier"]\n}\n'
    write('kept.dot', earlier)
    const result = await runCli(['check', model, '--graph', 'kept.dot'], { cwd, ...options })
    expect(result).toMatchObject({ status, stderr: expect.stringContaining('nothing was written to kept.dot') })
    expect(read('kept.dot')).toBe(earlier)
    expect(readdirSync(cwd).filter((name) => name.endsWith('.tmp'))).toEqual([])
  })
})
