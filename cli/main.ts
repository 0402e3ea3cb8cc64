#!/usr/bin/env node
/**
 * The `counterpoint` binary. It catches load errors, because Node would exit with 1, which means "violated".
 *
 * It has no top-level `await`, which would stop the bundler from merging chunks.
 */
import('./start.ts').catch((error: unknown) => {
  console.error('error: counterpoint cannot be loaded; reinstall it.', error)
  process.exitCode = 70
})
