/** Tests of the built-in modules. The expected values are TLC's, unless a title says otherwise. */
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { type CheckResult, check } from '../../checker/index.ts'
import { specification } from '../testing/specification.ts'

const run = (modules: string, body: string, configuration = ''): CheckResult =>
  check(specification(body, configuration, {}, { Test: modules.split(' ') }))
const assume = (modules: string, formula: string): string => run(modules, `ASSUME ${formula}`).verdict

const successor = '[p \\in (1..3) \\X (1..3) |-> p[2] = p[1] + 1]'
const chain = '[node |-> 1..3, edge |-> {<<1, 2>>, <<2, 3>>}]'

describe('an operator of a built-in module', () => {
  it.each([
    ['Bitwise', '<<12 & 10, 12 | 10, 12 ^^ 10, Not(0), Not(5), Not(8), shiftR(37, 2)>>', '<<8, 14, 6, 0, 2, 7, 9>>'],
    ['Combinatorics', '<<factorial[5], choose(5, 2), choose(2, 5)>>', '<<120, 10, 0>>'],
    ['DyadicRationals', 'Add(Half(One), Half(Half(One)))', '[num |-> 3, den |-> 4]'],
    ['DyadicRationals', '<<PrettyPrint(Half(One)), PrettyPrint(Add(Half(One), Half(One)))>>', '<<"1/2", "1">>'],
    ['FiniteSetsExt', 'FoldSet(LAMBDA x, all : Append(all, x), <<>>, {3, 1, 2})', '<<1, 2, 3>>'],
    ['FiniteSetsExt', 'kSubset(2, 1..3)', '{{1, 2}, {1, 3}, {2, 3}}'],
    ['FiniteSetsExt', '<<1..15 \\in kSubset(15, 1..40), {1} \\in kSubset(15, 1..40)>>', '<<TRUE, FALSE>>'],
    ['Functions', 'Inverse(<<7, 7, 8>>, 1..3, 7..9)', '(7 :> 1 @@ 8 :> 3 @@ 9 :> 1)'],
    ['BagsExt', 'FoldBag(LAMBDA all, x : Append(all, x), <<>>, 1 :> 2 @@ 5 :> 1)', '<<1, 1, 5>>'],
    ['BagsExt', '<<SumBag(2 :> 3 @@ 5 :> 1), ProductBag(2 :> 3 @@ 5 :> 1), ProductBag(0 :> 1 @@ 99 :> 999)>>', '<<11, 40, 0>>'],
    ['SequencesExt', 'Interleave(<<1, 2>>, <<3, 4>>)', '<<<<1>>, <<3>>, <<2>>, <<4>>>>'],
    ['SequencesExt', 'SelectInSubSeq(<<1, 2, 1, 2>>, 2, 4, LAMBDA e : e = 1)', '3'],
    ['SequencesExt', 'IndexFirstSubSeq(<<2, 3>>, <<1, 2, 3, 2, 3>>)', '2'],
    ['SequencesExt', 'ReplaceAllSubSeqs(<<9>>, <<1, 1>>, <<1, 1, 1>>)', '<<9, 1>>'],
    ['SequencesExt', '<<ReplaceAllSubSeqs("x", "", "ab"), LongestCommonPrefix({"tea", "ten"})>>', '<<"xaxb", "te">>'],
    ['SequencesExt', 'RemoveFirst(<<1, 2, 1>>, 3)', '<<1, 2, 1>>'],
    ['Relation', `{p \\in (1..3) \\X (1..3) : TransitiveClosure(${successor}, 1..3)[p]}`, '{<<1, 2>>, <<1, 3>>, <<2, 3>>}'],
    ['Relation', '<<IsTotallyOrderedUnder(<=, 1..3), IsStrictlyTotallyOrderedUnder(<=, 1..3)>>', '<<TRUE, FALSE>>'],
    ['Graphs', 'Cardinality(DirectedSubgraph([node |-> 1..2, edge |-> {<<1, 2>>, <<2, 2>>}]))', '8'],
    ['Graphs', `<<IsTreeWithRoot(${chain}, 3), IsTreeWithRoot(${chain}, 1)>>`, '<<TRUE, FALSE>>'],
    ['Json', 'ToJson(<<{2, 1}, 3 :> TRUE @@ 10 :> FALSE, <<>>>>)', String.raw`"[[1,2],{\"3\":true,\"10\":false},[]]"`],
    ['Json', 'ToJsonObject(<<1, 2>>)', String.raw`"{\"0\":1,\"1\":2}"`],
    ['SVG', 'NodeOfRingNetwork(100, 100, 60, 3, 7)', '[x |-> 45, y |-> 126]'],
  ])('of %s gives the value of %s', (module, expression, expected) => {
    expect(assume(module, `${expression} = ${expected}`)).toBe('holds')
  })

  it('is rejected with advice if it runs a command', () => {
    expect(() => assume('IOUtils', 'IOExec(<<"true">>).exitValue = 0')).toThrow(/Test.tla:3:8: IOExec is not supported; run the command/)
  })

  it('does not reveal the environment if a variable is missing', () => {
    vi.stubEnv('COUNTERPOINT_TEST_TOKEN', 'confidential')
    try {
      expect(assume('IOUtils', 'IOEnv.COUNTERPOINT_TEST_TOKEN = "confidential" /\\ "UNSET_NAME" \\notin DOMAIN IOEnv')).toBe('holds')
      expect(() => assume('IOUtils', 'IOEnv.UNSET_NAME = ""')).toThrow(/^(?!.*confidential).*UNSET_NAME/s)
    } finally {
      vi.unstubAllEnvs()
    }
  })
})

describe('a name that only some releases of a module export', () => {
  it.each([
    ['used', 'ASSUME Range(<<4>>) = {4} /\\ ToBag(<<4, 4>>) = (4 :> 2)'],
    ['defined', 'Range(s) == 1\nToBag == 2\nASSUME Range(<<4>>) + ToBag = 3'],
  ])('can be %s without a warning', (_, body) => {
    expect(run('SequencesExt', body)).toMatchObject({ verdict: 'holds', warnings: [] })
  })
})

describe('a random sample', () => {
  const fromSample = (set: string): CheckResult =>
    run('Randomization', `VARIABLE x\nInit == x \\in ${set}\nNext == UNCHANGED x\nInv == x = x`, 'INIT Init NEXT Next INVARIANT Inv')

  it.each([
    ['RandomSubset(3, 1..100)', 3],
    ['RandomSubset(99, 1..100)', 99],
    ['RandomSubset(20, [1..30 -> 1..5])', 20],
    ['{RandomElement(SUBSET (1..50))}', 1],
  ])('has the requested size and is reported: %s', (set, states) => {
    const result = fromSample(set)
    expect(result).toMatchObject({ verdict: 'holds', distinct: states })
    expect(result.untested.join()).toMatch(/Test.tla:4:\d+: Random\w+ took one fixed sample/)
  })

  it('is not reported if it omits nothing', () => {
    expect(fromSample('RandomSubset(5, {1, 2})')).toMatchObject({ verdict: 'holds', distinct: 2, untested: [] })
  })

  it('depends only on the value of the arguments, unlike in TLC', () => {
    expect(assume('Randomization', 'RandomSubset(3, 1..100) = RandomSubset(3, {n \\in 0..100 : n > 0})')).toBe('holds')
    expect(assume('Randomization', 'RandomSetOfSubsets(4, 2, 1..9) \\subseteq SUBSET (1..9)')).toBe('holds')
  })

  const counting = (definitions: string, step: string): CheckResult =>
    run(
      'Randomization',
      `VARIABLE x\n${definitions}\nInit == x = 0\nNext == x' = ${step}\nInv == x < 200`,
      'INIT Init NEXT Next INVARIANT Inv',
    )

  it('makes the check inconclusive if a step draws it, since TLC would draw again', () => {
    expect(counting('Draw(n) == RandomElement(1..n)', 'Draw(100)').verdict).toBe('inconclusive')
  })

  it('does not make the check inconclusive if it defines a constant', () => {
    expect(counting('Drawn == RandomElement(1..100)', 'Drawn').verdict).toBe('holds')
  })

  it('does not hide a violation', () => {
    expect(counting('', 'RandomElement(200..300)').verdict).toBe('violated')
  })
})

describe('a data file', () => {
  const directory = mkdtempSync(join(tmpdir(), 'counterpoint-library-'))
  afterAll(() => rmSync(directory, { recursive: true }))
  const pathOf = (name: string): string => join(directory, name)
  const quoted = (name: string): string => JSON.stringify(pathOf(name))
  const contentsOf = (name: string): string => readFileSync(pathOf(name), 'utf8')

  it('is read as JSON lines, skipping blank ones', () => {
    writeFileSync(pathOf('log.ndjson'), '{"a": [1, true]}\r\n\n"b"\n')
    expect(assume('Json', `ndJsonDeserialize(${quoted('log.ndjson')}) = <<[a |-> <<1, TRUE>>], "b">>`)).toBe('holds')
  })

  it.each([
    ['1\n{"a": [null]}', /bad.ndjson:2: \$\.a\[0\] is null, which has no TLA\+ value/],
    ['1e30', /bad.ndjson:1: \$ is 1e\+30/],
    ['1\n2\n{', /bad.ndjson:3: invalid JSON/],
  ])('is rejected with the line of %j', (text, message) => {
    writeFileSync(pathOf('bad.ndjson'), text)
    expect(() => assume('Json', `ndJsonDeserialize(${quoted('bad.ndjson')}) = <<>>`)).toThrow(message)
  })

  it('may contain fractions, which equal only themselves and cannot be used in arithmetic', () => {
    writeFileSync(pathOf('times.json'), '[1.5, 1.50, 1.25, 2.0, -1e-7]')
    const about = (formula: string): string => assume('Json Reals', `LET t == JsonDeserialize(${quoted('times.json')}) IN ${formula}`)
    expect(about('t[1] = t[2] /\\ t[1] # t[3] /\\ t[1] # 1 /\\ t[4] = 2 /\\ t[1] \\notin Int /\\ t[5] \\in Real')).toBe('holds')
    expect(about('ToJson(t) = "[1.5,1.5,1.25,2,-1e-7]"')).toBe('holds')
    expect(() => about('t[1] < 2')).toThrow(/Test\.tla:\d+:\d+: expected a number, found 1\.5/)
  })

  it('is reported if it is missing', () => {
    expect(() => assume('Json', `JsonDeserialize(${quoted('missing.json')}) = 1`)).toThrow(/missing.json was not found/)
  })

  it('is replaced if this process created it', () => {
    for (const n of [1, 2]) expect(assume('Json', `JsonSerialize(${quoted('new/out.json')}, [n |-> ${n}])`)).toBe('holds')
    expect(contentsOf('new/out.json')).toBe('{"n":2}')
  })

  it('is never modified if something else created it', () => {
    writeFileSync(pathOf('theirs'), '[1]')
    symlinkSync(pathOf('theirs'), pathOf('link'))
    for (const name of ['theirs', 'link']) {
      expect(() => assume('Json', `JsonSerialize(${quoted(name)}, <<2>>)`)).toThrow(/already exists/)
      expect(() => assume('CSV', `CSVWrite("%1$s", <<2>>, ${quoted(name)})`)).toThrow(/already exists/)
    }
    expect(assume('Json', `JsonSerialize(${quoted('theirs')}, <<1>>)`)).toBe('holds')
    expect(contentsOf('theirs')).toBe('[1]')
  })

  it('is read again after each write', () => {
    const [write, count] = [`CSVWrite("%2$s;%1$s", <<1, "a">>, ${quoted('rows.csv')})`, `CSVRecords(${quoted('rows.csv')})`]
    expect(run('CSV', `Count(n) == ${count} = n\nASSUME Count(0) /\\ \\A i \\in 1..2 : ${write} /\\ Count(i)`).verdict).toBe('holds')
    expect(contentsOf('rows.csv')).toBe('"a";1\n"a";1\n')
  })

  it('gets one line for each step that writes to it', () => {
    const write = `CSVWrite("%1$s", <<x>>, ${quoted('steps.csv')})`
    const body = `VARIABLES x, y\nInit == x = 0 /\\ y \\in 1..3\nNext == x < 2 /\\ ${write} /\\ x' = x + 1 /\\ UNCHANGED y`
    expect(run('CSV', body, 'INIT Init NEXT Next CHECK_DEADLOCK FALSE').distinct).toBe(9)
    expect(contentsOf('steps.csv')).toBe('0\n0\n0\n1\n1\n1\n')
  })
})
