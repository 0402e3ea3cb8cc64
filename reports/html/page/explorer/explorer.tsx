/** The explorer's page: the path on the left, the next steps in the middle and the state on the right. */

import type { JSX } from 'preact'
import { useMemo, useRef } from 'preact/hooks'
import { quoteForWindows, shellQuote } from '../../../../core/text/shell-quote.ts'
import type { ChoicesResponse, ExplorerDocument, LassoPath, PathResponse } from '../../../explorer/api.ts'
import type { ReportHeader, ReportSummary } from '../../document.ts'
import { NextCommands } from '../command.tsx'
import { Foot, Header } from '../header.tsx'
import { DiagramViewport, useDiagram } from '../trace/diagram-viewport.tsx'
import { toDiagramData } from '../trace/scale.ts'
import { StateCard } from '../trace/state-card.tsx'
import { statesOf } from '../trace/states.ts'
import { Strips } from '../trace/strips.tsx'
import { stepKeys } from '../walk-buttons.tsx'
import { Branches } from './branches.tsx'
import { Choices, shortcutSteps } from './choices.tsx'
import { Controls } from './controls.tsx'
import { describeLoop } from './loop-text.ts'
import { writeRoute } from './route.ts'
import { Tools, useTools } from './tools.tsx'
import { useDocument } from './use-document.ts'
import { useExplorer } from './use-explorer.ts'
import { useLasting } from './use-lasting.ts'
import { useTypeAhead } from './use-type-ahead.ts'

export function Explorer({ document: embedded }: { readonly document: ExplorerDocument }): JSX.Element {
  const { document, error } = useDocument(embedded)
  const { model, about, facts, command, initial, initialTotal, example, revision } = document
  const explored = useExplorer(revision)
  const { route, choices, isStale, isCurrent, drawn, goTo, moveTo } = explored
  const tools = useTools(model, explored)
  const walkForm = useRef<HTMLFormElement>(null)
  const quote = document.isWindows ? quoteForWindows : shellQuote
  const next = [{ what: 'Return to this state', command: `${command} --at ${quote(writeRoute(route).slice(1))}` }]
  // Until the server responds, the steps and verdict belong to the previous state.
  const verdict = verdictOf(useLasting(isStale) ? null : (choices?.answer ?? null))
  const { tone, ...answer } = isCurrent ? verdict : reloadVerdicts[revision?.state === 'failed' ? 'failed' : 'loading']
  const opening: ReportSummary = { what: `explorer: ${about}`, bugs: [], ...answer, about: [], step: 0, next }
  const header: ReportHeader = { title: model, tone, sentence: answer.headline, facts, command: null, opening }
  const notice = error || (revision?.state === 'failed' ? revision.error : isCurrent ? explored.notice : '')
  const choose = (choice: number | undefined): void => {
    if (choices !== null && choice !== undefined) goTo([...choices.from, choice])
  }
  const lasso = isStale ? null : (choices?.answer?.lasso ?? null)
  const numbered = shortcutSteps(choices?.answer?.possible ?? [])
  const keys = {
    ...Object.fromEntries(Array.from({ length: 9 }, (_, i) => [String(i + 1), () => choose(numbered[i]?.choice)])),
    ...stepKeys({ at: route.at, last: route.path.length - 1, goTo: moveTo }),
    n: tools.next,
    r: () => walkForm.current?.requestSubmit(),
  }
  useTypeAhead(isCurrent ? keys : {}, (key) => /\d/.test(key) && (isStale || tools.stop !== null))
  return (
    <>
      <Header header={header} />
      <main class="explorer">
        <p role="alert" class="notice">
          <bdi>{notice}</bdi>
        </p>
        <p role="status" aria-label="change of the model" class="outcome">
          {isCurrent && explored.outcome !== '' && <bdi>{explored.outcome}</bdi>}
        </p>
        <div inert={!isCurrent}>
          <div class="bar">
            <Controls explored={explored} initial={initial} initialTotal={initialTotal} />
            <Tools tools={tools} walkForm={walkForm} example={example} loop={lasso?.loop ?? null} />
          </div>
          <LoopNotice lasso={lasso} at={route.at} />
          <Panels
            view={drawn?.view ?? emptyView}
            at={route.at}
            isAtEnd={route.at === route.path.length - 1}
            lasso={lasso}
            moveTo={moveTo}
            branches={<Branches explored={explored} />}
            choices={choices?.answer ? <Choices answer={choices.answer} isStale={isStale} seen={explored.seen} onChoose={choose} /> : null}
          />
          <NextCommands next={next} />
        </div>
      </main>
      <Foot facts={facts} summary="Constants and statistics" />
    </>
  )
}

type PageVerdict = Pick<ReportHeader, 'tone'> & Pick<ReportSummary, 'headline' | 'rule'>

const reloadVerdicts: Readonly<Record<'loading' | 'failed', PageVerdict>> = {
  loading: { tone: 'unsure', headline: 'loading the changed model', rule: null },
  failed: { tone: 'bad', headline: 'the model has an error', rule: { name: null, text: 'correct the file and save it to continue' } },
}

/** The placeholder shown before the first response. */
const emptyView: PathResponse['view'] = {
  kind: 'trace',
  lanes: [],
  steps: [],
  messages: [],
  partitions: [],
  initial: {},
  properties: [],
  loop: null,
}

function verdictOf(answer: ChoicesResponse | null): PageVerdict {
  if (answer === null) return { tone: 'unsure', headline: 'this state has not been checked yet', rule: null }
  const violated = [
    ...answer.findings.map((one) => ({ ...one, when: 'here' })),
    ...(answer.lasso?.violated ?? []).map((one) => ({ ...one, when: 'if this repeats forever' })),
  ]
  const [first] = violated
  if (first === undefined) return { tone: 'good', headline: 'nothing is violated here', rule: null }
  const more = violated.length > 1 ? ` (and ${violated.length - 1} more)` : ''
  return { tone: 'bad', headline: first.message, rule: { name: first.property, text: `is violated ${first.when}${more}` } }
}

/** A notice shown when the path ends in a loop. */
function LoopNotice({ lasso, at }: { readonly lasso: LassoPath | null; readonly at: number }): JSX.Element {
  return (
    <p role="status" aria-label="loop" class="came-back">
      {lasso !== null && (
        <>
          <span aria-hidden="true">⟲ </span>
          <bdi>{describeLoop(lasso, at)}</bdi>
        </>
      )}
    </p>
  )
}

interface PanelsProperties {
  readonly view: PathResponse['view']
  /** The index of the selected state. */
  readonly at: number
  readonly isAtEnd: boolean
  readonly lasso: LassoPath | null
  readonly moveTo: (at: number) => void
  readonly branches: JSX.Element
  readonly choices: JSX.Element | null
}

function Panels({ view, at: wanted, isAtEnd, lasso, moveTo, branches, choices }: PanelsProperties): JSX.Element {
  const at = Math.min(wanted, view.steps.length)
  const states = useMemo(() => statesOf(view), [view])
  const looped = isAtEnd && at === view.steps.length && lasso !== null ? lasso.loop : view.loop
  const drawn = useMemo(() => toDiagramData({ ...view, loop: looped }, states), [view, looped, states])
  const diagram = useDiagram(drawn, at)
  return (
    <div class="places">
      <div class="way">
        <DiagramViewport diagram={diagram} view={drawn} label="the path" step={at} onStep={moveTo} isPrinted />
        <Strips strips={view.properties} step={at} onStep={moveTo} />
        {branches}
      </div>
      <div class="next-steps">{choices}</div>
      <div class="side">
        {view.lanes.length + Object.keys(view.initial).length > 0 && <StateCard view={drawn} states={states} step={at} />}
      </div>
    </div>
  )
}
