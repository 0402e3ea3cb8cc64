/** The files that `init` writes. The same source is valid JavaScript and TypeScript; only its imports and exports vary. */
import type { ProjectSetup } from './project.ts'

export interface StarterFile {
  readonly name: string
  readonly text: string
}

export const starterName = 'first-model'
export const starterBug = 'no-deduplication'

export function createStarterFiles(project: ProjectSetup): { readonly model: StarterFile; readonly test: StarterFile } {
  const { runner, isTypeScript, isModule, requiresExtensions, testSuffix, dependencies } = project
  // Jest cannot load ES modules in a CommonJS project. The other runners load .mjs files anywhere.
  const usesRequire = runner === 'jest' && !isTypeScript && !isModule
  const extension = isTypeScript ? 'ts' : isModule || usesRequire ? 'js' : 'mjs'
  // Jest does not resolve .js to .ts unless it is configured to.
  const importedExtension = !isTypeScript ? `.${extension}` : runner !== 'jest' || requiresExtensions ? '.js' : ''
  const importLine = (names: string, from: string): string =>
    usesRequire ? `const ${names} = require('${from}')\n` : `import ${names} from '${from}'\n`
  const usesGlobals = runner === 'jest' && (!isTypeScript || dependencies.has('@types/jest'))
  const testImports = [
    usesGlobals ? '' : importLine('{ test }', runner === 'jest' ? '@jest/globals' : runner),
    importLine('{ assertBreaks, assertHolds }', 'counterpoint/assert'),
    importLine('model', `./${starterName}${importedExtension}`),
  ]
  return {
    model: {
      name: `${starterName}.${extension}`,
      text: `${importLine('{ defineModel }', 'counterpoint')}\n${usesRequire ? 'module.exports =' : 'export default'} ${model}`,
    },
    test: { name: `${starterName}.${testSuffix}.${extension}`, text: `${testImports.join('')}\n${tests}` },
  }
}

const model = `defineModel({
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

const tests = `test('a retried payment is charged once', () => {
  assertHolds(model)
})

test('without deduplication, a retried payment is charged twice', () => {
  assertBreaks(model, 'chargedOnce', { bugs: ['${starterBug}'] })
})
`
