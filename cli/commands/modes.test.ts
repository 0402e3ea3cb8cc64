import { Command } from 'commander'
import { expect, it } from 'vitest'
import type { Io } from '../io.ts'
import { runCli } from '../testing/io.ts'
import { checkModes, defineCheck } from './check.ts'
import type { Mode } from './modes.ts'
import { defineReplay, replayModes } from './replay.ts'

it.each([
  ['check', defineCheck, checkModes],
  ['replay', defineReplay, replayModes],
])('each flag of %s is accepted by some mode, and the modes name no other flag', (name, define, modes) => {
  const command = new Command(name)
  define(command, {} as Io, () => {})
  const accepted = Object.values<Mode>(modes).flatMap(({ flags }) => flags)
  expect(new Set(accepted)).toEqual(new Set(command.options.map((option) => option.attributeName())))
})

it.each([
  ['check raft --driver missing --no-symmetry', '--no-symmetry cannot be combined with --driver; remove --no-symmetry'],
  ['check raft --no-require-exhaustive --driver missing', '--driver cannot be combined with --no-require-exhaustive; remove it'],
  ['replay missing.json --driver missing --keep', '--keep cannot be combined with --driver; remove --keep'],
])('rejects "%s" before it starts the driver', async (line, message) => {
  expect(await runCli(line.split(' '))).toMatchObject({ status: 2, stdout: '', stderr: `error: ${message}\n` })
})
