/**
 * `npm run bench:smallest`: tests whether each known bug also appears with constants smaller than those it declares, and updates
 * docs/models/smallest.md after each bug. Arguments such as `raft` or `raft/commit-on-half` select bugs; the other rows stay unchanged.
 */
import { existsSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { writeFileAtomically } from '../api/traces.ts'
import type { Model } from '../checker/index.ts'
import { models } from '../models/index.ts'
import { type ConstantChange, type MinimalityReport, smallerConstants } from '../models/testing/smaller-constants.ts'

/** The limits of each search. */
const limits = { maxStates: 20_000_000, timeMs: 600_000 }

const selection = process.argv.slice(2)
const file = resolve(import.meta.dirname, '../docs/models/smallest.md')
const all = models.flatMap((model) => Object.keys(model.bugs).map((bug) => ({ model, bug })))
const rows = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []
writeFileAtomically(file, renderPage())
for (const { model, bug } of all) {
  if (selection.length > 0 && !selection.includes(model.name) && !selection.includes(`${model.name}/${bug}`)) continue
  process.stderr.write(`${model.name}, ${bug} ...\n`)
  rows.unshift(formatRow(model, bug, smallerConstants(model, bug, limits)))
  writeFileAtomically(file, renderPage())
}

/** Returns the most recent row for the bug and its current constants, or a placeholder. */
function latestRow(model: Model, bug: string): string {
  const row = rows.find((line) => line.startsWith(rowPrefix(model, bug)))
  return row ?? `${rowPrefix(model, bug)}- | - | not looked at yet |`
}

function formatRow(model: Model, bug: string, smaller: MinimalityReport): string {
  return `${rowPrefix(model, bug)}${smaller.distinct.toLocaleString('en')} | ${formatChanges(smaller.tried)} | ${formatOutcome(smaller)} |`
}

/** Returns the first three cells of a row: the model, the bug and its constants. */
function rowPrefix(model: Model, bug: string): string {
  const bugConstants = Object.entries(model.bugs[bug]?.constants ?? {}).map(([constant, value]) => ({ constant, value }))
  return `| [${model.name}](${model.name}.md) | [${bug}](${model.name}.md#${bug}) | ${formatChanges(bugConstants)} | `
}

function formatOutcome({ tried, found, undecided }: MinimalityReport): string {
  if (found.length > 0) return `shows with ${formatChanges(found)}`
  if (undecided.length > 0) return `undecided at ${formatChanges(undecided)}`
  return tried.length > 0 ? 'no smaller constants show it' : 'there are none smaller'
}

function formatChanges(changes: readonly ConstantChange[]): string {
  return changes.length === 0 ? '-' : changes.map(({ constant, value }) => `\`${constant}=${value}\``).join(', ')
}

function renderPage(): string {
  return `${[
    '# The smallest constants of each known bug',
    '',
    'This page is written by `npm run bench:smallest`.',
    '',
    'Each known bug is looked for at constants smaller than those that it brings, one of them changed at a time: a number to each lower value, a',
    'flag to its other value, and a choice of what clients do (`clients`, `workload`) to each other one. The other choices say which protocol is',
    'checked and what is asked of it; none is smaller than another. The corrected model has to hold there, and must not have more states: for',
    'some numbers, 0 stands for "without a bound". With a flag or a choice changed, which have no order of their own, it must have fewer. A',
    'number that the bug leaves at its default, and that makes no difference to the corrected model, is left alone.',
    'Searches are breadth-first and exhaustive, for the property that the bug violates.',
    '',
    `A search ends undecided after ${limits.maxStates.toLocaleString('en')} states, or ${limits.timeMs / 60_000} minutes. \`models/smallest.exhaustive.test.ts\` does all this anew: with each test`,
    'run where the corrected model has at most 2,000 states, and for all bugs with `npm run catalogue`.',
    '',
    '| model | bug | constants | states of the corrected model | smaller ones | outcome |',
    '|---|---|---|---|---|---|',
    ...all.map(({ model, bug }) => latestRow(model, bug)),
  ].join('\n')}\n`
}
