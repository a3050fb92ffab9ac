// The button that runs trials again.

import { sweepApiPath } from '../api/paths'
import { postAndDispatchChanged } from '../api/requests'
import { ConfirmButton, useSweepForDialog } from './confirm'
import { TextWithCode } from './textwithcode'

type RerunButtonProps = { sweep: string; title: string; text: string; run(): Promise<unknown> }

const pauseNote = ' The sweep is paused, so this also resumes it, and any remaining trials can start.'

const snapshotNote =
  ' The rerun uses the old snapshot of the code. To include later changes, use `swath rerun`,' +
  ' or start a new sweep if its file has `code: snapshot`.'

// RerunButton asks for confirmation. The dashboard cannot upload code, so it says if a fix to the script would have no
// effect.
export function RerunButton({ sweep, title, text, run }: RerunButtonProps) {
  const [status, dialogProps] = useSweepForDialog(sweep)
  const isPaused = status?.state === 'paused'
  const rerunAndResume = () => run().then(() => postAndDispatchChanged(`${sweepApiPath(sweep)}/resume`))
  return (
    <ConfirmButton
      {...dialogProps}
      owner={status?.by}
      title={title}
      action={isPaused ? 'Rerun and resume' : 'Rerun'}
      text={<TextWithCode text={text + (isPaused ? pauseNote : '') + (status?.snapshot ? snapshotNote : '')} />}
      run={isPaused ? rerunAndResume : run}
    />
  )
}
