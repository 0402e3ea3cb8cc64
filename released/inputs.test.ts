import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { copyRelease, type InputFiles, overlayInputs, removeSharedInputs } from './inputs.ts'
import { compareReleases, readReleases } from './releases.ts'

type Files = Record<string, string>

function createFolder(files: Files = {}, mode = 0o644): string {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-inputs-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text, { mode })
  }
  return folder
}

function readFiles(folder: string): Files {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => statSync(join(folder, name)).isFile())
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(folder, name), 'utf8')]))
}

it('stores only new and changed inputs, and restores each release exactly, also after an input is removed and added again', () => {
  const releases: Files[] = [
    { 'inputs/a': '1', 'inputs/tla/b': '1', 'inputs/c': '1', result: 'r' },
    { 'inputs/a': '1', 'inputs/tla/b': '2', 'inputs/d': '1', result: 'r' },
    { 'inputs/a': '1', 'inputs/tla/b': '2', 'inputs/d': '1', result: 'r' },
    { 'inputs/a': '1', 'inputs/tla/b': '2', 'inputs/c': '1', 'inputs/d': '1', result: 'r' },
  ]
  let inputs: InputFiles = new Map()
  const stored = releases.map((files) => {
    const folder = createFolder(files)
    removeSharedInputs(folder, inputs)
    inputs = overlayInputs(folder, inputs)
    const copy = createFolder()
    copyRelease({ folder, inputs }, copy)
    const { 'removed-inputs.json': _, ...restored } = readFiles(copy)
    expect(restored).toEqual(files)
    return Object.keys(readFiles(folder)).sort()
  })
  expect(stored.slice(1)).toEqual([['inputs/d', 'inputs/tla/b', 'removed-inputs.json', 'result'], ['result'], ['inputs/c', 'result']])
})

it('stores an input again if it has become executable', () => {
  const files = { 'inputs/node': '#!/bin/sh' }
  const folder = createFolder(files, 0o755)
  removeSharedInputs(folder, overlayInputs(createFolder(files), new Map()))
  expect(readFiles(folder)).toEqual(files)
})

it('a release without a folder of inputs has those of the previous one', () => {
  const previous = overlayInputs(createFolder({ 'inputs/a': '1' }), new Map())
  expect(overlayInputs(createFolder(), previous)).toEqual(previous)
})

it('orders the releases that are named after commits first, and then the versions by number', () => {
  const inOrder = ['4ef28b0', '17b6742', '319a15b', '0.2.0', '0.10.0', '1.0.0']
  expect(inOrder.toReversed().sort(compareReleases)).toEqual(inOrder)
})

it('no release stores an input that it shares with the previous one', () => {
  const releases = readReleases()
  const copies = releases.flatMap(({ inputs }, i) =>
    [...inputs].flatMap(([name, file]) => {
      const earlier = releases[i - 1]?.inputs.get(name)
      const isCopy = earlier !== undefined && earlier !== file && readFileSync(earlier).equals(readFileSync(file))
      return isCopy && statSync(earlier).mode === statSync(file).mode ? [file] : []
    }),
  )
  expect(copies).toEqual([])
})
