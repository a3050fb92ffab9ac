// A button that asks before it acts.

import { type ComponentChildren } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { useResponse } from '../api/hooks'
import { sweepApiPath } from '../api/paths'
import { otherOwnerNotice } from '../api/requests'
import { type SweepDetails } from '../api/sweeps'
import { ErrorMessage } from './components'
import { withoutBackquotes } from './textwithcode'

type ConfirmButtonProps = {
  title: string
  text: ComponentChildren
  action: string | undefined // without one, the text says why the action would be refused
  danger?: boolean
  main?: boolean
  owner?: string | undefined
  isLoading?: boolean // the text is not up to date yet, so the action has to wait
  onOpen?(): void
  run(): Promise<unknown>
}

// ConfirmButton is a button that says what will happen, and asks for confirmation, before an action that may affect
// others. owner submitted the sweep that the action changes. The key closes an open dialog when another button takes
// its place. Otherwise Stop would become Rerun when the trial ends.
export const ConfirmButton = (p: ConfirmButtonProps) => <ButtonWithDialog key={p.title} {...p} />

function ButtonWithDialog({ title, text, action, danger, main, owner, isLoading, onOpen, run }: ConfirmButtonProps) {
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
      else alert(`${title}: ${withoutBackquotes(message)}`)
    }
    setBusy(false)
  }
  return (
    <>
      <button
        class={main ? 'main' : ''}
        onClick={() => {
          setError('')
          onOpen?.()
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
        {error && <ErrorMessage error={error} />}
        <div class="buttons">
          <button onClick={() => dialog.current?.close()}>Close</button>
          {action && (
            <button class={danger ? 'danger' : 'main'} disabled={busy || isLoading} onClick={() => void confirm()}>
              {action}
            </button>
          )}
        </div>
      </dialog>
    </>
  )
}

// useSweepForDialog loads a sweep whenever a dialog opens, because the dialog's text depends on what the page does not
// follow. The dialog's button needs the returned props.
export function useSweepForDialog(sweep: string): [SweepDetails | undefined, { isLoading: boolean; onOpen(): void }] {
  const [openings, setOpenings] = useState(0)
  const response = useResponse<SweepDetails>(openings > 0 ? sweepApiPath(sweep) : '', openings)
  const isCurrent = openings === 0 || response?.reloadKey === openings
  return [isCurrent ? response?.value : undefined, { isLoading: !isCurrent, onOpen: () => setOpenings(openings + 1) }]
}
