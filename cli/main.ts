#!/usr/bin/env node
/** The `counterpoint` binary. It catches load errors, because Node would exit with 1, which means "violated". */
try {
  await import('./start.ts')
} catch (error) {
  console.error('error: counterpoint cannot be loaded; reinstall it.', error)
  process.exitCode = 70
}
