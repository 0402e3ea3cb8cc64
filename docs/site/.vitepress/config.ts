/** The manual as a static site, which `npm run docs -- site` builds in docs/site/dist/html. */
import { fileURLToPath } from 'node:url'
import { slug } from 'github-slugger'
import { defineConfig, type MarkdownRenderer } from 'vitepress'
import { measureCodeBlocks } from './code-blocks.ts'
import { writePages } from './pages.ts'
import { createSidebar } from './sidebar.ts'

const srcDir = fileURLToPath(new URL('../dist/pages', import.meta.url))
/** The HTML of each built page, by its path on the site. */
const built = new Map<string, string>()

export default defineConfig({
  title: 'Counterpoint',
  description: 'A model checker for distributed systems, in TypeScript',
  srcDir,
  outDir: 'dist/html',
  cacheDir: 'dist/cache',
  // An empty icon, so that browsers do not request one.
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  markdown: {
    // The same anchors as on GitHub.
    anchor: { slugify: (heading) => slug(heading) },
    attrs: { disable: true },
    // Shiki has no grammar for TLA+, and would warn about each block.
    languages: [{ name: 'tla', aliases: ['cfg'], scopeName: 'source.tla', patterns: [], repository: {} }],
    languageAlias: { edn: 'clojure', mjs: 'js' },
    config: keepTextLiteral,
    codeTransformers: [measureCodeBlocks],
  },
  themeConfig: {
    nav: [
      { text: 'Manual', link: '/docs/' },
      { text: 'API', link: '/docs/reference/api' },
      { text: 'Changelog', link: '/CHANGELOG' },
    ],
    sidebar: createSidebar(writePages(srcDir)),
    outline: [2, 3],
    search: { provider: 'local', options: { detailedView: true } },
  },
  // The search index is one large chunk, which is loaded on demand.
  vite: { build: { chunkSizeWarningLimit: 4000 } },
  transformHtml(html, _file, { page }) {
    built.set(`/${page.replace(/(index)?\.md$/, (_, index) => (index ? '' : '.html'))}`, html)
  },
  buildEnd: requireAnchors,
})

/** Vue would compile `<T>` as a component and `{{ a }}` as an expression. Only the HTML that the manual uses passes through. */
function keepTextLiteral({ renderer: { rules }, utils }: MarkdownRenderer): void {
  const isAllowed = (html: string): boolean => /^(<!--.*-->|<a id="[\w-]+">|<\/a>|<\/?sup>|&\w+;|\s)*$/s.test(html)
  for (const name of ['text', 'code_inline', 'html_inline', 'html_block']) {
    const render = rules[name]
    rules[name] = (tokens, index, ...rest) => {
      const content = tokens[index]?.content ?? ''
      const isEscaped = render === undefined || (name.startsWith('html') && !isAllowed(content))
      return (isEscaped ? utils.escapeHtml(content) : render(tokens, index, ...rest)).replaceAll('{', '&#123;')
    }
  }
}

/** VitePress checks that the page of a link exists, but not its anchor. */
function requireAnchors(): void {
  const deadLinks = [...built].flatMap(([path, html]) =>
    [...html.matchAll(/<a [^>]*?href="(\/[^"#]*)?#([^"]+)"/g)]
      .filter(([, target = path, anchor = '']) => !built.get(target.replace(/index\.html$/, ''))?.includes(` id="${decodeURI(anchor)}"`))
      .map(([, target = '', anchor]) => `${path}: ${target}#${anchor}`),
  )
  if (deadLinks.length > 0) throw new Error(`links to missing headings:\n${[...new Set(deadLinks)].join('\n')}`)
}
