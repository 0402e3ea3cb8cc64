#!/usr/bin/env node
/** The `counterpoint` binary. An installation that cannot be loaded must not end with 1, which means violated. */
try {
  await import('./start.ts')
} catch (error) {
  console.error('error: counterpoint cannot be loaded; install it again.', error)
  process.exitCode = 70
}
