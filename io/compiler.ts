/** Loads esbuild on demand, so that commands which compile nothing start sooner. */
import { createRequire } from 'node:module'
import type * as esbuild from 'esbuild'

/**
 * Returns esbuild. Keep its version range in package.json the same as that of tsx: npm then installs one copy, and a model compiles to
 * the same code with and without the module hooks.
 * @param createLoader replaces `createRequire`, which under Jest leads to the loader of Jest
 */
export function loadCompiler(createLoader: typeof createRequire = createRequire): typeof esbuild {
  return createLoader(import.meta.url)('esbuild') as typeof esbuild
}
