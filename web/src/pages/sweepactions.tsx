// The buttons that change a whole sweep.

import { sweepApiPath } from '../api/paths'
import { postAndDispatchChanged, sendDelete } from '../api/requests'
import { type SweepDetails } from '../api/sweeps'
import { ConfirmButton } from '../ui/confirm'
import { formatCount } from '../ui/format'
import { RerunButton } from '../ui/rerun'
import { navigate } from '../ui/url'

export function SweepActions({ sweep: s }: { sweep: SweepDetails }) {
  const actionHandler = (action: string, body?: unknown) => () =>
    postAndDispatchChanged(`${sweepApiPath(s.id)}/${action}`, body)
  const hasEnded = s.state === 'finished' || s.state === 'cancelled'
  const ended = s.finished + s.failed + s.cancelled
  const left = s.total >= 0 ? s.total - ended - s.running : -1
  const rest = left > 0 ? `The remaining ${formatCount(left, 'trial')}` : 'The remaining trials'
  return (
    <>
      {s.state === 'running' && s.alive && (
        <ConfirmButton
          owner={s.by}
          title="Pause"
          action="Pause"
          text={`No new trials will start.${s.running ? ` The ${formatCount(s.running, 'running trial')} can finish.` : ''}`}
          run={actionHandler('pause')}
        />
      )}
      {(s.state === 'paused' || (s.state === 'running' && !s.alive)) && (
        <ConfirmButton
          owner={s.by}
          title="Resume"
          action="Resume"
          text={`${rest} can start again.`}
          run={actionHandler('resume')}
        />
      )}
      {!hasEnded && s.alive && (
        <ConfirmButton
          owner={s.by}
          title="Cancel"
          danger
          action="Cancel the sweep"
          text={`${s.running ? `This stops ${formatCount(s.running, 'running trial')}. ` : ''}${rest} will not start, unless you resume the sweep. Finished trials keep their results.`}
          run={actionHandler('cancel')}
        />
      )}
      {s.failed > 0 && (
        <RerunButton
          sweep={s.id}
          title="Rerun failed"
          text={`This runs ${formatCount(s.failed, 'failed trial')} again with the same parameters.`}
          run={actionHandler('rerun', { failed: true })}
        />
      )}
      {/* The total of a cancelled sweep counts only started trials, so the number of remaining ones is unknown. */}
      {s.state === 'cancelled' && (
        <ConfirmButton
          owner={s.by}
          title="Resume"
          action="Resume"
          text={`${s.cancelled > 0 ? `This runs ${formatCount(s.cancelled, 'stopped trial')} again. ` : ''}Any remaining trials can start.`}
          run={actionHandler('resume')}
        />
      )}
      {hasEnded && s.running === 0 && (
        <ConfirmButton
          owner={s.by}
          title="Remove"
          danger
          action="Remove permanently"
          text={`This deletes ${s.name} and its ${formatCount(ended, 'trial')}, with all results, output, checkpoints and artifacts. It cannot be undone.`}
          run={() => sendDelete(sweepApiPath(s.id)).then(() => navigate('/'))}
        />
      )}
    </>
  )
}
