// The state and the progress of a sweep.

import { type Sweep } from '../api/sweeps'
import { formatWithCommas } from './format'

// ProgressBar is a bar with the states of a sweep's trials.
export function ProgressBar({ sweep }: { sweep: Sweep }) {
  const ended = sweep.finished + sweep.failed + sweep.cancelled
  const planned = sweep.planned ?? sweep.total
  const total = Math.max(planned, ended + sweep.running, 1)
  const widthStyle = (n: number) => ({ width: `${(100 * n) / total}%` })
  const text =
    planned < 0 ? `${formatWithCommas(ended)} ended` : `${formatWithCommas(ended)} of ${formatWithCommas(planned)}`
  return (
    <span class="progress" role="img" aria-label={`${text}, ${sweep.failed} failed, ${sweep.running} running`}>
      <span class="bar">
        <i class="finished" style={widthStyle(sweep.finished)} />
        <i class="failed" style={widthStyle(sweep.failed)} />
        <i class="cancelled" style={widthStyle(sweep.cancelled)} />
        <i class="running" style={widthStyle(sweep.running)} />
      </span>
      <span class="number">{text}</span>
    </span>
  )
}

// displayedSweepState returns the state of a sweep. A sweep is interrupted if it has not ended, but no coordinator is
// running.
export const displayedSweepState = (sweep: Sweep, coordinatorIsRunning: boolean): string =>
  !coordinatorIsRunning && (sweep.state === 'running' || sweep.state === 'cancelling') ? 'interrupted' : sweep.state

export function SweepState({ sweep, alive }: { sweep: Sweep; alive: boolean }) {
  const state = displayedSweepState(sweep, alive)
  return <span class={`state ${state}`}>{state}</span>
}
