import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { type SystemName, triedVersions, withVersion } from './versions.ts'

it.each<[SystemName, string, string]>([
  ['PostgreSQL', '15.18', 'PostgreSQL 15.18'],
  ['PostgreSQL', '12.22', 'PostgreSQL 12.22 (untried version)'],
  ['PostgreSQL', '150.1', 'PostgreSQL 150.1 (untried version)'],
  ['MariaDB', '10.1.48', 'MariaDB 10.1.48 (untried version)'],
  ['MariaDB', '10.11.19', 'MariaDB 10.11.19'],
  ['Redis', '', 'Redis'],
])('marks only untried versions in the heading: %s %s', (system, version, heading) => {
  expect(withVersion(system, version)).toBe(heading)
})

it('docs/reference/replay-targets.md lists the versions that were tried', () => {
  const [, section = ''] = readFileSync(new URL('../docs/reference/replay-targets.md', import.meta.url), 'utf8').split('\n### Versions\n')
  const rows = Object.entries(triedVersions).map(([system, tried]) => `| ${system} | ${tried.join(', ')} |`)
  expect(
    section
      .split('\n## ')[0]
      ?.split('\n')
      .filter((line) => line.startsWith('| ')),
  ).toEqual(['| system | tried |', ...rows])
})
