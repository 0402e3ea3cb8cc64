import { describe, expect, it } from 'vitest'
import { canonicalKey } from '../../../core/json.ts'
import { type Random, seeded } from '../../../core/random.ts'
import { effort } from '../../../core/testing/effort.ts'
import { check, type Disk, defineModel, disk, ids, type Model, network, perId, program } from '../../index.ts'
import { type DiskCall, type DiskImage, ReferenceDisk } from '../../testing/disk-reference.ts'
import { referenceExplore } from '../../testing/reference.ts'

type Options = Parameters<typeof disk<string>>[0]
type Step = (files: Disk<string>, notes: string[]) => unknown

/** Runs the steps in order until a crash, which runs `recover`. Returns the notes and files of each state after a crash. */
function collectCrashes(options: Options, steps: readonly Step[], recover: Step = () => {}): string[] {
  const seen = new Set<string>()
  const model = defineModel({
    name: 'script',
    about: '',
    state: () => ({ disk: disk<string>({ crashes: 1, ...options }), next: 0, notes: [] as string[] }),
    actions: (on) => ({
      run: on.action({ when: (s) => s.next in steps, then: (s) => steps[s.next++]?.(s.disk, s.notes) }),
      crash: on.crash('disk', {
        then: (s) => {
          s.next = -1
          recover(s.disk, s.notes)
        },
      }),
    }),
    properties: (on) => ({
      observed: on.always((s) => {
        const image = Object.fromEntries(s.disk.list().map((path) => [path, s.disk.read(path)]))
        if (s.next < 0) seen.add([...s.notes, formatImage(image)].join(' '))
        return true
      }),
    }),
  })
  // The property has a side effect, so it must run in every state.
  expect(check(model, { memoize: false, checkPurity: false })).toMatchObject({ limit: null, violations: [], warnings: [] })
  return [...seen].sort()
}

function formatImage(image: DiskImage): string {
  return canonicalKey(image).replaceAll('"', '')
}

function generateCall(random: Random, image: DiskImage): DiskCall {
  const paths = ['a', 'a', 'b', 'd/c']
  const path = paths[random(4)] as string
  const position = random((image[path]?.length ?? 0) + 1)
  const write: DiskCall = ['write', path, position, `v${random(2)}`]
  if (!(path in image)) return write
  const others: DiskCall[] = [
    ['truncate', path, position],
    ['rename', path, paths.filter((other) => other !== path).at(-random(2)) as string],
    ['remove', path],
    ['sync', path],
    ['syncDirectory', random(2) === 0 ? '.' : 'd'],
  ]
  return others[random(8)] ?? write
}

describe('a crash', () => {
  it('leaves the files that brute force finds, whether a script is one step or many', { tags: 'slow' }, () => {
    const random = seeded(Number(process.env['FUZZ_SEED'] ?? 1))
    for (let run = 0; run < effort(30); run++) {
      const options = { atomicWrites: random(2) === 0 }
      const reference = new ReferenceDisk(!options.atomicWrites)
      const images = [['{}']]
      const calls = ids(7).map(() => {
        const call = generateCall(random, reference.image)
        reference.call(call)
        images.push([...new Set(reference.listCrashImages().map(formatImage))])
        return call
      })
      const execute = (files: Disk<string>, [method, ...args]: DiskCall): unknown => Reflect.apply(files[method], files, args)
      const steps = calls.map(
        (call, i): Step =>
          (files, notes) => {
            execute(files, call)
            notes[0] = `${i + 1}`
          },
      )
      const numbered = images.flatMap((some, i) => some.map((image) => (i === 0 ? image : `${i} ${image}`)))
      expect(collectCrashes(options, steps), calls.join('; ')).toEqual(numbered.sort())
      const whole: Step = (files) => calls.map((call) => execute(files, call))
      expect(collectCrashes(options, [whole]), calls.join('; ')).toEqual([...new Set(images.flat())].sort())
    }
  })

  it('can leave an empty file, a hole or a mixture of versions after writeFile', () => {
    expect(collectCrashes({ initial: { f: ['a', 'b'] }, atomicWrites: true }, [(files) => files.writeFile('f', ['x', 'y'])])).toEqual(
      ['', 'a,b', 'a,y', 'corrupt,y', 'x,b', 'x,y', 'x'].map((records) => `{f:[${records}]}`),
    )
  })

  const overwrite: Step = (files, notes) => {
    files.write('f', 0, 'new')
    notes.push('before')
    files.sync('./f')
    notes.push('after')
  }

  it('inside a sync keeps the earlier assignments and skips the later ones', () => {
    expect(collectCrashes({ initial: { f: ['old'] } }, [overwrite])).toEqual([
      'before after {f:[new]}',
      'before {f:[corrupt]}',
      'before {f:[new]}',
      'before {f:[old]}',
      '{f:[old]}',
    ])
  })

  it('interrupts the handler of an earlier crash', () => {
    expect(collectCrashes({ initial: { f: ['old'] }, crashes: 2 }, [], overwrite)).toContain('before before after {f:[new]}')
  })

  it('stops a finally block from changing the disk', () => {
    const step: Step = (files, notes) => {
      try {
        overwrite(files, notes)
      } finally {
        files.remove('f')
      }
    }
    expect(collectCrashes({ initial: { f: ['old'] } }, [step]).filter((one) => one.endsWith('{}'))).toEqual(['before after {}'])
  })

  it('stops the check if the model swallows its error', () => {
    const step: Step = (files, notes) => {
      try {
        overwrite(files, notes)
      } catch {
        notes.push('caught')
      }
    }
    expect(() => collectCrashes({}, [step])).toThrow('catches the error with which a crash ends the step')
  })
})

it('copies records on reads and writes, without warnings about shared objects', () => {
  const model = defineModel({
    name: 'copies',
    about: '',
    state: () => ({ disk: disk<{ terms: number[] }>({ initial: { f: [{ terms: [] }] }, crashes: 1 }), memory: { terms: [] as number[] } }),
    actions: (on) => ({
      save: on.action({
        when: (s) => s.memory.terms.length === 0,
        then: (s) => {
          s.disk.append('f', s.memory, s.memory)
          s.memory.terms.push(1)
        },
      }),
      crash: on.crash('disk', {
        then: (s) => {
          s.memory = s.disk.read('f')[0] as typeof s.memory
          s.memory.terms.push(2)
        },
      }),
    }),
    properties: (on) => ({ unchanged: on.always((s) => s.disk.read('f').every((one) => one === 'corrupt' || one.terms.length === 0)) }),
  })
  expect(check(model)).toMatchObject({ verdict: 'holds', warnings: [] })
})

describe('a failed sync', () => {
  const collectAfterFailure = (next: Step): string[] => {
    const fail: Step = (files, notes) => {
      files.write('f', 0, 'new')
      if (!files.sync('f')) notes.push('failed')
    }
    const all = collectCrashes({ initial: { f: ['old'] }, syncFailures: 1, atomicWrites: true }, [fail, next])
    return all.flatMap((one) => /^failed (\w.*)/.exec(one)?.[1] ?? [])
  }

  it('lets a retry succeed without writing', () => {
    expect(collectAfterFailure((files, notes) => notes.push(`${files.sync('f')}`))).toEqual(['true {f:[new]}', 'true {f:[old]}'])
  })

  it('leaves lost records readable until they are evicted', () => {
    expect(collectAfterFailure((files, notes) => notes.push(...files.read('f')))).toEqual([
      'new {f:[new]}',
      'new {f:[old]}',
      'old {f:[old]}',
    ])
  })

  it('is repaired by writing the records again', () => {
    const rewrite: Step = (files, notes) => {
      files.write('f', 0, 'new')
      notes.push(`${files.sync('f')}`)
    }
    expect(collectAfterFailure(rewrite)).toEqual(['true {f:[new]}'])
  })
})

describe('one disk per node', () => {
  const requests = ids(2).flatMap((from) => ids(2).map((to) => ({ from, to, message: 'request' })))
  const voting = defineModel({
    name: 'voting',
    about: '',
    constants: { crashes: 1 },
    bugs: { 'reply-first': 'A node replies before it syncs its vote' },
    state: (c) => ({
      disk: disk<{ votedFor: number }>({ nodes: 2, crashes: c.crashes, initial: () => ({ log: [] }) }),
      net: network<string>({ nodes: 2, initial: requests }),
      hasVoted: [false, false],
    }),
    actions: (on, _, bug) => ({
      vote: on.receive('net', {
        when: (s, to, message) => message === 'request' && !s.hasVoted[to],
        then: (s, to, _message, from) => {
          s.hasVoted[to] = true
          s.disk[to].append('log', { votedFor: from })
          if (bug('reply-first')) s.net.send(to, from, 'grant')
          s.disk[to].sync('log')
          if (!bug('reply-first')) s.net.send(to, from, 'grant')
        },
      }),
      crash: on.crash('disk', {
        then: (s, node) => {
          s.hasVoted[node] = s.disk[node].read('log').some((record) => record !== 'corrupt')
        },
      }),
    }),
    properties: (on) => ({
      oneVote: on.always((s) => {
        const grants = ids(2).flatMap((to) => s.net.pending(to).filter(({ message }) => message === 'grant'))
        return new Set(grants.map(({ from }) => from)).size === grants.length
      }),
    }),
    symmetry: () => ({ ids: ids(2), in: { disk: { votedFor: 'id' }, net: {}, hasVoted: perId() } }),
  })

  it.each(['bfs', 'dfs', 'simulate'] as const)('finds a reply before the sync with %s, and names the write', (strategy) => {
    const [violation] = check(voting, { bugs: ['reply-first'], strategy, seed: 1 }).violations
    expect(violation?.trace.steps.flatMap(({ args }) => args).join()).toMatch(/sync log: crash,write log\[0\]: (lost|torn)/)
  })

  it('has the states that the reference explorer finds, and fewer with symmetry', { tags: 'slow' }, () => {
    const { distinct } = referenceExplore(program(voting))
    expect(check(voting)).toMatchObject({ verdict: 'holds', distinct, warnings: [] })
    const reduced = check(voting, { symmetry: true })
    expect(reduced).toMatchObject({ verdict: 'holds', warnings: [] })
    expect(reduced.distinct).toBeLessThan(distinct * 0.6)
  })

  it('says so if the disks never crash', () => {
    expect(check(voting, { constants: { crashes: 0 } }).untested).toEqual([expect.stringContaining('"disk" never crashes')])
  })
})

describe('an invalid use of a disk', () => {
  const withHandlers = (names: readonly string[]): Model =>
    defineModel({
      name: 'handlers',
      about: '',
      state: () => ({ disk: disk() }),
      actions: (on) => Object.fromEntries(names.map((name, i) => [`crash${i}`, on.crash(name as 'disk', { then: () => {} })])),
      properties: () => ({}),
    })

  it.each([
    [[], 'needs exactly one crash handler'],
    [['disk', 'disk'], 'needs exactly one crash handler'],
    [['disc'], 'needs a disk slot or processes of that name'],
  ])('is rejected for the crash handlers %j', (names, message) => {
    expect(() => check(withHandlers(names))).toThrow(message)
  })

  it.each([
    [{ crashs: 1 }, 'crashes'],
    [{ crashes: -1 }, 'must be a non-negative integer'],
    [{ nodes: 0 }, 'must be a positive integer'],
    [{ atomicWrites: 'yes' }, 'must be true or false'],
    [{ initial: new Map() }, 'must be a record of files'],
    [{ initial: { f: 'text' } }, 'use a list of records'],
  ])('is rejected for the options %j', (options, message) => {
    expect(() => disk(options as Options)).toThrow(message)
  })

  it.each<[string, Step]>([
    ['has no file "g"', (files) => files.sync('g')],
    ['"f" is a file', (files) => files.syncDirectory('f')],
    ['expected a position from 0 to 0', (files) => files.write('f', 1, 'x')],
    ['got no record', (files) => files.write('f', 0)],
    ['a disk holds only JSON', (files) => files.append('f', new Map() as never)],
    ['must be a string', (files) => files.read(0 as never)],
    ['more than 10 changes', (files) => files.append('f', ...'abcdefghijk')],
    ['unknown slot member "fsync"', (files) => (files as unknown as { fsync: unknown }).fsync],
  ])('fails with: %s', (message, step) => {
    expect(() => collectCrashes({ initial: { f: [] } }, [step])).toThrow(message)
  })
})

it('reads a record back with its keys in the order in which they were written', () => {
  const record = { z: 1, 7: 0, '~keys': [{ b: 1, a: 2 }], a: null }
  const model = defineModel({
    name: 'ordered',
    about: '',
    state: () => ({ disk: disk({ atomicWrites: true }) }),
    actions: (on) => ({
      write: on.action({ when: (s) => !s.disk.exists('log'), then: (s) => s.disk.append('log', record) }),
      crash: on.crash('disk', { then: () => {} }),
    }),
    properties: (on) => ({ same: on.sometimes((s) => JSON.stringify(s.disk.read('log')) === JSON.stringify([record])) }),
  })
  expect(check(model)).toMatchObject({ verdict: 'holds', warnings: [] })
})
