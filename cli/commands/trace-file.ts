/** Trace documents on disk: read with the model that they belong to, and written whole or not at all. */
import { existsSync } from 'node:fs'
import { dirname, relative, resolve, sep } from 'node:path'
import type { Drawable, Replay, TraceDocument } from '../../api/traces.ts'
import type { CheckResult } from '../../checker/index.ts'
import { foundBy } from '../../checker/search/result.ts'
import { isUserError, UserError } from '../../core/errors.ts'
import { writeTrace } from '../../traces/document/format.ts'
import { readTrace } from '../../traces/document/read-trace.ts'
import { replay } from '../../traces/document/replay.ts'
import { selfContained, storedDrawable } from '../../traces/drawing/drawable.ts'
import type { Io } from '../io.ts'
import { catalogued, type LoadedModel, loadModel } from '../loading/load-model.ts'
import { fileNamedIn, type InputFile, readText, requireOutputs, saveText } from '../output/files.ts'

interface Opened {
  /** The files that were read for it. */
  readonly reads: readonly InputFile[]
}

export type OpenedTrace = Replay & Opened
export type OpenedDrawing = Drawable & Opened

/**
 * Reads a trace, finds its model, and re-executes it.
 * @param override the model to use instead of the one that the trace names
 * @throws UserError where the file, the model or the trace is not as it should be
 */
export async function openTrace(file: string, cwd: string, override: string | undefined): Promise<OpenedTrace> {
  return executed(readDocument(file, cwd), file, cwd, override)
}

/** The same for a drawing, which a trace that its model no longer allows, or whose model is gone, may hold itself. */
export async function openDrawing(file: string, cwd: string, override: string | undefined): Promise<OpenedTrace | OpenedDrawing> {
  const trace = readDocument(file, cwd)
  try {
    return await executed(trace, file, cwd, override)
  } catch (error) {
    const prefix = `${file}: `
    const recorded = override === undefined && isUserError(error) ? storedDrawable(trace, error.message.replace(prefix, '')) : null
    if (recorded === null) throw error
    return { ...recorded, reads: [['trace', file]] }
  }
}

function readDocument(file: string, cwd: string): TraceDocument {
  return readTrace(readText(file, cwd, 'the path of a trace saved with counterpoint check --out'), file)
}

async function executed(trace: TraceDocument, file: string, cwd: string, override: string | undefined): Promise<OpenedTrace> {
  const { model, file: modelFile } = await modelOf(trace, file, cwd, override)
  const reads: readonly InputFile[] = [
    ['trace', file],
    ['model', modelFile],
  ]
  try {
    return { ...replay(model, trace), reads }
  } catch (error) {
    throw isUserError(error) ? new UserError(error.code, `${file}: ${error.message}`) : error
  }
}

/** What several traces came to. */
export interface Saved {
  /** The files that were written. */
  readonly written: readonly string[]
  /** Why the others were not. */
  readonly failure?: unknown
}

/** Writes a trace document, with what it takes to draw it when its model has changed. */
export function saveTrace(
  trace: TraceDocument,
  file: string,
  io: Io,
  { model, file: modelFile }: Pick<LoadedModel, 'model' | 'file'>,
): void {
  const folder = dirname(resolve(io.cwd, file))
  const located = modelFile === null ? trace : { ...trace, file: relative(folder, modelFile).split(sep).join('/') }
  saveText(writeTrace(selfContained(replay(model, located))), file, io)
}

/** Writes what a check has found, the first trace to the file that --out names and the others beside it. */
export function saveTraces(result: CheckResult, out: string | undefined, io: Io, loaded: LoadedModel): Saved {
  if (out === undefined) return { written: [] }
  const written: string[] = []
  try {
    for (const [i, { trace, part }] of foundBy(result).entries()) {
      const file = i === 0 || out === '-' ? out : out.replace(/(\.[^./\\]*)?$/, `-${i + 1}$1`)
      if (i > 0) requireOutputs([['--out', file]], [['model', loaded.file]], io.cwd)
      saveTrace({ ...trace, part }, file, io, loaded)
      written.push(file)
    }
    return { written }
  } catch (failure) {
    return { written, failure }
  }
}

/** The name itself, or with a number, such that no file has it yet. */
export function freeName(file: string, cwd: string): string {
  let name = file
  for (let i = 2; existsSync(resolve(cwd, name)); i++) name = file.replace(/(\.[^./\\]*)?$/, `-${i}$1`)
  return name
}

async function modelOf(trace: TraceDocument, file: string, cwd: string, override: string | undefined): Promise<LoadedModel> {
  if (override !== undefined) return loadModel(override, cwd)
  try {
    if (trace.file === undefined) return await catalogued(trace.model)
    return await loadModel(fileNamedIn(file, trace.file, cwd), cwd)
  } catch (error) {
    throw isUserError(error)
      ? new UserError('bad-trace', `${file}: model of this trace: ${error.message}; or name its file with --model`)
      : error
  }
}
