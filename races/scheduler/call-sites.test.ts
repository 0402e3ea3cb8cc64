import { join, resolve } from 'node:path'
import { runInThisContext } from 'node:vm'
import { expect, it, onTestFinished } from 'vitest'
import { SourceLocator } from './call-sites.ts'

it("locates the application's mapped line if a library's source map points outside node_modules", () => {
  const locator = new SourceLocator()
  const { prepareStackTrace } = Error
  onTestFinished(() => {
    Error.prepareStackTrace = prepareStackTrace
    locator.close()
  })
  const mapSite = (site: NodeJS.CallSite): string | undefined =>
    site.getFileName()?.replace(/(node_modules.orm|out)(.\w+)\.js$/, 'src$2.ts')
  Error.prepareStackTrace = (_, sites) => sites.map((site) => `    at ${mapSite(site)}:7:1`).join('\n')
  const query = runInThisContext('(locator) => locator.locate()', resolve('node_modules/orm/runner.js'))
  const handle = runInThisContext('(query, locator) => query(locator)', resolve('out/handler.js'))
  expect(handle(query, locator)).toBe(`${join('src', 'handler.ts')}:7`)
})
