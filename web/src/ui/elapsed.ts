// How long a sweep has run, and how long it still needs.

import { type Sweep } from '../api/sweeps'
import { formatDuration, secondsSince } from './format'

// formatElapsedAndRemaining says how long a sweep has been running, and estimates the time that is left.
export function formatElapsedAndRemaining(sweep: Sweep, coordinatorIsRunning: boolean, nowMs = Date.now()): string {
  const isIdle = !coordinatorIsRunning || (sweep.state === 'paused' && sweep.running === 0)
  if (isIdle && !sweep.ended) return ''
  const age = secondsSince(sweep.created, sweep.ended ?? new Date(nowMs).toISOString())
  const seconds = Math.max(0, age - sweep.idle_seconds)
  const ended = sweep.finished + sweep.failed + sweep.cancelled - sweep.reused
  const left = sweep.total - sweep.finished - sweep.failed - sweep.cancelled
  const isProgressing = sweep.state === 'running' && !sweep.why && !sweep.may_hang
  const rest =
    isProgressing && sweep.total > 0 && ended >= 3 && left > 0
      ? `, about ${formatDuration((seconds / ended) * left)} left`
      : ''
  return formatDuration(seconds) + rest
}
