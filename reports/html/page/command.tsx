/** Shell commands with a copy button. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { NextCommand } from '../document.ts'

interface Properties {
  readonly next: readonly NextCommand[]
  /** The number of the selected step, or 0 if there is none. */
  readonly step?: string
}

export function NextCommands({ next: commands, step = '0' }: Properties): JSX.Element | null {
  const next = commands.filter(({ takesStep }) => !takesStep || step !== '0')
  if (next.length === 0) return null
  return (
    <section class="next" aria-labelledby="next">
      <h2 id="next">What to run next</h2>
      {next.map(({ what, command, takesStep }) => (
        <div key={what}>
          <p class="faint">{what}</p>
          <Command text={takesStep ? `${command} ${step}` : command} what={what} />
        </div>
      ))}
    </section>
  )
}

export function Command({ text, what }: { readonly text: string; readonly what?: string }): JSX.Element {
  const [status, setStatus] = useState('')
  const copy = async (): Promise<void> => {
    const copied = await copyText(text)
    setStatus(copied ? 'copied' : 'select it to copy')
    setTimeout(() => setStatus(''), 2000)
  }
  return (
    <p class="command">
      <code>{unbroken(text)}</code>
      <button type="button" onClick={() => void copy()} aria-label={what === undefined ? 'copy the command' : `copy the command: ${what}`}>
        {status === '' ? 'copy' : status}
      </button>
      <span class="unseen" role="status">
        {status}
      </span>
    </p>
  )
}

/** Wraps each word in a span, so that CSS can prevent line breaks at hyphens. */
function unbroken(text: string): ComponentChildren {
  return text.split(' ').flatMap((word, i) => [i === 0 ? '' : ' ', <span key={`${i} ${word}`}>{word}</span>])
}

/** Copies text to the clipboard. Falls back to `execCommand`, since the Clipboard API may be unavailable on file: URLs. */
async function copyText(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text)
    return true
  } catch {
    const area = document.createElement('textarea')
    area.value = text
    document.body.append(area)
    area.select()
    const copied = document.execCommand('copy')
    area.remove()
    return copied
  }
}
