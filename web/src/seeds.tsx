// The buttons that add seeds to a sweep that has ended: the suggested check, and settling.

import { type Answer, type SweepDetails, mayChange, post, sweepPath } from './api'
import { plural } from './format'
import { Ask } from './parts'

export function SeedButtons({ sweep, found }: { sweep: SweepDetails; found: Answer }) {
  const over = sweep.state === 'finished' || (sweep.state === 'cancelled' && sweep.method !== 'grid') // a canceled grid must be completed first
  if (!over || !sweep.editable || !mayChange()) return null
  const { check, max_settle_trials: most = 0 } = found
  const unsettled = (found.parts ?? [found]).some((part) => !part.settle || part.settle.unfinished)
  return (
    <>
      {check && (
        <Ask
          main
          by={sweep.by}
          title={`Check the best ${check.best} with ${check.seeds} seeds`}
          action={`Run ${plural(check.trials, 'trial')}`}
          text={`This repeats the best configurations until each has ${check.seeds} seeds, which adds ${plural(check.trials, 'trial')} to the sweep. They are not stopped early.`}
          run={() => post(`${sweepPath(sweep.id)}/repeat`, { indices: check.indices, total: check.seeds })}
        />
      )}
      {most > 0 && found.count > 1 && unsettled && (
        <Ask
          main={!check}
          by={sweep.by}
          title="Settle the winner"
          action="Add seeds"
          text={`This adds seeds to the best configuration and its contenders until no other can be meaningfully better, at most ${plural(most, 'trial')}. Three fresh seeds then give an unbiased value. Unless the sweep file sets it under “settle”, the tolerance is the standard deviation between seeds. You can cancel at any time.`}
          run={() => post(`${sweepPath(sweep.id)}/settle`, {})}
        />
      )}
    </>
  )
}
