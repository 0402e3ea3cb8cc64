/** The panel for the selected state: lane tables, in-flight messages, the incoming step and the full state tree. */

import type { JSX } from 'preact'
import { Folded } from '../folded.tsx'
import { Changes } from './changes.tsx'
import { InFlight } from './in-flight.tsx'
import { LaneTables } from './lane-tables.tsx'
import { ParticipantTables } from './participant-tables.tsx'
import { formatStepNumber } from './rows.ts'
import type { DiagramData } from './scale.ts'
import { StateTree } from './state-tree.tsx'
import type { StateRecord } from './states.ts'

interface Properties {
  readonly view: DiagramData
  readonly states: readonly StateRecord[]
  readonly step: number
  /** The state to compare with, or null for the previous one. */
  readonly compared?: number | null
  readonly compare?: (step: number | null) => void
}

export function StateCard({ view, states, step, compared = null, compare }: Properties): JSX.Element {
  const last = states.length - 1
  const earlier = compared ?? Math.max(0, step - 1)
  const { source, messageSources = [] } = view.steps[step - 1] ?? {}
  const number = formatStepNumber(view, step)
  const before = states[earlier] ?? view.initial
  const after = states[step] ?? view.initial
  return (
    <>
      <section class="card" aria-label="state">
        <h2>
          {step === 0 ? 'Initially' : `After step ${number}`}{' '}
          <span class="faint">
            {(step > 0 || compared !== null) && <mark>changed</mark>} {sinceText(view, step, compared)}
          </span>
        </h2>
        {source !== undefined && (
          <p class="faint source">
            action at <bdi>{source}</bdi>
          </p>
        )}
        {messageSources.map((one, i) => (
          <p key={i} class="faint source">
            <code>{one.message}</code> {one.isSent ? 'is' : 'was'} sent at <bdi>{one.source}</bdi>
          </p>
        ))}
        {view.narrationErrors?.map((error) => (
          <p key={error} class="unsure">
            <bdi>{error}</bdi>
          </p>
        ))}
        {view.displays === undefined ? (
          <LaneTables lanes={view.lanes} initial={view.initial} before={before} after={after} />
        ) : (
          <ParticipantTables before={view.displays[earlier] ?? []} after={view.displays[step] ?? []} />
        )}
        {step > 0 && (
          <Folded summary={`Step ${number} in full`}>
            <Changes view={view} step={step} />
          </Folded>
        )}
        <Folded summary="Full state">
          {compare !== undefined && <Compare view={view} step={step} last={last} compared={compared} compare={compare} />}
          <StateTree before={before} after={after} />
        </Folded>
      </section>
      <InFlight view={view} step={step} />
    </>
  )
}

function sinceText(view: DiagramData, step: number, compared: number | null): string {
  if (compared !== null) return `since ${stateName(view, compared)}`
  return step === 0 ? '' : 'in this step'
}

export function stateName(view: Pick<DiagramData, 'steps'>, step: number): string {
  return step === 0 ? 'the initial state' : `the state after step ${formatStepNumber(view, step)}`
}

interface CompareProperties {
  readonly view: DiagramData
  readonly step: number
  readonly last: number
  readonly compared: number | null
  readonly compare: (step: number | null) => void
}

function Compare({ view, step, last, compared, compare }: CompareProperties): JSX.Element {
  return (
    <p class="controls">
      <label>
        compare with{' '}
        <select
          value={compared === null ? '' : String(compared)}
          onChange={(event) => compare(event.currentTarget.value === '' ? null : Number(event.currentTarget.value))}
        >
          <option value="">the previous step</option>
          {compared !== null && <option value={String(compared)}>{stateName(view, compared)}</option>}
          {[0, step, last]
            .filter((one, i, all) => one !== compared && all.indexOf(one) === i)
            .map((one) => (
              <option key={one} value={String(one)}>
                {one === step ? `this one, ${stateName(view, one)}` : stateName(view, one)}
              </option>
            ))}
        </select>
      </label>
    </p>
  )
}
