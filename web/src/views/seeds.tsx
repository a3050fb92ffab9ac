// The buttons that add seeds to a sweep that has ended: the suggested check, and settling.

import { sweepApiPath } from '../api/paths'
import { postAndDispatchChanged, userMayChangeSweepOf } from '../api/requests'
import { type Conclusion } from '../api/results'
import { type SweepDetails } from '../api/sweeps'
import { ConfirmButton } from '../ui/confirm'
import { formatCount } from '../ui/format'

export function AddSeedsButtons({ sweep, conclusion }: { sweep: SweepDetails; conclusion: Conclusion }) {
  // A canceled grid must be completed first.
  const ended = sweep.state === 'finished' || (sweep.state === 'cancelled' && sweep.method !== 'grid')
  if (!ended || !sweep.editable || !userMayChangeSweepOf(sweep.by)) return null
  const { check, max_settle_trials: maxTrials = 0 } = conclusion
  const unsettled = (conclusion.parts ?? [conclusion]).some((part) => !part.settle || part.settle.unfinished)
  return (
    <>
      {check && (
        <ConfirmButton
          main
          owner={sweep.by}
          title={`Check the best ${check.best} with ${check.seeds} seeds`}
          action={`Run ${formatCount(check.trials, 'trial')}`}
          text={`This repeats the best configurations${check.baseline ? ' and the baseline' : ''} until each has ${check.seeds} seeds, which adds ${formatCount(check.trials, 'trial')} to the sweep. They are not stopped early.`}
          run={() =>
            postAndDispatchChanged(`${sweepApiPath(sweep.id)}/repeat`, { indices: check.indices, total: check.seeds })
          }
        />
      )}
      {maxTrials > 0 && conclusion.count > 1 && unsettled && (
        <ConfirmButton
          main={!check}
          owner={sweep.by}
          title="Settle the winner"
          action="Add seeds"
          text={`This adds seeds to the best configuration and its contenders until no other can be meaningfully better, at most ${formatCount(maxTrials, 'trial')}. Three fresh seeds then give an unbiased value. Unless the sweep file sets it under “settle”, the tolerance is the standard deviation between seeds. You can cancel at any time.${sweep.out_of_time ? ' The time limit starts anew, and may end this before the winner is settled.' : ''}`}
          run={() => postAndDispatchChanged(`${sweepApiPath(sweep.id)}/settle`, {})}
        />
      )}
    </>
  )
}
