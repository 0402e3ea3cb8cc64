import { posix } from 'node:path'
import type { DefaultTheme } from 'vitepress'

type Item = DefaultTheme.SidebarItem

const folderLabels: Readonly<Record<string, string>> = { api: 'API reference', models: 'Bundled models' }

/**
 * Derives the sidebar from the manual's index: a group for each section, and within it one for each table row with several links. The
 * pages that the index omits, such as those of the models, are grouped by folder.
 */
export function createSidebar(pages: ReadonlyMap<string, string>): Item[] {
  const index = pages.get('docs/index.md') ?? ''
  const sections = index.split(/^## /m).slice(1)
  const groups = sections.map((section): Item => {
    const [text = '', ...lines] = section.split('\n')
    return { text, collapsed: true, items: lines.flatMap(listItems) }
  })
  const omitted = [...pages].filter(([path]) => /^docs\/.+\//.test(path) && !index.includes(`(/${path}`))
  const folders = [...new Set(omitted.map(([path]) => posix.dirname(path)))].map((folder): Item => {
    const name = posix.basename(folder)
    const items = omitted.filter(([path]) => posix.dirname(path) === folder).map(([path, text]) => toItem(titleOf(text), `/${path}`))
    items.sort((a, b) => String(a.text).localeCompare(String(b.text), 'en'))
    return { text: folderLabels[name] ?? name, collapsed: true, items }
  })
  return [...groups, ...folders]
}

function listItems(line: string): Item[] {
  const items = [...line.matchAll(/\[([^\]]+)\]\((\/[^)]+)\)/g)].map(([, text = '', link = '']) => toItem(text, link))
  const [, topic] = /^\| ([^[|]+) \|/.exec(line) ?? []
  return topic === undefined || items.length < 2 ? items : [{ text: topic, collapsed: true, items }]
}

function titleOf(page: string): string {
  return /^# (.*)/m.exec(page)?.[1] ?? ''
}

function toItem(text: string, link: string): Item {
  return { text: text.replaceAll('`', ''), link: link.replace(/(index)?\.md/, '') }
}
