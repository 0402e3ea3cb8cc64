/**
 * Builds the package in dist/, after the page. The steps share one process, because starting one takes longer than most of them.
 *
 * `npm ci` prepares a clone, which runs only the ES modules, so it omits CommonJS and the declarations. `npm install` must build everything,
 * because npm runs it, and not `prepack`, to make a package from a Git URL.
 *
 * Usage: npm run build:package
 */
await import('./compile-wasm.ts')
await import('./embed-programs.ts')
// The bundler imports a generated file, so it is loaded last.
const { writePackage } = await import('./bundle.ts')
await writePackage({ esmOnly: process.env['npm_command'] === 'ci' })
