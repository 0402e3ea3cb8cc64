import type { DefaultTheme } from 'vitepress'

type Item = DefaultTheme.SidebarItem

/**
 * Derives the sidebar from the manual's index: a group for each part, within it one for each section, and within that one for each table
 * row. The index omits the pages of the bundled models, which join its last part.
 */
export function createSidebar(pages: ReadonlyMap<string, string>): Item[] {
  const [, ...parts] = (pages.get('docs/index.md') ?? '').split(/^## /m)
  const groups = parts.map(createGroup)
  const models = [...pages].filter(([path]) => /^docs\/models\/(?!index\.md)/.test(path))
  const items = models.map(([path, text]) => toItem(titleOf(text), `/${path}`))
  items.sort((a, b) => String(a.text).localeCompare(String(b.text), 'en'))
  groups.at(-1)?.items?.push({ text: 'Bundled models', collapsed: true, items })
  return groups
}

/** Returns the group of a part or section, whose first line is its title. */
function createGroup(markdown: string): Item {
  const [introduction = '', ...sections] = markdown.split(/^### /m)
  const [text = '', ...lines] = introduction.split('\n')
  return { text, items: [...lines.flatMap(listItems), ...sections.map((section) => ({ ...createGroup(section), collapsed: true }))] }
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
