/** Controls for moving along the path and choosing an initial state. */
import type { JSX } from 'preact'
import { stepButtons, WalkButtons } from '../walk-buttons.tsx'
import type { ExplorerState } from './use-explorer.ts'

interface Properties {
  readonly explored: ExplorerState
  readonly initial: readonly string[]
  readonly initialTotal: number
}

export function Controls({ explored: { route, moveTo, goTo }, initial, initialTotal }: Properties): JSX.Element {
  const { at, path } = route
  const last = path.length - 1
  const walk = { at, last, goTo: moveTo }
  return (
    <div class="controls">
      <WalkButtons {...stepButtons} {...walk} />
      <output>
        step {at} of {last}
      </output>
      {initialTotal > 1 && (
        <label>
          initial state{' '}
          <select value={String(path[0] ?? 0)} onChange={(event) => goTo([Number(event.currentTarget.value)])}>
            {initial.map((text, i) => (
              <option key={text} value={String(i)}>
                {text}
              </option>
            ))}
          </select>
          {initialTotal > initial.length && (
            <span class="faint">
              {' '}
              the first {initial.length} of {initialTotal} initial states
            </span>
          )}
        </label>
      )}
    </div>
  )
}
