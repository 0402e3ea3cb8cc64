/** Compares Counterpoint with TLC on generated input. */

import { join } from 'node:path'
import { check } from '../../../checker/index.ts'
import { withSettings } from '../../../checker/settings.ts'
import { getSearchVerdict } from '../../../checker/testing/search-verdict.ts'
import { UserError } from '../../../core/errors.ts'
import { seeded } from '../../../core/random.ts'
import { loadTla } from '../../index.ts'
import { generateAlgorithm } from '../../pluscal/testing/random-algorithm.ts'
import { generateExpression, pickOne, stringOrder } from './expressions.ts'
import { mutateToken } from './mutations.ts'
import { cellModule, generateSpecification } from './specifications.ts'
import { formatModule, type OracleOutcome, type Tlc, withFiles } from './tlc.ts'

export interface OracleComparison {
  readonly tlc: OracleOutcome['verdict']
  /** The input and both results, or null if they agree. */
  readonly disagreement: string | null
}

/** One kind of generated input. */
export interface OracleSuite {
  readonly title: string
  /** Runs `scale(n)` cases, where `n` is the suite's size at an effort of 1. */
  compare(oracle: Tlc, seed: number, scale: (cases: number) => number): OracleComparison[]
}

export const oracleSuites: readonly OracleSuite[] = [
  {
    title: 'the values and errors of expressions',
    compare: (oracle, seed, scale) => compareExpressions(oracle, seed * 1_000_000, scale(600)),
  },
  {
    title: 'the verdicts and state counts of specifications',
    compare: (oracle, seed, scale) => Array.from({ length: scale(60) }, (_, i) => compareSpecification(oracle, seed * 1_000_000 + i)),
  },
  {
    title: 'the translations, verdicts and state counts of PlusCal algorithms',
    compare: (oracle, seed, scale) => Array.from({ length: scale(30) }, (_, i) => compareAlgorithm(oracle, seed * 1_000_000 + i)),
  },
]

/** Throws if a comparison is a disagreement, or if TLC accepted none of the inputs. */
export function assertAgreement(comparisons: readonly OracleComparison[]): void {
  const disagreements = comparisons.flatMap(({ disagreement }) => disagreement ?? [])
  if (disagreements.length > 0) throw new Error(`Counterpoint disagrees with TLC:\n\n${disagreements.join('\n\n')}`)
  if (!comparisons.some(({ tlc }) => tlc === 'holds')) throw new Error('TLC accepted none of the inputs')
}

/** Errors of TLC that strict mode does not reproduce. */
const ignoredErrors = [
  // TLC raises this for only some of its representations of a record.
  /Attempted to (check equality of|compare) record:.* with non-record/,
  // The library's operators do not compare the elements of their arguments with each other.
  /tlc2\.module\.Bags\..*Attempted to (check equality|compare)/,
  // TLC mistakes a valid operator argument for its value.
  /first argument of BagOfAll should be an operator/,
]

function isIgnoredError(message: string): boolean {
  return ignoredErrors.some((error) => error.test(message.replace(/\s+/g, ' ')))
}

function createFiles(body: string, configuration: string): Record<string, string> {
  return { 'Test.tla': formatModule('Test', body), 'Cell.tla': formatModule('Cell', cellModule), 'Test.cfg': `${configuration}\n` }
}

/** Strict mode runs only closures, and so do most steps of a small search by default. `generated` bypasses the caches that they fill. */
type Evaluation = 'strict' | 'default' | 'generated'

/** A crash is `inconclusive`, so that it agrees with none of TLC's outcomes. */
function checkWithCounterpoint(files: Readonly<Record<string, string>>, evaluation: Evaluation): OracleOutcome {
  const options = withSettings(evaluation === 'generated' ? { tier: 'direct' } : {}, { workers: 1 })
  try {
    const result = withFiles(files, (directory) =>
      check(loadTla(join(directory, 'Test.tla'), { strict: evaluation === 'strict' }), options),
    )
    const message = [...result.violations.map((violation) => violation.message), ...result.warnings, ...result.untested].join('\n')
    if (getSearchVerdict(result) === 'holds') return { verdict: 'holds', distinct: result.distinct, message }
    return { verdict: result.verdict, message: [message, ...Object.values(result.properties).map((each) => each.message)].join(' ') }
  } catch (error) {
    return error instanceof UserError
      ? { verdict: 'error', message: error.message }
      : { verdict: 'inconclusive', message: `crash: ${error}` }
  }
}

/** Only strict mode has all of TLC's errors. */
function listEvaluations(tlc: OracleOutcome): readonly Evaluation[] {
  return tlc.verdict === 'error' ? ['strict'] : ['strict', 'default', 'generated']
}

/** Compares the values of `count` expressions, of which every second is a mutant. */
function compareExpressions(oracle: Tlc, seed: number, count: number): OracleComparison[] {
  const random = seeded(seed)
  const expressions = Array.from({ length: count }, (_, index) => {
    const text = generateExpression(random, pickOne(random, [...'BBBIISPQFRVVC']), 2 + random(2))
    return `LET ${stringOrder} IN ${index % 2 === 0 ? text : mutateToken(random, text)}`
  })
  // Each static error costs a run of TLC, so only a sample of those that Counterpoint reports is compared.
  const malformed = expressions.filter(
    (text) => checkWithCounterpoint(createFiles(`Value == ${text}\nASSUME TRUE \\/ Value = 0`, ''), 'strict').verdict === 'error',
  )
  const batches = [expressions.filter((text) => !malformed.includes(text)), ...malformed.slice(0, count / 100).map((text) => [text])]
  const answers = batches.flatMap((batch) => oracle.evaluate(batch))
  return batches.flat().map((expression, index) => {
    const answer = answers[index]
    if (answer === undefined || answer === false) return { tlc: 'inconclusive', disagreement: null }
    const tlc = answer === null ? 'error' : 'holds'
    if (tlc === 'error' && malformed.includes(expression)) return { tlc, disagreement: null }
    // Storing a value in a state evaluates its lazy parts, as printing does in TLC.
    const files =
      tlc === 'error'
        ? createFiles(`VARIABLE state\nValue == ${expression}\nInit == state = Value\nNext == UNCHANGED state`, 'INIT Init NEXT Next')
        : createFiles(`Value == ${expression}\nASSUME Value = (${answer})`, '')
    for (const evaluation of tlc === 'error' ? (['strict'] as const) : (['strict', 'default'] as const)) {
      const { verdict, message } = checkWithCounterpoint(files, evaluation)
      if (verdict === tlc || (answer !== null && isUnusedIllTypedSet(answer, message))) continue
      const reason = answer ?? oracle.check(files).message
      if (answer === null && verdict === 'holds' && isIgnoredError(reason)) continue
      return { tlc, disagreement: `${expression}\nTLC: ${reason}\n${evaluation}: ${verdict} ${message}` }
    }
    return { tlc, disagreement: null }
  })
}

/**
 * Compares the results for one specification, which is a mutant if `seed` is odd.
 *
 * TLC stops at the first violation. To test many claims in one run, it receives all those that hold according to Counterpoint, or for every
 * third seed, one that does not.
 */
function compareSpecification(oracle: Tlc, seed: number): OracleComparison {
  const random = seeded(seed)
  const { preamble, body, configuration, claims } = generateSpecification(random)
  const text = `${preamble}\n${seed % 2 === 0 ? body : mutateToken(random, body)}`
  const filesWith = (lines: readonly string[]): Record<string, string> => createFiles(text, [configuration, ...lines].join('\n'))
  const holding = claims.filter((claim) => checkWithCounterpoint(filesWith([claim]), 'default').verdict === 'holds')
  const others = claims.filter((claim) => !holding.includes(claim))
  const files = filesWith(seed % 3 === 0 && others.length > 0 ? [pickOne(random, others)] : holding)
  const tlc = oracle.check(files)
  if (tlc.verdict === 'inconclusive' || isIgnoredError(tlc.message)) return { tlc: 'inconclusive', disagreement: null }
  for (const evaluation of listEvaluations(tlc)) {
    const ours = checkWithCounterpoint(files, evaluation)
    if (ours.verdict === tlc.verdict && ours.distinct === tlc.distinct) continue
    if (isDocumentedDifference(tlc, ours) || dependsOnSearchOrder(oracle, tlc, ours, evaluation, createFiles(text, configuration))) continue
    const results = `TLC: ${JSON.stringify(tlc)}\n${evaluation}: ${JSON.stringify(ours)}`
    return { tlc: tlc.verdict, disagreement: `seed ${seed}\n${results}\n${files['Test.tla']}${files['Test.cfg']}` }
  }
  return { tlc: tlc.verdict, disagreement: null }
}

/** Compares an algorithm with what TLC finds in its official translation, which must also load without a warning about PlusCal. */
function compareAlgorithm(oracle: Tlc, seed: number): OracleComparison {
  const random = seeded(seed)
  const claim = pickOne(random, ['', 'CHECK_DEADLOCK FALSE', 'CHECK_DEADLOCK FALSE', 'CHECK_DEADLOCK FALSE PROPERTY Termination'])
  const module = formatModule('Test', pickOne(random, generateAlgorithm(random)))
  const translated = oracle.translate(module)
  // The official translator fails to add some of the labels that precede a `with`.
  if (translated === null) return { tlc: 'inconclusive', disagreement: null }
  const filesWith = (text: string): Record<string, string> => ({ 'Test.tla': text, 'Test.cfg': `SPECIFICATION Spec ${claim}` })
  const tlc = oracle.check(filesWith(translated))
  const { message } = checkWithCounterpoint(filesWith(translated), 'strict')
  for (const evaluation of listEvaluations(tlc)) {
    const ours = checkWithCounterpoint(filesWith(module), evaluation)
    const isSame = (ours.verdict === tlc.verdict && ours.distinct === tlc.distinct) || isDocumentedDifference(tlc, ours)
    if (isSame && !message.includes('PlusCal')) continue
    const results = `TLC: ${JSON.stringify(tlc)}\n${evaluation}: ${JSON.stringify(ours)}\n${message}`
    return { tlc: tlc.verdict, disagreement: `seed ${seed}\n${results}\n${module}${claim}` }
  }
  return { tlc: tlc.verdict, disagreement: null }
}

/** Counterpoint rejects `{1, "a"}` and `Seq(1)` when it builds them, and TLC only when it uses them. */
function isUnusedIllTypedSet(answer: string, message: string): boolean {
  return message.includes('have different types') || (answer.includes('Seq(') && message.includes('expected a set'))
}

/** A liveness property is inconclusive if no fair execution stays inside the constraints or satisfies the premises, whereas TLC reports that it holds. */
function isDocumentedDifference(tlc: OracleOutcome, ours: OracleOutcome): boolean {
  return tlc.verdict === 'holds' && ours.verdict === 'inconclusive' && /no fair|would hold vacuously/i.test(ours.message)
}

/** Whether one tool found a violation and the other an error, and the first also fails when it has nothing to violate. */
function dependsOnSearchOrder(
  oracle: Tlc,
  tlc: OracleOutcome,
  ours: OracleOutcome,
  evaluation: Evaluation,
  unclaimed: Record<string, string>,
): boolean {
  const files = { ...unclaimed, 'Test.cfg': (unclaimed['Test.cfg'] as string).replace('CHECK_DEADLOCK TRUE', 'CHECK_DEADLOCK FALSE') }
  if (tlc.verdict === 'violated' && ours.verdict === 'error') return oracle.check(files).verdict === 'error'
  return tlc.verdict === 'error' && ours.verdict === 'violated' && checkWithCounterpoint(files, evaluation).verdict === 'error'
}
