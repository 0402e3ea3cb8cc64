/** The files that `init` writes. Templates are written for TypeScript and vitest, and converted to the project's conventions. */
import { readFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { packageFolder } from '../package.ts'
import type { ProjectSetup } from './project.ts'

export interface StarterFile {
  readonly name: string
  readonly text: string
}

export interface Template {
  /** The model's file name, without an extension. */
  readonly name: string
  /** The known bug to try first. */
  readonly bug: string
  readonly model: string
  readonly test: string
}

/** The models in examples/protocols/, each with the known bug to try first. */
export const protocolBugs = {
  raft: 'vote-not-persisted',
  dynamo: 'siblings-dropped',
  transactions: 'upgrade-without-conflict-check',
  replication: 'promotes-the-last',
  chubby: 'no-sequencer-check',
} as const

export type Protocol = keyof typeof protocolBugs

const starterBug = 'no-deduplication'

/** Without a protocol, returns a minimal model that introduces the language. */
export function loadTemplate(protocol?: Protocol): Template {
  if (protocol === undefined) return { name: 'first-model', bug: starterBug, model: starterModel, test: addSampleTests(starterTest) }
  const name = `${protocol}-model`
  const read = (file: string): string => readFileSync(join(packageFolder(), 'examples/protocols', file), 'utf8').replaceAll('\r\n', '\n')
  return { name, bug: protocolBugs[protocol], model: read(`${name}.ts`), test: addSampleTests(read(`${name}.test.ts`)) }
}

function addSampleTests(test: string): string {
  return `${test.replace(/^.*'counterpoint\/assert'$/m, "import { check } from 'counterpoint'\n$&")}\n${sampleTests}`
}

/** Replaces the last line of a test, which may set a time limit. Mocha's default of 2 s is too short, and node:test has none. */
const testEndings: Readonly<Record<ProjectSetup['runner'], string>> = {
  vitest: '$&',
  jest: '$&',
  mocha: '}).timeout(0)',
  'node:test': '})',
}

export function createStarterFiles(project: ProjectSetup, template: Template): { readonly model: StarterFile; readonly test: StarterFile } {
  const { directory, testDirectory, runner, isTypeScript, isModule, requiresExtensions, testSuffix, dependencies } = project
  // Jest cannot load ES modules in a CommonJS project, and Mocha's pattern there may match only .js files. The others load .mjs anywhere.
  const followsModuleType = runner === 'jest' || runner === 'mocha'
  const usesRequire = followsModuleType && !isTypeScript && !isModule
  const extension = isTypeScript ? 'ts' : isModule || usesRequire ? 'js' : 'mjs'
  // Jest does not resolve .js to .ts unless it is configured to, and neither does ts-node in a CommonJS project.
  const omitsExtension = runner === 'jest' ? !requiresExtensions : runner === 'mocha' && !isModule
  const importedExtension = !isTypeScript ? `.${extension}` : omitsExtension ? '' : '.js'
  const modelFolder = relative(testDirectory, directory).replaceAll(sep, '/') || '.'
  const usesGlobals = runner === 'jest' && (!isTypeScript || dependencies.has('@types/jest'))
  const runnerImport = usesGlobals ? '' : `import { test } from '${runner === 'jest' ? '@jest/globals' : runner}'\n`
  const test = template.test
    .replace("import { test } from 'vitest'\n", runnerImport)
    .replace(`./${template.name}.ts`, `${modelFolder}/${template.name}${importedExtension}`)
    .replace(/^\}(, [\d_]+)?\)$/gm, testEndings[runner])
  const model = isTypeScript ? template.model : stripTypes(template.model)
  return {
    model: { name: `${template.name}.${extension}`, text: usesRequire ? convertToCommonJs(model) : model },
    test: { name: `${template.name}.${testSuffix}.${extension}`, text: usesRequire ? convertToCommonJs(test) : test },
  }
}

function convertToCommonJs(source: string): string {
  return source.replace(/^import (.*) from (.*)$/gm, 'const $1 = require($2)').replace(/^export default/m, 'module.exports =')
}

/**
 * Converts a template to JavaScript. A compiler would discard its comments and layout, so this handles just the syntax that templates use,
 * and a test compares the result with a compiler's. Type aliases document the data, so they become comments.
 */
function stripTypes(source: string): string {
  const assertion = / as (?:[A-Z]\w*|number|string|'\w+')(?:\[\])?(?: \| (?:null|'\w+'))*(?=[,)]|$)/gm
  return source
    .replace(/^type \w+ = ReturnType<.*\n/gm, '')
    .replace(/^type .*(?:\n[ }].*)*/gm, (alias) => alias.replace(/^/gm, '// '))
    .replace(/^ *function .*/gm, (signature) => signature.replace(/: [^,)]+?(?=[,)]| \{$)/g, ''))
    .replace(/(?<=\w)<[\w[\]]+>(?=\()/g, '')
    .replace(/^ *[^ /*\n].*/gm, (code) => code.replace(assertion, ''))
}

const starterModel = `import { defineModel } from 'counterpoint'

export default defineModel({
  name: 'payment',
  about: 'A client retries a payment, and the server must charge only once',

  // Parameters, passed below as \`c\`. Override one with --set attempts=5.
  constants: { attempts: { default: 3, min: 1, max: 20 } },

  // Mistakes that the properties should catch. Enable one with --bug ${starterBug}.
  bugs: { '${starterBug}': 'The server charges for every request, including retries' },

  // The initial state, passed below as \`s\`.
  state: () => ({
    sent: 0,
    requests: 0, // in flight to the server
    replies: 0, // in flight to the client
    charges: 0,
    isConfirmed: false,
  }),

  // Atomic steps. An action can run if \`when\` is true, and the checker tries every order.
  actions: (on, c, bug) => ({
    // The client cannot tell a slow reply from a lost one, so it may retry at any time.
    send: on.action({
      when: (s) => !s.isConfirmed && s.sent < c.attempts,
      then: (s) => {
        s.sent += 1
        s.requests += 1
      },
    }),
    handle: on.action({
      when: (s) => s.requests > 0,
      then: (s) => {
        const isDuplicate = s.charges > 0
        if (!isDuplicate || bug('${starterBug}')) s.charges += 1
        s.requests -= 1
        s.replies += 1
      },
    }),
    loseReply: on.action({
      when: (s) => s.replies > 0,
      then: (s) => {
        s.replies -= 1
      },
    }),
    receive: on.action({
      when: (s) => s.replies > 0,
      then: (s) => {
        s.replies -= 1
        s.isConfirmed = true
      },
    }),
  }),

  properties: (on) => ({
    // Must hold in every reachable state. Returns true, or a description of the violation.
    chargedOnce: on.always('the customer is charged at most once', (s) => {
      if (s.charges > 1) return \`charged \${s.charges} times\`
      return true
    }),
    // Must hold in some state. This catches a model that is safe only because nothing happens.
    canSucceed: on.sometimes('the payment is confirmed', (s) => s.isConfirmed),
  }),

  // Where the system may stop. Any other state without an enabled action is a deadlock.
  done: (s, c) => s.isConfirmed || s.sent === c.attempts,
})
`

const sampleTests = `// For a size whose search cannot finish, add its \`constants\` here. Each check then ends after about half a minute.
const sample = { requireExhaustive: false }

test('a sample has no violation', () => {
  assertHolds(model, sample)
}, 600_000)

// A sample proves nothing, so this test shows that it is large enough to find bugs.
test('the same budget finds each known bug', () => {
  for (const bug of Object.keys(model.bugs)) {
    const { verdict, summary } = check(model, { ...sample, bugs: [bug] })
    if (verdict !== 'violated') throw new Error(\`the sample misses \${bug}: \${summary}\`)
  }
}, 600_000)
`

const starterTest = `import { test } from 'vitest'
import { assertBreaks, assertExplainedBy, assertHolds } from 'counterpoint/assert'
import model from './first-model.ts'

test('a retried payment is charged once', () => {
  assertHolds(model)
})

test('without deduplication, a retried payment is charged twice', () => {
  assertBreaks(model, 'chargedOnce', { bugs: ['${starterBug}'] })
})

// A model that cannot take these steps would pass for the wrong reason. Hidden actions may occur anywhere.
test('a payment can be retried after a lost reply', () => {
  const scenario = [{ action: 'send' }, { action: 'loseReply' }, { action: 'send' }, { action: 'receive', state: { charges: 1 } }]
  assertExplainedBy(scenario, model, { hidden: ['handle'] })
})
`
