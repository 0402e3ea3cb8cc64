/** Access to esbuild, which tsx installs. */
import { createRequire } from 'node:module'

/** An error that esbuild reports. `line` counts from 1, and `column` counts bytes from 0. */
export interface CompilerMessage {
  readonly text: string
  readonly location: { readonly line: number; readonly column: number } | null
}

export interface CompilerOutput {
  readonly code: string
  readonly map: string
}

/** The functions of esbuild that we use. Their exceptions have a list `errors` of messages. */
interface Compiler {
  transform(source: string, options: object): Promise<CompilerOutput>
  transformSync(source: string, options: object): CompilerOutput
}

/** Returns the copy of esbuild that tsx uses. */
export function loadCompiler(createLoader: typeof createRequire = createRequire): Compiler {
  return createLoader(createLoader(import.meta.url).resolve('tsx/package.json'))('esbuild') as Compiler
}
