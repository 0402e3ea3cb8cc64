/** The panel that shows a model's state beside that of the real nodes. */
import type { JSX } from 'preact'
import type { StepComparison } from '../../../../traces/drawing/phrases.ts'

export function ComparisonCard({ comparison }: { readonly comparison: StepComparison }): JSX.Element {
  const { of, text, isAllowed, values, note, request = [] } = comparison
  return (
    <section class="card comparison" aria-label="model and nodes side by side">
      <h2>
        {of === 0 ? 'At the start' : `After step ${of} of the model`} {!isAllowed && <mark>first difference</mark>}
      </h2>
      {of > 0 && (
        <p class="faint">
          <bdi>{text}</bdi>
        </p>
      )}
      {request.map((line) => (
        <p key={line}>
          <code>
            <bdi>{line}</bdi>
          </code>
        </p>
      ))}
      {note !== null && (
        <p>
          <bdi>{note}</bdi>
        </p>
      )}
      {values.length > 0 && (
        <table class="replay">
          <thead>
            <tr>
              <td />
              <th scope="col">model</th>
              <th scope="col">nodes</th>
            </tr>
          </thead>
          <tbody>
            {values.map(({ name, model, real, differs }) => (
              <tr key={name} class={differs ? 'differs' : undefined}>
                <td>
                  <bdi>{name}</bdi>
                </td>
                <td data-column="model">
                  <bdi>{model}</bdi>
                </td>
                <td data-column="nodes">
                  <bdi>{real}</bdi> {differs && <strong>(differs)</strong>}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  )
}
