import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { targets } from '../api/drivers.ts'
import type { Io, Output } from '../cli/io.ts'
import { run } from '../cli/run.ts'

const root = resolve(import.meta.dirname, '..')
/** Every page except those that are generated from the models or the doc comments. `site/` has the files of its dependencies. */
const pages = [
  'README.md',
  ...readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' }).flatMap((name) =>
    name.endsWith('.md') && !/^(models|api|site)\//.test(name) ? [`docs/${name}`] : [],
  ),
]

interface Snippet {
  readonly page: string
  readonly file: string
  readonly text: string
}

const snippets = pages.flatMap((page): Snippet[] =>
  [...readFileSync(join(root, page), 'utf8').matchAll(/^```(?:ts|js|edn|jsonl|csv) file=(\S+)\n(.*?)^```$/gms)].map(
    ([, file = '', text = '']) => ({
      page,
      file,
      text,
    }),
  ),
)

const models = snippets.filter(({ file, text }) => file.endsWith('.ts') && !text.includes('defineSpec'))

/** A command shown in the manual, with its complete output. */
interface Transcript {
  readonly page: string
  readonly command: string
  readonly output: string
  /** The closest earlier command on the page that writes a trace file read by this command. */
  readonly before: string | undefined
}

const transcripts = pages.flatMap((page): Transcript[] => {
  const text = readFileSync(join(root, page), 'utf8')
  const shown = text.matchAll(/^```\n\$ (?:npm start -s --|counterpoint) ([^\n]*)\n(.*?)^```$/gms)
  return [...shown].map(({ 1: command = '', 2: output = '', index }) => {
    const saved = [...text.slice(0, index).matchAll(/^counterpoint (check .* --out (\S+\.json))$/gm)]
    return { page, command, output, before: saved.findLast(([, , file = '']) => words(command).includes(file))?.[1] }
  })
})

/** The `check --witness` commands that the manual gives for its own models. */
const witnesses = pages.flatMap((page) =>
  [...readFileSync(join(root, page), 'utf8').matchAll(/`counterpoint (check \.\/\S+ --witness \w+)`/g)].map(([, command = '']) => ({
    page,
    command,
  })),
)

/** Set by `npm run docs -- transcripts`, which updates the transcripts in the pages instead of comparing them. */
const isWriting = process.env['TRANSCRIPTS'] === 'write'

/**
 * Returns whether to run a transcript's command. Output that depends on a server version or on timing is regenerated but
 * never compared.
 */
function isRun({ command }: Transcript): boolean {
  // tutorials.servers.test.ts compares these, since they need a server and a client library.
  if (/job-nodes|comments-cluster/.test(command)) return false
  const [, on] = /^(?:replay|fuzz) .*--on ([\w-]+)(?: |$)/.exec(command) ?? []
  const target = targets.find(({ name }) => name === on)
  if (target !== undefined) return target.missing() === null && (isWriting || target.isInProcess === true)
  return isWriting || !/^(maelstrom|database) /.test(command)
}

describe('the manual', () => {
  let folder = ''
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'counterpoint-docs-'))
    for (const { file, text } of snippets) writeFileSync(join(folder, file), text)
    symlinkSync(join(root, 'examples'), join(folder, 'examples'))
  })
  afterAll(() => rmSync(folder, { recursive: true }))

  it('contains the expected model snippets', () => {
    expect(snippets.map(({ file }) => file)).toEqual(
      expect.arrayContaining(['token-ring.ts', 'ping.ts', 'stale-cache.ts', 'lost-update.ts']),
    )
  })

  it('uses each file name once, because all pages share one directory', () => {
    const names = snippets.map(({ file }) => file)
    expect(names).toEqual([...new Set(names)])
  })

  it('lists every page in its index', () => {
    const index = readFileSync(join(root, 'docs/README.md'), 'utf8')
    const listed = [...pages, ...readdirSync(join(root, 'docs/api')).map((name) => `docs/api/${name}`)]
    expect(listed.filter((page) => !page.endsWith('README.md') && !index.includes(`(${page.replace('docs/', '')})`))).toEqual([])
  })

  it.each(pages.filter((page) => /reference\/(?!commands|glossary)/.test(page)))('%s has the order of a reference page', (page) => {
    const headings = readFileSync(join(root, page), 'utf8').match(/(?<=^## ).*/gm) ?? []
    const kinds = headings.map((heading) => (['Example', 'Options', 'Limits'].includes(heading) ? heading : 'contract'))
    expect(kinds.join(' ')).toMatch(/^Example( contract)+( Options)?( Limits)?$/)
  })

  it.each(models)('$page: $file is a model that can be checked', { tags: 'slow' }, async ({ file }) => {
    const lines: string[] = []
    const status = await run(['check', `./${file}`], io(folder, lines))
    expect(lines.join('')).toContain('reproduce: counterpoint check')
    expect(status).toBe(['backup.ts', 'lost-update.ts', 'primary-backup.ts', 'seats.ts'].includes(file) ? 1 : 0)
  })

  it.each(witnesses)('$page: $command shows a witness', async ({ command }) => {
    const lines: string[] = []
    expect(await run(words(command), io(folder, lines))).toBe(0)
    expect(lines.join('')).toContain(' is witnessed')
  })

  it.each(transcripts.filter(isRun))('$page: $command prints the documented output', { tags: 'slow' }, async (transcript) => {
    const { page, command, output, before } = transcript
    const lines: string[] = []
    if (before !== undefined) await run(words(before), io(folder, []))
    await run(words(command), io(folder, lines))
    // The replay string of a system is long, and depends on the version of zlib.
    const printed = keepMeasurements(lines.join('').replace(/ s1\.[\w-]+/, ' s1.…'), output)
    if (isWriting) {
      const path = join(root, page)
      writeFileSync(
        path,
        readFileSync(path, 'utf8').replace(`${command}\n${output}\`\`\``, () => `${command}\n${printed}\`\`\``),
      )
    } else expect(printed).toBe(output)
  })

  it('ignores measurements and their effect on wrapping, but no other difference', () => {
    const documented = 'a  b\n\n0.20 s, 1,454 states/s; 363 model\n  calls\n'
    expect(keepMeasurements('a  b\n\n0.02 s, 14,540 states/s; 363\n  model calls\n', documented)).toBe(documented)
    for (const changed of [documented.replace('363', '364'), documented.replace('a  b', 'a b')])
      expect(keepMeasurements(changed, documented)).toBe(changed)
  })

  it('has transcripts for verifying histories, using a custom specification and computing a table', () => {
    expect(transcripts.map(({ command }) => command)).toEqual(
      expect.arrayContaining([
        'verify examples/stale-read.edn',
        'verify bag.edn --model ./bag.ts',
        'verify register.edn --model register',
        'check ./counter.ts --table',
      ]),
    )
  })

  it('quotes examples/lost-update.ts verbatim', () => {
    const shown = snippets.find(({ file }) => file === 'lost-update.ts')?.text
    expect(shown).toBe(readFileSync(join(root, 'examples/lost-update.ts'), 'utf8'))
  })
})

const measurement = /(?:\d+\.\d+|\d+ min \d+) m?s\b|[\d,]+ states\/s|total memory: [\d.]+ \w+(?: \([\d,]+ bytes\/state\))?/g

/**
 * Replaces each printed paragraph with the documented one if only its timings and total memory differ. Their width affects wrapping, so
 * white space is ignored in paragraphs that contain them.
 */
function keepMeasurements(printed: string, documented: string): string {
  const mask = (paragraph: string): string => {
    const unwrapped = paragraph.replaceAll(/\s+/g, ' ')
    return unwrapped.search(measurement) < 0 ? paragraph : unwrapped.replaceAll(measurement, '?')
  }
  const paragraphs = documented.split('\n\n')
  return printed
    .split('\n\n')
    .map((paragraph, i) => (mask(paragraph) === mask(paragraphs[i] ?? '') ? paragraphs[i] : paragraph))
    .join('\n\n')
}

function words(command: string): string[] {
  return command.match(/'[^']*'|\S+/g)?.map((word) => word.replaceAll("'", '')) ?? []
}

/** Returns an `Io` that collects output in `lines`. Its clock is frozen, which suppresses progress output. */
function io(cwd: string, lines: string[]): Io {
  const output: Output = { write: (text) => void lines.push(text), isTTY: false, columns: 80 }
  return { stdout: output, stderr: output, env: { NO_COLOR: '1' }, cwd, now: () => 0, onInterrupt: () => () => {}, exitNow: () => {} }
}
