import { expect, it } from 'vitest'
import { pruneDeclarations } from './prune-declarations.ts'

it('keeps what an entry point refers to, with its comments, and nothing else', () => {
  const files: Record<string, string> = {
    entry: "export { run, type Options as RunOptions } from './run.ts';\n",
    run: `import { type Engine, type Seed } from './engine.ts';
import type { Cache } from './cache.ts';
/** Not an Engine. */
export interface Options {
    seed: Seed;
}
export declare function run(options: Options): import('./result.ts').Result;
export declare function resume(engine: Engine, cache: Cache): void;
export {};
`,
    engine: 'type Bits = number;\nexport type Seed = Bits;\nexport declare class Engine {\n}\nexport {};\n',
    result: 'export type Result = \n/** Holds. */\ntrue;\nexport type Draft = false;\n',
  }
  expect(Object.fromEntries(pruneDeclarations(['entry'], (module) => files[module] as string))).toEqual({
    entry: files['entry'],
    run: `import { type Seed } from './engine.ts';
/** Not an Engine. */
export interface Options {
    seed: Seed;
}
export declare function run(options: Options): import('./result.ts').Result;
export {};
`,
    engine: 'type Bits = number;\nexport type Seed = Bits;\nexport {};\n',
    result: 'export type Result = \n/** Holds. */\ntrue;\n',
  })
})
