/** Each published workload history of elle-cli must get its known verdict. */
import { describe, expect, it } from 'vitest'
import { hasClones, skipNote } from '../core/testing/upstream.ts'
import { type WorkloadName, workloads } from '../properties/index.ts'
import { findHistory, published, withHistory } from './testing/published.ts'
import { verifyWorkloadFile, type WorkloadVerdict } from './verdicts/verify-workload.ts'

describe.skipIf(!hasClones)(`published histories of workloads${skipNote}`, () => {
  const ofWorkloads = published.flatMap(({ file, family, model, expected }) => {
    const name = model.split(' ')[0] as string
    return family === 'elle-cli' && name in workloads ? [{ file, expected, name: name as WorkloadName }] : []
  })

  const verifyPublished = (file: string): WorkloadVerdict =>
    withHistory(findHistory(`elle-cli/histories/jepsen/${file}`), verifyWorkloadFile)
  const sentences = (file: string): string[] => verifyPublished(file).decision.findings.map(({ sentence }) => sentence)

  it('include seven files', () => {
    expect(ofWorkloads).toHaveLength(7)
  })

  it.each(ofWorkloads)('get their known verdict: $file, a $name, is $expected', ({ file, expected, name }) => {
    // The histories of counters have no read.
    const accept = name === 'counter' ? ['no-reads'] : []
    const { model, decision } = withHistory(findHistory(file), (path) => verifyWorkloadFile(path, { model: name, accept }))
    expect([model, decision.verdict]).toEqual([name, expected === 'valid' ? 'holds' : 'violated'])
  })

  it('report the expected finding', () => {
    expect(sentences('bank-negative-balances.json')).toEqual(['the read at event 3 by process 0 returned -1 in account 7'])
    expect(sentences('long-fork.edn')).toEqual([
      'long fork: the read at event 1 by process 0 observed the write to key 1 but not to 2, and the read at event 3 by process 0 observed the write to 2 but not to 1; no order of the two writes explains both',
    ])
  })

  it('have their workload inferred, unless they contain only adds', () => {
    const files = ['bank.edn', 'bank.json', 'set.edn', 'long-fork.edn', 'bank-negative-balances.json']
    expect(files.map((file) => verifyPublished(file).model)).toEqual(['bank', 'bank', 'set', 'long-fork', 'bank'])
    for (const file of ['counter.edn', 'counter.json'])
      expect(() => verifyPublished(file)).toThrow('cannot infer the workload (its operations are add); choose one with --model')
  })
})
