/** The licence notices of the third-party code that the build copies into the package and into every HTML report. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Plugin } from 'rolldown'

/** The page's build lists the folders of its packages in this file, for the package's notices. */
export const packageListFile = 'packages.json'

/** Returns the folder of a package that the repository depends on directly, or through a tool. */
export function locatePackage(name: string): string {
  return resolve(import.meta.dirname, '../node_modules', name)
}

/**
 * A plugin for Rolldown and Vite. It starts each chunk with the notices of the packages in it, and lists their folders in `packageListFile`.
 * It runs after minification, which removes comments.
 */
export function addNotices(): Plugin {
  return {
    name: 'add-notices',
    generateBundle(_options, bundle): void {
      const all: string[] = []
      for (const chunk of Object.values(bundle)) {
        if (chunk.type !== 'chunk') continue
        const folders = listPackages(chunk.moduleIds)
        // A shebang must stay on the first line.
        if (folders.length > 0) chunk.code = chunk.code.replace(/^(?:#!.*\n)?/, (shebang) => shebang + formatNoticeComment(folders))
        all.push(...folders)
      }
      this.emitFile({ type: 'asset', fileName: packageListFile, source: JSON.stringify([...new Set(all)]) })
    },
  }
}

/** Returns the folder of the package of each third-party module. The helpers that Rolldown injects are its own code. */
function listPackages(moduleIds: readonly string[]): string[] {
  return moduleIds.flatMap((id) => {
    if (id.startsWith('\0rolldown/')) return locatePackage('rolldown')
    return /^\0?(.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+)/.exec(id)?.[1] ?? []
  })
}

/**
 * Returns the name, version, licence and NOTICE file of each package.
 * @param recorded earlier results of this function, for packages that are not installed
 * @throws Error if a package has no licence text
 */
export function formatNotices(folders: readonly string[], recorded: readonly string[] = []): string {
  return [...new Set([...folders.map(formatNotice), ...recorded])].sort().join(`\n${'-'.repeat(80)}\n\n`)
}

/** Returns the notices as a JavaScript comment of the kind that minifiers keep. */
export function formatNoticeComment(folders: readonly string[]): string {
  return `/*! This file contains the following third-party software.\n\n${formatNotices(folders).replaceAll('*/', '* /')}*/\n`
}

function formatNotice(folder: string): string {
  const { name, version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { name: string; version: string }
  const readTexts = (pattern: RegExp): string[] =>
    readdirSync(folder)
      .filter((file) => pattern.test(file))
      .sort()
      // Browsers convert line endings before they compare a script with its hash.
      .map((file) => readFileSync(join(folder, file), 'utf8').replace(/\r\n?/g, '\n').trim())
      .filter((text) => text !== '')
  const licences = readTexts(/^(licen[cs]e|copying)([.-].*)?$/i)
  if (licences.length === 0)
    throw new Error(`${folder}: the bundled package ${name} has no licence text; use a version with a LICENSE file, or do not bundle it`)
  return `${[`${name} ${version}`, ...licences, ...readTexts(/^notice(\..*)?$/i)].join('\n\n')}\n`
}
