/** The explorer's toolbar: search, random walk and saving the path. */
import type { JSX, RefObject } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { SearchResponse, WalkResponse } from '../../../explorer/api.ts'
import { save } from '../save.ts'
import { useKeys } from '../use-keys.ts'
import { isErrorResponse, requestApi } from './api-client.ts'
import type { ExplorerState } from './use-explorer.ts'

/** The state and actions of the toolbar. */
export interface ToolState {
  readonly status: { readonly text: string; readonly isBad: boolean }
  /** Aborts the running request. Null if there is none. */
  readonly stop: AbortController | null
  readonly walk: (steps: number, seed: number) => Promise<void>
  readonly next: () => Promise<void>
  readonly find: (predicate: string) => Promise<void>
  /** @param loop the number of steps before the cycle, or null to save a finite path */
  readonly saveTrace: (loop: number | null) => Promise<void>
}

export function useTools(model: string, { route, revision, seen, goTo }: ExplorerState): ToolState {
  const [status, setStatus] = useState({ text: '', isBad: false })
  const [stop, setStop] = useState<AbortController | null>(null)
  const from = route.path.slice(0, route.at + 1)
  useLayoutEffect(() => setStatus({ text: '', isBad: false }), [revision])

  /** Runs one request at a time, and shows its result in the status line. */
  const runRequest = async (question: (signal: AbortSignal) => Promise<string | { readonly error: string }>): Promise<void> => {
    if (stop !== null) return
    const controller = new AbortController()
    setStop(controller)
    setStatus({ text: 'searching …', isBad: false })
    const outcome = await question(controller.signal)
    setStatus(typeof outcome === 'string' ? { text: outcome, isBad: false } : { text: outcome.error, isBad: true })
    setStop(null)
  }
  const walk = (steps: number, seed: number): Promise<void> =>
    runRequest(async (signal) => {
      const answer = await requestApi(revision, 'walk', { path: from, steps, seed }, signal)
      if (isErrorResponse(answer)) return answer
      goTo(answer.path)
      return `${counted(answer.path.length - from.length, 'random step')}${walkEnds[answer.ended]}`
    })
  const next = (): Promise<void> =>
    runRequest(async (signal) => {
      const answer = await requestApi(revision, 'next', { path: from, seen: [...seen] }, signal)
      if (isErrorResponse(answer)) return answer
      if (answer.path !== null) goTo(answer.path)
      return searchText(answer, 'unseen state', `${counted((answer.path?.length ?? 1) - 1, 'step')} from the start`)
    })
  const find = (predicate: string): Promise<void> =>
    runRequest(async (signal) => {
      const answer = await requestApi(revision, 'find', { path: from, predicate }, signal)
      if (isErrorResponse(answer)) return answer
      if (answer.path !== null && answer.path.length > from.length) goTo(answer.path)
      const distance = (answer.path?.length ?? 0) - from.length
      return searchText(
        answer,
        'matching state',
        distance === 0 ? 'the current state matches' : `${counted(distance, 'step')} from your previous state`,
      )
    })
  const saveTrace = (loop: number | null): Promise<void> =>
    runRequest(async (signal) => {
      const answer = await requestApi(revision, 'trace', { path: from, ...(loop !== null && { loop }) }, signal)
      if (isErrorResponse(answer)) return answer
      const name = `${model.replace(/[^\w-]+/g, '-').slice(0, 60)}-trace.json`
      if (answer.file === null) save(new Blob([answer.text], { type: 'application/json' }), name)
      return `saved${answer.file === null ? '' : ` as ${answer.file}`}: ${answer.message}; open it with the command show or replay`
    })
  return { status, stop, walk, next, find, saveTrace }
}

interface Properties {
  readonly tools: ToolState
  /** Receives the form of the random walk, which a shortcut submits. */
  readonly walkForm: RefObject<HTMLFormElement | null>
  /** An example predicate. */
  readonly example: string
  /** The number of steps before the cycle, or null if the path does not end in one. */
  readonly loop: number | null
}

export function Tools({ tools: { status, stop, walk, next, find, saveTrace }, walkForm, example, loop }: Properties): JSX.Element {
  const [steps, setSteps] = useState('10')
  const [seed, setSeed] = useState('1')
  const [predicate, setPredicate] = useState('')
  const field = useRef<HTMLInputElement>(null)
  useKeys({ '/': () => field.current?.focus() })
  const isBusy = stop !== null
  return (
    <section aria-label="tools" class="tools">
      <form
        onSubmit={(event) => {
          event.preventDefault()
          void find(predicate)
        }}
      >
        <label>
          jump to the nearest state where{' '}
          <input
            ref={field}
            type="text"
            required
            value={predicate}
            placeholder={example}
            spellcheck={false}
            autocomplete="off"
            onInput={(event) => setPredicate(event.currentTarget.value)}
          />
        </label>
        <button type="submit" disabled={isBusy}>
          find
        </button>
      </form>
      <form
        ref={walkForm}
        onSubmit={(event) => {
          event.preventDefault()
          if (isBusy) return
          void walk(Number(steps), Number(seed))
          setSeed(String(Number(seed) + 1))
        }}
      >
        <label>
          <input type="number" required min="1" max="1000" value={steps} onInput={(event) => setSteps(event.currentTarget.value)} /> steps
        </label>
        <label>
          seed <input type="number" required min="-1e15" max="1e15" value={seed} onInput={(event) => setSeed(event.currentTarget.value)} />
        </label>
        <button type="submit" disabled={isBusy} title="r">
          random walk
        </button>
      </form>
      <div>
        <button type="button" disabled={isBusy} title="n: breadth first from the initial state" onClick={() => void next()}>
          next unseen state
        </button>
        <button type="button" disabled={isBusy} onClick={() => void saveTrace(null)}>
          save as trace
        </button>
        {loop !== null && (
          <button type="button" disabled={isBusy} onClick={() => void saveTrace(loop)}>
            save as lasso
          </button>
        )}
        {isBusy && (
          <button type="button" onClick={() => stop?.abort()}>
            stop
          </button>
        )}
      </div>
      <p role="status" class={status.isBad ? 'bad' : 'faint'}>
        {status.isBad && <span class="sign">✗ </span>}
        <bdi>{status.text}</bdi>
      </p>
    </section>
  )
}

const walkEnds: Readonly<Record<WalkResponse['ended'], string>> = {
  steps: '',
  violated: ': a property is violated here',
  stuck: ': no step is enabled',
  'too long': ': the path has reached its maximum length',
}

function searchText({ path, states, limit }: SearchResponse, what: string, found: string): string {
  const looked = `${states.toLocaleString('en')} ${states === 1 ? 'state' : 'states'}`
  if (path !== null) return `${found}; searched ${looked}`
  if (limit !== null) return `not found within ${limit}; searched ${looked}, and there may be a match further away`
  return `there is no ${what}: searched all ${looked} reachable within the model's boundary`
}

function counted(count: number, noun: string): string {
  return `${count} ${count === 1 ? noun : `${noun}s`}`
}
