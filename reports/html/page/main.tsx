/** The page's entry point. Renders a report, a table or the explorer from the embedded JSON. */
import { render } from 'preact'
import type { ExplorerDocument } from '../../explorer/api.ts'
import type { ReportDocument, TableDocument } from '../document.ts'
import { Explorer } from './explorer/explorer.tsx'
import { Report } from './report.tsx'
import { Table } from './table/table.tsx'
import './styles/base.css'
import './styles/diagram.css'
import './styles/trace.css'
import './styles/replay.css'
import './styles/exploration.css'
import './styles/bars.css'
import './styles/transactions.css'
import './styles/explorer.css'
import './styles/table.css'
import './styles/race.css'

const data = document.getElementById('data')
const root = document.getElementById('page')

if (data !== null && root !== null) {
  const content: unknown = JSON.parse(data.textContent)
  if (data.dataset['kind'] === 'explorer') render(<Explorer document={content as ExplorerDocument} />, root)
  else if (data.dataset['kind'] === 'table') render(<Table document={content as TableDocument} />, root)
  else render(<Report document={content as ReportDocument} />, root)
}
