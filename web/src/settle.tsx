// The button that makes a finished sweep add seeds until its best configuration is settled.

import { type Answer, type SweepDetails, post, sweepPath } from './api'
import { Ask } from './parts'

// offersSettle says whether settling would add trials. A canceled grid must be completed first.
export function offersSettle(sweep: SweepDetails, found: Answer): boolean {
  const over = sweep.state === 'finished' || (sweep.state === 'cancelled' && sweep.method !== 'grid')
  return over && sweep.can_settle && found.count > 1 && (!found.settle || found.settle.unfinished)
}

export function Settle({ sweep }: { sweep: SweepDetails }) {
  return (
    <Ask
      main
      by={sweep.by}
      title="Settle the winner"
      action="Add seeds"
      text="This adds seeds to the best configuration and its rivals until no other can be meaningfully better. Three fresh seeds then give an unbiased value. Unless the sweep file sets other values under “settle”, the tolerance is the standard deviation between seeds, and a configuration gets at most 40 seeds. You can cancel at any time."
      run={() => post(`${sweepPath(sweep.id)}/settle`, {})}
    />
  )
}
