/** The report of a race: for each failing run, what is wrong with its outcome, and its steps from top to bottom. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { clip } from '../../../../core/text/characters.ts'
import type { DrawnRace, DrawnRaceStep, RaceView } from '../../document.ts'
import { Command } from '../command.tsx'
import { Folded } from '../folded.tsx'
import { usePrinting } from '../use-printing.ts'

/** The number of characters that are shown before a click. */
const maxWidths = { part: 340, text: 160, result: 60 }
/** The number of calls above which their names share one column, to leave room for the operations. */
const maxLanes = 4

export function RacePage({ view: { runs, notes } }: { readonly view: RaceView }): JSX.Element {
  return (
    <div class="race">
      {runs.map((run) => (
        <Run key={run.name} run={run} />
      ))}
      {notes.map((note) => (
        <p key={note}>
          <strong>Note:</strong> <bdi>{note}</bdi>
        </p>
      ))}
    </div>
  )
}

function Run({ run: { name, difference, outcomes, calls, explanation, prefix, steps, replay } }: { readonly run: DrawnRace }): JSX.Element {
  return (
    <section>
      {name !== null && (
        <h2>
          <bdi>{name}</bdi>
        </h2>
      )}
      {calls.length > 0 && <pre>{calls.join('\n')}</pre>}
      {explanation.length > 0 && <pre>{explanation.join('\n')}</pre>}
      {difference.length > 0 && (
        <dl class="race-difference">
          {difference.map(({ title, parts }) => (
            <div key={title}>
              <dt>
                <bdi>{title}</bdi>
              </dt>
              {parts.map((part) => (
                <dd key={part}>
                  <Shortened text={part} brief={clip(part, maxWidths.part)} />
                </dd>
              ))}
            </div>
          ))}
        </dl>
      )}
      {outcomes.length > difference.length && (
        <Folded summary="Compare with the other serial orders">
          <pre>{outcomes.join('\n')}</pre>
        </Folded>
      )}
      {prefix.length > 0 && (
        <Folded summary="Steps before the clients start">
          <Steps steps={prefix} />
        </Folded>
      )}
      {steps.length > 0 && <Steps steps={steps} />}
      <div class="next">
        <p class="faint">Repeat it with this option</p>
        <Command text={replay} />
      </div>
    </section>
  )
}

/** Each call has a column for its name, so that a switch between calls stands out. */
function Steps({ steps }: { readonly steps: readonly DrawnRaceStep[] }): JSX.Element {
  const [showsAll, setShowsAll] = useState(false)
  const isPrinting = usePrinting()
  const calls = [...new Set(steps.map(({ call }) => call))]
  const lanes = calls.length > maxLanes ? [null] : calls
  const rows = steps.map((step, i) => ({ ...step, number: i + 1 })).filter(({ role }) => showsAll || isPrinting || role !== 'other')
  return (
    <>
      {steps.some(({ role }) => role === 'other') && (
        <label class="on-screen">
          <input type="checkbox" checked={showsAll} onChange={() => setShowsAll(!showsAll)} /> Show all {steps.length} steps
        </label>
      )}
      <table class="race-steps">
        <thead>
          <tr>
            <th>step</th>
            <th colSpan={lanes.length}>call</th>
            <th>operation and result</th>
            <th>source</th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ number, call, text, brief, remark, result, location, role }) => (
            <tr key={number} class={`race-${role}`}>
              <th scope="row">
                {number} {role === 'cause' && <strong>cause</strong>}
              </th>
              {lanes.map((lane) => (
                <td key={lane} class="race-lane">
                  {(lane === null || lane === call) && <bdi>{call}</bdi>}
                </td>
              ))}
              <td class="race-operation">
                <Shortened text={text} brief={clip(brief, maxWidths.text)} /> <em>{remark}</em>{' '}
                {result !== '' && (
                  <span class="race-result">
                    → <Shortened text={result} brief={clip(result, maxWidths.result)} />
                  </span>
                )}
              </td>
              <td class="race-source faint">
                <bdi title={location}>{location.replace(/.+(?=(\/[^/]+){2}$)/, '…')}</bdi>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  )
}

/** Shows `brief`, and the whole text after a click or in print. */
function Shortened({ text, brief }: { readonly text: string; readonly brief: string }): JSX.Element {
  const [isOpen, setOpen] = useState(false)
  if (usePrinting() || brief === text) return <code>{text}</code>
  return (
    <>
      <code>{isOpen ? text : brief}</code>{' '}
      <button type="button" class="race-more" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        {isOpen ? 'less' : 'more'}
      </button>
    </>
  )
}
