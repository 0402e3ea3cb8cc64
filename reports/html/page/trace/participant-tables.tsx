/** Shows the result of a model's `display` as tables with a row per participant. */
import type { JSX } from 'preact'
import type { Participant } from '../../../../core/participant.ts'
import { escapeInvisible } from '../../../../core/text/characters.ts'
import { formatField, tabulateParticipants } from '../../../../traces/drawing/participants.ts'

interface Properties {
  readonly before: readonly Participant[]
  readonly after: readonly Participant[]
}

export function ParticipantTables({ before, after }: Properties): JSX.Element {
  const former = new Map(before.map(({ name, fields }) => [name, fields]))
  return (
    <>
      {tabulateParticipants(after, before).map(({ headings, rows }) => (
        <div key={rows[0]?.name} class="lane-table participants">
          <table>
            <thead>
              <tr>
                <td />
                {headings.map((heading) => (
                  <th key={heading} scope="col">
                    <bdi>{escapeInvisible(heading)}</bdi>
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {rows.map(({ name, fields }) => (
                <tr key={name}>
                  <th scope="row">
                    <bdi>{escapeInvisible(name)}</bdi>
                  </th>
                  {headings.map((heading) => (
                    <Field key={heading} was={formatField(former.get(name)?.[heading])} value={fields[heading] ?? ''} />
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      ))}
    </>
  )
}

function Field({ was, value }: { readonly was: string; readonly value: Participant['fields'][string] }): JSX.Element {
  const isChanged = was !== formatField(value)
  // The former value of a list is shown only if something was removed.
  const isGone = typeof value === 'string' ? isChanged && was !== '' : !formatField(value).startsWith(was)
  return (
    <td class={isChanged ? 'changed' : undefined}>
      {isGone && <del>{escapeInvisible(was)}</del>}{' '}
      {[value].flat().map((text, i) => (
        <bdi key={i} class={typeof value === 'string' ? undefined : 'entry'}>
          {escapeInvisible(text)}
        </bdi>
      ))}
    </td>
  )
}
