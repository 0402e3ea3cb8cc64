/** Explains the symbols that occur in a diagram. */
import type { JSX } from 'preact'
import type { DiagramData } from './scale.ts'

interface Properties {
  readonly view: DiagramData
  /** True if the diagram labels status changes itself. */
  readonly hasWords: boolean
}

export function Legend({ view: { steps, messages, partitions, lanes, words }, hasWords }: Properties): JSX.Element {
  const statusWords = (isLast: boolean): string => {
    const those = words.flat().filter(({ rank }) => (isLast ? rank > 1 : rank === 1))
    return [...new Set(those.map(({ word }) => word))].join(', ')
  }
  const has = (mark: string): boolean => steps.some((step) => step.mark === mark)
  const signs = [
    ['●', 'takes a step', steps.length > 0],
    ['◆', 'a timer or a timeout', has('timer')],
    ['✗', 'a crash or a lost message', has('crash') || messages.some(({ isLost }) => isLost)],
    ['↻', 'a restart', has('restart')],
    ['▒', statusWords(false), !hasWords && statusWords(false) !== ''],
    ['█', statusWords(true), !hasWords && statusWords(true) !== ''],
    ['→', 'a message', messages.some(({ ended, isLost }) => ended !== null && !isLost)],
    ['┄○', 'a message in flight', messages.some(({ ended }) => ended === null)],
    ['▨', 'partitioned', partitions.length > 0],
    ['env', 'the environment', lanes.some(({ kind }) => kind === 'environment')],
  ] as const
  return (
    <p class="faint legend">
      {signs.flatMap(([sign, meaning, isThere]) =>
        isThere
          ? [
              <span key={sign}>
                <b>{sign}</b> <bdi>{meaning}</bdi>
              </span>,
            ]
          : [],
      )}
    </p>
  )
}
