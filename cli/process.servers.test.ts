/** Tests the built CLI in a real process: loading a user's files, signals, pipes and exit statuses. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { binary, createPreloadFlag, locateExport, runSequentially, shell, start } from './testing/process.ts'
import { lockModel } from './testing/user-model.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-user-'))
const javascript = lockModel.replace(/^type .*\n/m, '').replace('<Holder>', '')

beforeAll(() => {
  for (const name of ['lock.ts', 'lock.mts']) writeFileSync(join(folder, name), lockModel)
  for (const name of ['lock.js', 'lock.mjs']) writeFileSync(join(folder, name), javascript)
})
afterAll(() => rmSync(folder, { recursive: true }))

/** Writes and checks a model file, expects status 2 with a one-line error and no other output, and returns the message. */
async function refusal(name: string, text: string): Promise<string> {
  writeFileSync(join(folder, name), text)
  const { status, stdout, stderr } = await start(['check', `./${name}`], folder)
  expect({ status, stdout }, stderr).toEqual({ status: 2, stdout: '' })
  expect(stderr).toMatch(/^error: [^\n]+\n$/)
  return stderr.slice('error: '.length, -1)
}

describe("a user's model file, in a folder without this package", () => {
  it('is checked without a build step, for every supported extension', () => {
    const names = ['lock.ts', 'lock.mts', 'lock.js', 'lock.mjs']
    const checks = names.map((name) => ['check', `./${name}`])
    const holds = {
      status: 0,
      stderr: '',
      stdout: expect.stringContaining('✓ holds: every property holds; all 3 reachable states explored'),
    }
    expect(runSequentially(checks, folder)).toEqual(names.map(() => holds))
  })

  it('is found from a trace in another folder, and can be overridden with --model', async () => {
    mkdirSync(join(folder, 'traces'))
    const checked = await start(['check', './lock.ts', '--bug', 'no-guard', '--out', 'traces/lock.json'], folder)
    expect({ status: checked.status, stderr: checked.stderr }).toEqual({ status: 1, stderr: '' })
    expect(checked.stdout).toMatch(/✗ 2 clients are inside\n {2}exclusive requires.*\nreplay: {4}counterpoint replay traces\/lock\.json\n/s)
    expect(JSON.parse(readFileSync(join(folder, 'traces/lock.json'), 'utf8')).file).toBe('../lock.ts')
    writeFileSync(join(folder, 'fixed.ts'), lockModel.replace("bug('no-guard') || ", ''))
    writeFileSync(join(folder, 'lenient.ts'), lockModel.replace('s.inside < 2', 's.inside < 3'))
    const models = [[], ['--model', '../fixed.ts'], ['--model', '../lenient.ts']]
    const replays = models.map((model) => ['replay', 'lock.json', ...model])
    const [replayed, fixed, lenient] = runSequentially(replays, join(folder, 'traces'))
    expect(replayed).toMatchObject({ status: 1, stdout: expect.stringContaining('✗ exclusive is still violated: 2 clients are inside') })
    // In the fixed model the bug has no effect, so the second acquire is not enabled.
    expect(fixed).toMatchObject({
      status: 2,
      stdout: '',
      stderr: expect.stringContaining('step 2, acquire(0), is not possible: action acquire is not enabled'),
    })
    // The lenient model allows the trace, but its property is no longer violated.
    expect(lenient).toMatchObject({ status: 0 })
    rmSync(join(folder, 'lock.ts'))
    const gone = await start(['replay', 'traces/lock.json'], folder)
    expect(gone.stderr).toBe(
      "error: traces/lock.json: the trace's model cannot be loaded: lock.ts: file not found; give the path of a model file; or specify the model file with --model\n",
    )
    writeFileSync(join(folder, 'lock.ts'), lockModel)
  })

  it('prints several counterexamples in turn, and saves each to its own file', async () => {
    const { status, stdout } = await start(
      ['check', './lock.ts', '--bug', 'no-guard', '--max-violations', '2', '--out', 'two.json'],
      folder,
    )
    expect(status).toBe(1)
    expect(stdout).toMatch(/counterexample 1 of 2\n\nlock[^✗]*✗ 2 clients are inside\n.*exclusive requires/)
    expect(stdout).toMatch(/counterexample 2 of 2\n\nlock[^✗]*✗ 2 clients are inside\n.*exclusive requires/)
    for (const name of ['two.json', 'two-2.json']) expect(stdout).toContain(`counterpoint replay ${name}\n`)
    const [first, second] = ['two.json', 'two-2.json'].map((name) => JSON.parse(readFileSync(join(folder, name), 'utf8')))
    expect([first.file, second.file]).toEqual(['lock.ts', 'lock.ts'])
    expect(first.steps).not.toEqual(second.steps)
  })

  it('has its console output redirected to stderr', async () => {
    writeFileSync(join(folder, 'chatty.ts'), lockModel.replace('export default', "console.log('loaded')\nexport default"))
    const { stdout, stderr } = await start(['check', './chatty.ts', '--json'], folder)
    expect(JSON.parse(stdout)).toMatchObject({ model: 'lock', verdict: 'holds' })
    expect(stderr).toBe('loaded\n')
  })
})

describe('a model with imports in a CommonJS package', () => {
  const user = lockModel.replace("from 'counterpoint'", "from 'counterpoint'\nimport { two } from './part.js'").replace('ids(2)', 'two()')
  const part = "import { ids } from 'counterpoint'\nexport const two = () => ids(2)\n"
  const required = "const { ids } = require('counterpoint')\nexports.two = () => ids(2)\n"

  it('is checked for every combination of file extensions', () => {
    const parts = [
      ['.ts', '.ts', part],
      ['.ts', '.js', part],
      ['.ts', '.cts', part],
      ['.ts', '.cjs', required],
      ['.cts', '.ts', part],
      ['.mjs', '.ts', part],
      ['.js', '.js', part],
    ] as const
    const checks = parts.map(([extension, other, text]) => {
      const directory = mkdtempSync(join(folder, 'parts-'))
      writeFileSync(join(directory, 'package.json'), '{ "type": "commonjs" }')
      writeFileSync(join(directory, `part${other}`), text)
      const source = /js$/.test(extension) ? user.replace(/^type .*\n/m, '').replace('<Holder>', '') : user
      writeFileSync(join(directory, `lock${extension}`), source.replace('part.js', `part${other}`))
      return ['check', join(directory, `lock${extension}`)]
    })
    const holds = { status: 0, stderr: '', stdout: expect.stringContaining('✓ holds') }
    expect(runSequentially(checks, folder)).toEqual(checks.map(() => holds))
  })

  it('resolves imports through the paths of its tsconfig.json from any directory', async () => {
    mkdirSync(join(folder, 'app/shared'), { recursive: true })
    writeFileSync(join(folder, 'app/tsconfig.json'), '{ "compilerOptions": { "paths": { "@shared/*": ["./shared/*"] } } }')
    writeFileSync(join(folder, 'app/shared/part.ts'), part)
    writeFileSync(join(folder, 'app/lock.ts'), user.replace('./part.js', '@shared/part'))
    expect(await start(['check', 'app/lock.ts'], folder)).toMatchObject({ status: 0, stderr: '' })
  })
})

describe('a model file that cannot be used', () => {
  it('is rejected with a one-line error and its source location', () => {
    const broken = 'const a = 1\nexport default { b: 1,, }\n'
    const throwing = "\nconst table = undefined\nexport default table['x']\n"
    const thrown = "threw while loading: TypeError: Cannot read properties of undefined (reading 'x')"
    const unknownName = "import { defineModell } from 'counterpoint'\nexport default defineModell({})"
    const files: readonly (readonly [name: string, text: string | null, refusal: string])[] = [
      ['missing.ts', null, ': file not found; give the path of a model file'],
      ['model.txt', 'hello', ': not a model file; give the path of a .ts, .mts, .js or .mjs file'],
      ['broken.ts', broken, ':2:23: syntax error: Expected identifier but found ","'],
      ['broken.js', broken, ":2: syntax error: Unexpected token ','"],
      ['broken.mjs', broken, ":2: syntax error: Unexpected token ','"],
      ['throws.ts', `interface Unused {\n}\n${throwing}`, `:5:16: ${thrown}`],
      ['throws.mjs', throwing, `:3:21: ${thrown}`],
      ['throws-text.mjs', "throw 'away'", ': threw away while loading; correct the file'],
      ['names.mjs', unknownName, ":1: The requested module 'counterpoint' does not provide an export named 'defineModell'"],
      ['named.ts', lockModel.replace('export default', 'export const lock ='), ': no default export; add: export default lock'],
      ['nothing.ts', 'export const a = 1', ': no default export; add: export default defineModel({ ... })'],
      ['number.ts', 'export default 3', ': the default export is a value of type number, not a model; export the result of defineModel'],
      ['list.mjs', 'export default []', ': the default export is an array, not a model; export the result of defineModel'],
    ]
    for (const [name, text] of files) if (text !== null) writeFileSync(join(folder, name), text)
    const checks = files.map(([name]) => ['check', `./${name}`])
    expect(runSequentially(checks, folder)).toEqual(
      files.map(([name, , refusal]) => ({ status: 2, stdout: '', stderr: `error: ./${name}${refusal}\n` })),
    )
  })

  it('imports a missing package', async () => {
    expect(await refusal('imports.mjs', "import 'no-such-package'")).toContain(
      "./imports.mjs: Cannot find package 'no-such-package' imported from ",
    )
  })

  it.each([
    ['has an unhandled rejection', "Promise.reject(new Error('no'))", /^\.\/stray\.mjs:1:16: uncaught Error: no$/],
    ['has an unhandled rejection with a string', "Promise.reject('no')", /^\.\/stray\.mjs: uncaught exception: no; correct the file$/],
    [
      'never finishes loading',
      'await new Promise(() => {})',
      /^\.\/stray\.mjs: exited the process, or awaits a promise that never settles/,
    ],
    ['exits with status 0', 'process.exit(0)', /^\.\/stray\.mjs: exited the process, or awaits/],
    ['exits with status 1', 'process.exit(1)', /^\.\/stray\.mjs: exited the process, or awaits/],
  ])('%s', async (_, statement, message) => {
    expect(await refusal('stray.mjs', `${statement}\n${javascript}`)).toMatch(message)
  })

  it('throws while it is checked', async () => {
    writeFileSync(join(folder, 'guard.ts'), lockModel.replace('s.holder === i,', "{ throw new Error('oops\\nand more') },"))
    const { status, stderr } = await start(['check', './guard.ts', '--json'], folder)
    expect({ status, stderr }).toEqual({ status: 2, stderr: 'error: guard.ts:22:31: when of action release of model lock threw: oops\n' })
  })
})

describe('the process', () => {
  const long = ['check', 'two-phase-commit', '--set', 'resourceManagers=12']

  it("exits with the verdict's status even if the model calls process.exit afterwards", async () => {
    writeFileSync(join(folder, 'hasty.mjs'), `process.on('beforeExit', () => process.exit(0))\n${javascript}`)
    expect((await start(['check', './hasty.mjs', '--bug', 'no-guard'], folder)).status).toBe(1)
  })

  it('exits after its verdict and runs exit handlers if the model leaves a timer open', async () => {
    const prelude = "setInterval(() => {}, 1000); process.on('exit', () => console.error('cleaned up'))"
    writeFileSync(join(folder, 'open.mjs'), `${prelude}\n${javascript}`)
    expect(await start(['check', './open.mjs', '--bug', 'no-guard'], folder)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('cleaned up'),
    })
  })

  it.each([
    ['leaves a timer open', ''],
    ['throws after the verdict', "if (process.exitCode !== undefined) throw new Error('late')"],
  ])('writes all of a large output to a slow pipe if the model %s', (_, statement) => {
    const prelude = `setInterval(() => { ${statement} }, 100); process.stdout.write('x'.repeat(500_000))`
    writeFileSync(join(folder, 'large.mjs'), `${prelude}\n${javascript}`)
    const { stdout } = shell('$COUNTERPOINT check ./large.mjs --json | { read -rn 1; sleep 4; cat; }', folder)
    expect(JSON.parse(stdout.slice(499_999))).toMatchObject({ verdict: 'holds' })
  })

  it('stops at the same state in every run, on the clock of the tests', async () => {
    const runToLimit = async (): Promise<unknown> => {
      const { stdout } = await start([...long, '--time', '200ms', '--workers', '1', '--json'], folder)
      return [/"limit": ?"time"/.test(stdout), ...(stdout.match(/"(distinct|seconds)": ?[\d.]+/g) ?? [])]
    }
    const first = await runToLimit()
    expect(first).toEqual([true, expect.any(String), expect.any(String)])
    expect(await runToLimit()).toEqual(first)
  })

  it('exits with the status of the verdict', async () => {
    expect((await start(['check', './lock.ts', '--max-states', '1'], folder)).status).toBe(3)
    expect((await start(['list'], folder)).status).toBe(0)
  })

  it.each(['SIGINT', 'SIGTERM', 'SIGHUP'] as const)('prints a partial summary and exits with 130 on %s', async (signalName) => {
    // The header is printed before the search listens for signals, so the delay starts with the listener instead.
    const sender = createPreloadFlag(`import { isMainThread } from 'node:worker_threads'
process.on('newListener', (name) => {
  if (isMainThread && name === '${signalName}') setTimeout(() => process.kill(process.pid, name), 500)
})`)
    const { status, signal, stdout, stderr } = await start([...long, '--time', '60s'], folder, undefined, { NODE_OPTIONS: sender })
    expect({ status, signal }).toEqual({ status: 130, signal: null })
    expect(stderr).toContain('interrupted; stopping the search')
    expect(stdout).toMatch(/^[\d,]+ distinct states, up to /m)
    expect(stdout).toContain('? inconclusive: interrupted;')
    expect(stdout).toMatch(/^reproduce: +counterpoint check two-phase-commit --set resourceManagers=12 --time 60s$/m)
  })

  it('prints a complete JSON document on Ctrl-C', async () => {
    // The model sends SIGINT to its own process as soon as the search starts.
    const text = `import { cell, defineModel } from 'counterpoint'
let isPressed = false
export default defineModel({
  name: 'endless',
  about: 'A counter without an end',
  state: () => ({ count: cell(0) }),
  actions: (on) => ({
    raise: on.action({
      then: (s) => {
        s.count += 1
        if (!isPressed) process.kill(process.pid, 'SIGINT')
        isPressed = true
      },
    }),
  }),
  properties: (on) => ({ positive: on.always('it is never below zero', (s) => s.count >= 0) }),
})
`
    writeFileSync(join(folder, 'endless.mjs'), text)
    const { status, stdout, stderr } = await start(['check', './endless.mjs', '--json'], folder)
    // The watching thread measures real time, so it may take a slow machine for a stuck model.
    expect({ status, stderr: stderr.replace(/\ninterrupted, but a function .*\n/, '') }).toEqual({
      status: 130,
      stderr: 'interrupted; stopping the search (press Ctrl-C again to quit immediately)\n',
    })
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'inconclusive', limit: 'interrupted' })
  })

  it('prints a result on Ctrl-C inside an endless expansion', async () => {
    const next = "Next == x' = 1 /\\ \\A a, b, c, d \\in 1..1000 : a + b + c + d + x > 0"
    writeFileSync(join(folder, 'Busy.tla'), `---- MODULE Busy ----\nEXTENDS Naturals, TLC\nVARIABLE x\nInit == x = 0\n${next}\n====\n`)
    writeFileSync(join(folder, 'Busy.cfg'), 'INIT Init NEXT Next')
    let presses: NodeJS.Timeout | undefined
    const { status, stdout } = await start(['check', 'Busy.tla'], folder, (text, kill) => {
      if (text.includes('constants')) presses = setInterval(() => kill('SIGINT'), 1500)
      if (text.includes('interrupted')) clearInterval(presses)
    })
    expect(status).toBe(130)
    expect(stdout).toContain('? inconclusive: interrupted;')
  })

  it('quits on a second Ctrl-C if a model function never returns', async () => {
    const text = `import { cell, defineModel } from 'counterpoint'
export default defineModel({
  name: 'stuck',
  about: 'An effect that never returns',
  state: () => ({ count: cell(0) }),
  actions: (on) => ({ spin: on.action({ then: () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0) }) }),
  properties: (on) => ({ any: on.always('any state will do', () => true) }),
})
`
    writeFileSync(join(folder, 'stuck.mjs'), text)
    let presses: NodeJS.Timeout | undefined
    const { signal } = await start(['check', './stuck.mjs'], folder, (output, kill) => {
      if (output.includes('constants')) presses = setInterval(() => kill('SIGINT'), 400)
    })
    clearInterval(presses)
    expect(signal).toBe('SIGINT')
  })

  it('exits with 70 on an internal error', () => {
    const defect = "setImmediate(() => { throw new Error('a defect') })"
    writeFileSync(join(folder, 'fails.mjs'), `process.on('newListener', (name) => { if (name === 'uncaughtException') ${defect} })`)
    const failing = shell('NODE_OPTIONS="--import ./fails.mjs" $COUNTERPOINT check two-phase-commit', folder)
    expect(failing.status).toBe(70)
    expect(failing.stderr).toMatch(/^internal error in Counterpoint; please report it: Error: a defect\n/)
  })

  it('ignores a closed stdout pipe', () => {
    const { stdout, stderr } = shell('$COUNTERPOINT check peterson | head -1; echo "$' + '{PIPESTATUS[0]}"', folder)
    expect(stderr).toBe('')
    expect(stdout).toMatch(/^peterson: .*\n0\n$/)
    expect(shell('$COUNTERPOINT list | true', folder).stderr).toBe('')
  })
})

describe('the explorer', () => {
  it("serves the built page for a user's model until Ctrl-C", async () => {
    const pages: Promise<number>[] = []
    const { status, signal, stdout, stderr } = await start(['explore', './lock.ts', '--bug', 'no-guard'], folder, (text, kill) => {
      const [url] = /http:\S+/.exec(text) ?? []
      if (url !== undefined)
        pages.push(
          fetch(url)
            .then((response) => response.status)
            .finally(() => kill('SIGINT')),
        )
    })
    expect({ status, signal, stderr }).toEqual({ status: 0, signal: null, stderr: '' })
    expect(stdout).toMatch(/^exploring lock; press Ctrl-C to stop\nhttp:\/\/127\.0\.0\.1:\d+\/\?token=[\w-]+\n$/)
    expect(await Promise.all(pages)).toEqual([200])
  })
})

describe('a module that a file imports', () => {
  beforeAll(() => {
    const imports = `import './helper'\nimport './common.cjs'\nimport './data.json' with { type: 'json' }\n`
    for (const [name, text] of [
      ['importing.ts', `${imports}export { default } from './lock.ts'\n`],
      ['importing-spec.mjs', `import './helper.ts'\nimport { register } from 'counterpoint/properties'\nexport default register\n`],
      ['helper.ts', 'export const nodes: number = 2\n'],
      ['common.cjs', 'exports.nodes = 2\n'],
      ['data.json', '{}\n'],
      ['write.jsonl', '{"process": 0, "type": "invoke", "f": "write", "value": 1}\n'],
    ] as const)
      writeFileSync(join(folder, name), text)
  })

  it.each([
    ['check', './importing.ts', '--html', 'helper.ts'],
    ['check', './importing.ts', '--out', 'common.cjs'],
    ['check', './importing.ts', '--out', 'data.json'],
    ['verify', 'write.jsonl', '--model', './importing-spec.mjs', '--out', 'helper.ts'],
  ])('is not overwritten: %s %s %s %s', async (...argv) => {
    const [flag, file = ''] = argv.slice(-2)
    const before = readFileSync(join(folder, file), 'utf8')
    expect(await start(argv, folder)).toMatchObject({
      status: 2,
      stderr: `error: ${flag} ${file}: this would overwrite a module that the command has imported; choose another file\n`,
    })
    expect(readFileSync(join(folder, file), 'utf8')).toBe(before)
  })
})

describe('standard input', () => {
  it.each(['-', '/dev/stdin'])('is read as %s, also when gzipped', (name) => {
    const events = [
      '{"process": 0, "type": "invoke", "f": "write", "value": 1}',
      '{"process": 0, "type": "ok", "f": "write", "value": 1}',
      '{"process": 1, "type": "invoke", "f": "read", "value": null}',
      '{"process": 1, "type": "ok", "f": "read", "value": 2}',
    ]
    writeFileSync(join(folder, 'stale.jsonl'), events.join('\n'))
    const verified = shell(`gzip -c stale.jsonl | $COUNTERPOINT verify ${name}`, folder)
    expect(verified).toMatchObject({ status: 1, stderr: '' })
    expect(verified.stdout).toContain('read 2, which had never been written')
    const replayed = shell(`$COUNTERPOINT check ./lock.ts --bug no-guard --out - 2>/dev/null | $COUNTERPOINT replay ${name}`, folder)
    expect(replayed.stdout).toContain('exclusive is still violated')
  })

  it.each(['-', '/dev/stdin'])('is read as %s from the current offset to the end when redirected from a file', (name) => {
    const write = '{"process": 0, "type": "invoke", "f": "write", "value": 1}\n{"process": 0, "type": "ok", "f": "write", "value": 1}\n'
    const stale = '{"process": 1, "type": "invoke", "f": "read", "value": null}\n{"process": 1, "type": "ok", "f": "read", "value": 2}\n'
    writeFileSync(join(folder, 'large.jsonl'), `no event\n${write}${stale}${write.repeat(10_000)}`)
    const verified = shell(`(read -r line; $COUNTERPOINT verify ${name} --model register) < large.jsonl`, folder)
    expect(verified).toMatchObject({ status: 1, stderr: '' })
    expect(verified.stdout).toContain('process 1 read 2, which had not been written')
  })
})

describe('a signal during an atomic write', () => {
  it.each(['SIGINT', 'SIGTERM', 'SIGHUP'])(
    'terminates the process after the file is complete, and leaves no temporary file: %s',
    (signal) => {
      const directory = join(folder, signal)
      mkdirSync(directory)
      writeFileSync(
        join(directory, 'write.mjs'),
        `import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
const { writeFileSync } = fs
fs.writeFileSync = (...given) => {
  writeFileSync(...given)
  process.kill(process.pid, '${signal}')
}
syncBuiltinESMExports()
const { writeFileAtomically } = await import('${locateExport('io/whole-file.ts', 'writeFileAtomically')}')
writeFileAtomically('page.html', 'whole')
setTimeout(() => console.log('went on'), 10_000)
`,
      )
      expect(shell(`exec ${process.execPath} write.mjs`, directory)).toMatchObject({ signal, stdout: '' })
      expect(readdirSync(directory)).toEqual(['page.html', 'write.mjs'])
    },
  )
})

it('a search that fills the heap is inconclusive, even if the young generation is large', () => {
  const model = `import { defineModel, ids } from 'counterpoint'
export default defineModel({
  name: 'document',
  state: () => ({ text: JSON.stringify(['x'.repeat(5000)]) }),
  actions: (on) => ({ edit: on.action({ each: ids(6), then: (s, i) => { s.text = JSON.stringify([i, ...JSON.parse(s.text)]) } }) }),
  properties: (on) => ({ whole: on.always((s) => s.text.endsWith(']')) }),
})`
  writeFileSync(join(folder, 'document.mjs'), model)
  const args = ['--max-old-space-size=200', '--max-semi-space-size=64', binary, 'check', './document.mjs', '--strategy', 'bfs']
  const { status, stdout } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' })
  expect({ status, stdout }).toEqual({ status: 3, stdout: expect.stringContaining('The JavaScript heap is full') })
})
