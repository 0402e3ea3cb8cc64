/** Renders a report as a self-contained HTML file. Its content security policy blocks network access and all other scripts. */

import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { UserError } from '../../core/errors.ts'
import { createRedactingReplacer, redact } from '../../core/redact.ts'
import type { ReportDocument } from './document.ts'
import { toneSigns } from './tone-signs.ts'

/**
 * Returns the complete HTML of a report.
 *
 * @example
 * writeFileSync('report.html', reportHtml(traceReport(replay(model, trace))))
 */
export function reportHtml(document: ReportDocument): string {
  const { title, tone, sentence, opening } = document.header
  return pageHtml(`${toneSigns[tone].sign} ${opening?.headline ?? sentence} · ${title}`, 'report', document)
}

/**
 * Returns the page with `data` embedded as JSON. The data is redacted, and escaped so that it is never parsed as markup.
 *
 * @param connects the `connect-src` of the content security policy
 */
export function pageHtml(title: string, kind: 'report' | 'table' | 'explorer', data: unknown, connects = "'none'"): string {
  const { script, style } = loadPageAssets()
  const policy = [
    "default-src 'none'",
    `script-src '${digest(script)}'`,
    `style-src '${digest(style)}'`,
    // PNG export loads the SVG as an image.
    'img-src data: blob:',
    `connect-src ${connects}`,
    "base-uri 'none'",
    "form-action 'none'",
  ].join('; ')
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<link rel="icon" href="data:,">
<title>${escapeHtml(redact(title))}</title>
<style>${style}</style>
</head>
<body>
<div id="page"></div>
<script type="application/json" id="data" data-kind="${kind}">${embedJson(data)}</script>
<script type="module">${script}</script>
</body>
</html>
`
}

/** Serializes JSON so that it cannot close the enclosing script element. */
function embedJson(data: unknown): string {
  return JSON.stringify(data, createRedactingReplacer())
    .replaceAll('<', '\\u003c')
    .replaceAll('\u2028', '\\u2028')
    .replaceAll('\u2029', '\\u2029')
}

function escapeHtml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;')
}

function digest(text: string): string {
  return `sha256-${createHash('sha256').update(text).digest('base64')}`
}

interface PageAssets {
  readonly script: string
  readonly style: string
}

let cachedAssets: PageAssets | undefined

/** Loads the built script and style sheet: from page/ in the package, which dist/cjs/ shares, or from dist/ when running from source. */
function loadPageAssets(): PageAssets {
  if (cachedAssets !== undefined) return cachedAssets
  const folder = ['page/', '../../../reports/html/page/', '../../dist/reports/html/page/']
    .map((path) => new URL(path, import.meta.url))
    .find((url) => existsSync(new URL('page.js', url)))
  if (folder === undefined)
    throw new UserError('bad-file', `${fileURLToPath(new URL('page/page.js', import.meta.url))}: the page is not built; run npm run build`)
  const read = (name: string): string => readFileSync(new URL(name, folder), 'utf8')
  // "</" occurs only in string literals, where the added backslash is harmless.
  cachedAssets = { script: read('page.js').replaceAll('</', '<\\/'), style: read('page.css') }
  return cachedAssets
}
