// A button that asks before it acts.

import { type ComponentChildren } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { otherOwnerNotice } from '../api/requests'

type ConfirmButtonProps = {
  title: string
  text: ComponentChildren
  action: string
  danger?: boolean
  main?: boolean
  owner?: string | undefined
  run(): Promise<unknown>
}

// ConfirmButton is a button that says what will happen, and asks for confirmation, before an action that may affect
// others. owner submitted the sweep that the action changes. The key closes an open dialog when another button takes
// its place. Otherwise Stop would become Rerun when the trial ends.
export const ConfirmButton = (p: ConfirmButtonProps) => <ButtonWithDialog key={p.title} {...p} />

function ButtonWithDialog({ title, text, action, danger, main, owner, run }: ConfirmButtonProps) {
  const dialog = useRef<HTMLDialogElement>(null)
  const [error, setError] = useState('')
  const [busy, setBusy] = useState(false)
  const confirm = async () => {
    setBusy(true)
    setError('')
    try {
      await run()
      dialog.current?.close()
    } catch (e) {
      const { message } = e as Error
      // The dialog is gone if the sweep has changed meanwhile.
      if (dialog.current) setError(message)
      else alert(`${title}: ${message}`)
    }
    setBusy(false)
  }
  return (
    <>
      <button
        class={main ? 'main' : ''}
        onClick={() => {
          setError('')
          dialog.current?.showModal()
        }}
      >
        {title}
      </button>
      <dialog ref={dialog} aria-label={title}>
        <h2>{title}</h2>
        <p>
          {otherOwnerNotice(owner)}
          {text}
        </p>
        {error && (
          <p class="error" role="alert">
            {error}
          </p>
        )}
        <div class="buttons">
          <button onClick={() => dialog.current?.close()}>Close</button>
          <button class={danger ? 'danger' : 'main'} disabled={busy} onClick={() => void confirm()}>
            {action}
          </button>
        </div>
      </dialog>
    </>
  )
}
