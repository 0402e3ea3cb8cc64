/** Lists the enabled steps with their effects, and the disabled actions with their guards. */
import type { JSX } from 'preact'
import type { Phrase } from '../../../../traces/drawing/phrases.ts'
import type { ChoicesResponse, DisabledAction, EnabledChoice } from '../../../explorer/api.ts'
import { Change } from '../trace/changes.tsx'
import { byGuard, byProcess, type GuardGroup } from './groups.ts'

interface Properties {
  readonly answer: ChoicesResponse
  readonly isStale: boolean
  readonly seen: ReadonlySet<string>
  readonly onChoose: (choice: number) => void
}

export function Choices({ answer, isStale, seen, onChoose }: Properties): JSX.Element {
  const { possible, refused, refusedMore } = answer
  const keys = new Map(shortcutSteps(possible).map(({ choice }, i) => [choice, i + 1]))
  return (
    <section aria-label="next steps" aria-busy={isStale} class="choices">
      <h2>
        Next steps <span class="faint">{possible.length === 0 ? 'none enabled' : `${possible.length} enabled`}</span>
      </h2>
      {byProcess(possible).map(({ process, members }) => (
        <section key={process} aria-label={`by ${nameOf(members)}`}>
          <h3>
            <bdi>{nameOf(members)}</bdi>
          </h3>
          <ul>
            {members.map((one) => (
              <Choice key={one.choice} one={one} number={keys.get(one.choice) ?? null} isSeen={seen.has(one.digest)} onChoose={onChoose} />
            ))}
          </ul>
        </section>
      ))}
      {refused.length > 0 && (
        <details>
          <summary>
            {refused.length + refusedMore} disabled, with reasons{refusedMore > 0 && ` (the first ${refused.length})`}
          </summary>
          {byGuard(refused).map((group, i) => (
            <Guard key={`${i} ${group.action}`} group={group} />
          ))}
        </details>
      )}
    </section>
  )
}

/** Returns the name of the process that a group of steps belongs to. */
function nameOf([first]: readonly EnabledChoice[]): string {
  return first?.who ?? ''
}

/** Returns the steps bound to the keys 1 to 9, in display order. */
export function shortcutSteps(possible: readonly EnabledChoice[]): readonly EnabledChoice[] {
  return byProcess(possible)
    .flatMap(({ members }) => members)
    .filter(({ isOutside }) => !isOutside)
    .slice(0, 9)
}

interface ChoiceProperties {
  readonly one: EnabledChoice
  /** The step's shortcut key, if any. */
  readonly number: number | null
  readonly isSeen: boolean
  readonly onChoose: (choice: number) => void
}

function Choice({ one: { choice, who, step, messages, isOutside, isIdle }, number, isSeen, onChoose }: ChoiceProperties): JSX.Element {
  const remarks = [isOutside && "outside the model's boundary", isIdle && 'changes nothing', isSeen && !isIdle && 'seen'].filter(Boolean)
  return (
    <li>
      <button type="button" class="choice" title={step.text} disabled={isOutside} onClick={() => onChoose(choice)}>
        <bdi>{textWithoutActor(step.words, who)}</bdi> {number !== null && <kbd>key {number}</kbd>}
      </button>{' '}
      <span class="faint remarks">{remarks.join(', ')}</span>
      {!step.isNarrated && (
        <ul class="effects">
          {step.brief.map((change, i) => (
            <li key={`${i} ${change.path}`}>
              <Change change={change} />
            </li>
          ))}
          {messages.map((message, i) => (
            <li key={`${i} ${message}`}>
              <code>
                <bdi>{message}</bdi>
              </code>
            </li>
          ))}
        </ul>
      )}
    </li>
  )
}

/** Returns a step's text without its process, which the heading already shows. */
function textWithoutActor(words: readonly Phrase[], who: string): string {
  const text = words.flatMap(({ text: one, is }) => (is === 'who' && one === who ? [] : [one])).join('')
  return text.replace(/^:? /, '')
}

const reasons: Readonly<Record<DisabledAction['by'], string>> = {
  when: 'its guard is false',
  over: 'no arguments are available',
  then: 'its effect has nothing to choose from',
}

function Guard({ group: { action, by, source, also, instances } }: { readonly group: GuardGroup }): JSX.Element {
  return (
    <section class="guard">
      <h3>
        <bdi>{action}</bdi> <span class="faint">{reasons[by]}</span>
      </h3>
      {source !== null && (
        <pre>
          <code>
            {by}: {source}
          </code>
        </pre>
      )}
      {also !== '' && (
        <p class="faint">
          It {source === null ? 'requires' : 'also requires'} <bdi>{also}</bdi>.
        </p>
      )}
      {source === null && also === '' && by !== 'then' && instances[0]?.reason === undefined && (
        <p class="faint">The source of this guard is unavailable, because other code generated it.</p>
      )}
      <ul class="effects">
        {instances.map((one) => (
          <Instance key={one.text} one={one} />
        ))}
      </ul>
    </section>
  )
}

function Instance({ one: { text, slots, reason } }: { readonly one: DisabledAction }): JSX.Element {
  return (
    <li>
      <code>
        <bdi>{text}</bdi>
      </code>
      {reason !== undefined ? <bdi>: {reason}</bdi> : slots.length === 0 ? ' read nothing' : ' read '}
      {(reason === undefined ? slots : []).map(({ name, value }) => (
        <code key={name} class="looked">
          <bdi>{name}</bdi> = <bdi>{value}</bdi>
        </code>
      ))}
    </li>
  )
}
