/** Reads trace files together with their models, and writes them atomically. */

import { existsSync } from 'node:fs'
import { basename, dirname, relative, resolve, sep } from 'node:path'
import type { TraceDocument } from '../../api/traces.ts'
import type { CheckResult, Model } from '../../checker/index.ts'
import { reportedFindings } from '../../checker/internal.ts'
import { isUserError, UserError } from '../../core/errors.ts'
import { launcher } from '../../core/launcher.ts'
import type { AdaptedReplay } from '../../traces/document/adapt-trace.ts'
import { writeTrace } from '../../traces/document/format.ts'
import { readTrace } from '../../traces/document/read-trace.ts'
import { replay } from '../../traces/document/replay.ts'
import type { Drawable } from '../../traces/drawing/drawable.ts'
import { selfContained, storedDrawable } from '../../traces/drawing/drawable.ts'
import type { Io } from '../io.ts'
import { chooseRecordedModel, type LoadedModel, loadBundledModel, loadModel } from '../loading/load-model.ts'
import { mapModelPath, parseBareOptions } from '../loading/specification-name.ts'
import { type InputFile, isStdout, readText, resolveRelativeTo, saveText, validateOutputs, validateTraceNames } from '../output/files.ts'
import type { CheckRequest } from '../output/reproduce.ts'

interface TraceInputs {
  /** The files that were read, which outputs must not overwrite. */
  readonly reads: readonly InputFile[]
}

export type OpenedTrace = AdaptedReplay & TraceInputs
export type OpenedDrawing = Drawable & TraceInputs

/**
 * Reads a trace, loads its model, and re-executes it. Falls back to the drawing data stored in the trace if its model is missing or no
 * longer allows it.
 * @param override the model to use instead of the one that the trace names
 */
export async function openDrawing(file: string, cwd: string, override: string | undefined): Promise<OpenedTrace | OpenedDrawing> {
  const trace = readDocument(file, cwd)
  if (trace.driver !== undefined && override !== undefined)
    throw new UserError(
      'bad-option',
      `${file} is a trace of real nodes, which has no model; remove ${parseBareOptions(override) === null ? '--model' : 'the TLA+ options'}`,
    )
  const ofRealNodes = trace.driver === undefined ? null : storedDrawable(trace)
  if (ofRealNodes !== null) return { ...ofRealNodes, reads: [['trace', file]] }
  try {
    return replayLoaded(await loadTrace(trace, file, cwd, override))
  } catch (error) {
    const prefix = `${file}: `
    const recorded = override === undefined && isUserError(error) ? storedDrawable(trace, error.message.replace(prefix, '')) : null
    if (recorded === null) throw error
    return { ...recorded, reads: [['trace', file]] }
  }
}

export function readDocument(file: string, cwd: string): TraceDocument {
  return readTrace(readText(file, cwd, `the path of a trace saved with ${launcher()} check MODEL --out FILE`), file)
}

/** A trace and its model, before the steps are executed. */
export interface LoadedTrace extends TraceInputs {
  /** The path of the trace, as the user wrote it. */
  readonly file: string
  readonly trace: TraceDocument
  readonly model: Model
}

/** Loads the model of a trace that was read from `file`, or else `override`. */
export async function loadTrace(trace: TraceDocument, file: string, cwd: string, override: string | undefined): Promise<LoadedTrace> {
  const { model, file: modelFile } = await loadModelOfTrace(trace, file, cwd, override)
  const reads: readonly InputFile[] = [
    ['trace', file],
    ['model', modelFile],
  ]
  return { file, trace, model, reads }
}

/** Executes a trace in its model, and names the file in errors. */
export function replayLoaded({ file, trace, model, reads }: LoadedTrace, execute: typeof replay = replay): OpenedTrace {
  try {
    return { ...execute(model, trace), reads }
  } catch (error) {
    throw isUserError(error) ? new UserError(error.code, `${file}: ${error.message}`) : error
  }
}

/** The outcome of saving several traces. */
export interface SavedTraces {
  /** The files that were written. */
  readonly written: readonly string[]
  /** The error that stopped the remaining files from being written. */
  readonly failure?: unknown
}

/** Writes a trace, with enough data to draw it even after its model has changed. */
export function saveTrace(
  trace: TraceDocument,
  file: string,
  io: Io,
  { model, file: modelFile }: Pick<LoadedModel, 'model' | 'file'>,
): void {
  saveText(writeTrace(selfContained(replay(model, linkModel(trace, resolve(io.cwd, file), modelFile)))), file, io)
}

/** Returns the trace with the path of its model, relative to the absolute path `file`. `modelFile` is null for a bundled model. */
export function linkModel(trace: TraceDocument, file: string, modelFile: string | null): TraceDocument {
  if (modelFile === null) return trace
  const path = mapModelPath(modelFile, (absolute) => relative(dirname(file), absolute))
  return { ...trace, file: path.split(sep).join('/') }
}

/**
 * Saves the traces of a check: the first to `out`, the others with the suffixes -2, -3 and so on. Returns an error instead of throwing it.
 */
export function saveTraces(result: CheckResult, out: string | undefined, io: Io, loaded: LoadedModel): SavedTraces {
  if (out === undefined) return { written: [] }
  const written: string[] = []
  try {
    for (const [i, { trace, part }] of reportedFindings(result).entries()) {
      const file = i === 0 || isStdout(out) || out === '/dev/null' ? out : addNumber(out, i + 1)
      if (i > 0) validateOutputs([['--out', file, 'trace']], [['model', loaded.file]], io.cwd)
      saveTrace({ ...trace, part }, file, io, loaded)
      written.push(file)
    }
    return { written }
  } catch (failure) {
    return { written, failure }
  }
}

/** Throws if one of the further traces of `saveTraces` would overwrite a file of another kind. */
export function validateNumberedTraces({ out, maxViolations = 1 }: CheckRequest, io: Io): void {
  if (out === undefined || isStdout(out) || out === '/dev/null' || maxViolations === 1) return
  const isNumbered = (name: string): boolean => {
    const number = Number(/-(\d+)(?:\.[^.]*)?$/.exec(name)?.[1])
    return number >= 2 && number <= maxViolations && name === addNumber(basename(out), number)
  }
  validateTraceNames(dirname(out), isNumbered, io.cwd)
}

/** Returns `file`, with a numeric suffix if needed to avoid an existing file. */
export function findUnusedName(file: string, cwd: string): string {
  let name = file
  for (let i = 2; existsSync(resolve(cwd, name)); i++) name = addNumber(file, i)
  return name
}

function addNumber(file: string, number: number): string {
  return file.replace(/(\.[^./\\]*)?$/, `-${number}$1`)
}

/** Returns the model file that a trace names, or else `override`. It is empty for a trace's own bundled model. */
export function chooseModelOfTrace(trace: TraceDocument, file: string, cwd: string, override: string | undefined): string {
  return chooseRecordedModel(trace.file === undefined ? '' : resolveRelativeTo(file, trace.file, cwd), override, cwd)
}

/**
 * Loads the model that a trace names, or else `override`.
 * @throws UserError if it cannot be loaded, or the trace is of real nodes
 */
export async function loadModelOfTrace(
  trace: TraceDocument,
  file: string,
  cwd: string,
  override: string | undefined,
): Promise<LoadedModel> {
  if (trace.driver !== undefined)
    throw new UserError(
      'bad-trace',
      `${file}: the trace was found on real nodes of ${trace.driver.name}; give the driver's command with --driver`,
    )
  const name = chooseModelOfTrace(trace, file, cwd, override)
  if (override !== undefined) return loadModel(name, cwd)
  try {
    if (trace.file === undefined) return await loadBundledModel(trace.model)
    return await loadModel(name, cwd)
  } catch (error) {
    throw isUserError(error)
      ? new UserError('bad-trace', `${file}: the trace's model cannot be loaded: ${error.message}; or specify the model file with --model`)
      : error
  }
}
