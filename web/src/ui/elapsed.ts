// How long a sweep has run, and how long it still needs.

import { type Sweep } from '../api/sweeps'
import { formatDuration } from './format'

// formatElapsedAndRemaining shows the coordinator's times. Between its messages, they advance only while a trial runs.
export function formatElapsedAndRemaining(sweep: Sweep, coordinatorIsRunning: boolean, nowMs = Date.now()): string {
  if (!coordinatorIsRunning && !sweep.ended) return ''
  if (sweep.running === 0) return formatDuration(sweep.run_seconds)
  const secondsAfter = (time: string) => (nowMs - Date.parse(time)) / 1000
  const elapsed = formatDuration(Math.max(sweep.run_seconds, secondsAfter(sweep.created) - sweep.idle_seconds))
  const left = sweep.expected_end ? -secondsAfter(sweep.expected_end) : 0
  return left >= 1 ? `${elapsed}, about ${formatDuration(Math.round(left))} left` : elapsed
}
