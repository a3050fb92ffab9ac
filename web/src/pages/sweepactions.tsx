// The buttons that change a whole sweep.

import { sweepApiPath } from '../api/paths'
import { postAndDispatchChanged, sendDelete, userMayChangeSweepOf } from '../api/requests'
import { type SweepDetails } from '../api/sweeps'
import { ConfirmButton, useSweepForDialog } from '../ui/confirm'
import { formatCount } from '../ui/format'
import { RerunButton } from '../ui/rerun'
import { type Controls, TextWithCode } from '../ui/textwithcode'
import { navigate } from '../ui/url'

// offeredActions says which actions have an effect on a sweep.
function offeredActions(s: SweepDetails) {
  const isRunning = s.state === 'running' && s.alive
  return {
    pause: isRunning,
    retry: isRunning && s.outage !== undefined,
    resume: s.state === 'paused' || s.state === 'cancelled' || (s.state === 'running' && !s.alive),
    cancel: isRunning || (s.state === 'paused' && s.alive),
    rerun: s.failed > 0 && s.state !== 'cancelling' && s.trainer !== 'imported',
    remove: (s.state === 'finished' || s.state === 'cancelled') && s.running === 0,
  }
}

// sweepControls returns the buttons of SweepActions by the commands that do the same.
export function sweepControls(s: SweepDetails, isEditable: boolean): Controls {
  if (!isEditable || !userMayChangeSweepOf(s.by)) return {}
  const offered = offeredActions(s)
  const buttons: [isOffered: boolean, command: string, title: string][] = [
    [offered.pause, `swath pause ${s.name}`, 'Pause'],
    [offered.retry, `swath resume ${s.name}`, 'Retry now'],
    [offered.resume, `swath resume ${s.name}`, 'Resume'],
    [offered.rerun, `swath rerun ${s.name} --failed`, 'Rerun failed'],
  ]
  return Object.fromEntries(
    buttons.filter(([isOffered]) => isOffered).map(([, command, title]) => [command, `the button “${title}”`]),
  )
}

export function SweepActions({ sweep: s }: { sweep: SweepDetails }) {
  const actionHandler = (action: string, body?: unknown) => () =>
    postAndDispatchChanged(`${sweepApiPath(s.id)}/${action}`, body)
  const offered = offeredActions(s)
  const left = (s.planned ?? s.total) - s.finished - s.failed - s.cancelled - s.running
  const rest = left > 0 ? `The remaining ${formatCount(left, 'trial')}` : 'Any remaining trials'
  const restartsTrials = s.state === 'cancelled' && s.cancelled > 0
  return (
    <>
      {offered.retry && (
        <ConfirmButton
          owner={s.by}
          title="Retry now"
          action="Retry now"
          text="This ends the wait, and runs the trials that crashed in the outage again."
          run={actionHandler('resume')}
        />
      )}
      {offered.pause && (
        <ConfirmButton
          owner={s.by}
          title="Pause"
          action="Pause"
          text={`No new trials will start.${s.running ? ` The ${formatCount(s.running, 'running trial')} can finish.` : ''}`}
          run={actionHandler('pause')}
        />
      )}
      {offered.resume && (
        <ConfirmButton
          owner={s.by}
          title="Resume"
          action="Resume"
          text={`${restartsTrials ? 'The interrupted trials run again, but not those that you stopped one by one. ' : ''}${rest} can start.`}
          run={actionHandler('resume')}
        />
      )}
      {offered.cancel && (
        <ConfirmButton
          owner={s.by}
          title="Cancel"
          danger
          action="Cancel the sweep"
          text={`${s.running ? `This stops ${formatCount(s.running, 'running trial')}. ` : ''}${rest} will not start, unless you resume the sweep. Finished trials keep their results.`}
          run={actionHandler('cancel')}
        />
      )}
      {offered.rerun && (
        <RerunButton
          sweep={s.id}
          title="Rerun failed"
          text={`This runs ${formatCount(s.failed, 'failed trial')} again with the same parameters.`}
          run={actionHandler('rerun', { failed: true })}
        />
      )}
      {offered.remove && <RemoveButton sweep={s} />}
    </>
  )
}

function RemoveButton({ sweep: s }: { sweep: SweepDetails }) {
  const [current, dialogProps] = useSweepForDialog(s.id)
  const trials = formatCount(s.finished + s.failed + s.cancelled, 'trial')
  const warning = current?.removal_warning ? ` Warning: ${current.removal_warning}.` : ''
  const reusers = (current ?? s).reused_by?.join(', ')
  const text = reusers
    ? `${s.name} cannot be removed, because it has the metrics and logs of results that other sweeps reused. Remove ${reusers} first.`
    : `This deletes ${s.name} and its ${trials}, with all results, output, checkpoints and artifacts. It cannot be undone.${warning}`
  return (
    <ConfirmButton
      {...dialogProps}
      owner={s.by}
      title="Remove"
      danger
      action={reusers ? undefined : 'Remove permanently'}
      text={<TextWithCode text={text} />}
      run={() => sendDelete(sweepApiPath(s.id)).then(() => navigate('/'))}
    />
  )
}
