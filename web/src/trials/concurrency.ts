// How many trials ran at the same time.

import { type SweepModel } from './model'

// The coordinator notes an end when it hears of it, so consecutive trials of a slot may seem to overlap for a moment.
const minBinSeconds = 3

// meanConcurrency returns the mean number of running trials in each of at most maxBins time intervals, and their length
// together in seconds. A trial counts with the share of an interval in which it ran, because many short ones may follow
// each other in one slot.
export function meanConcurrency(model: SweepModel, maxBins: number): { running: Float64Array; end: number } {
  const start = model.startTimes
  const durations = model.column('duration_s').values
  const rows = model.shown.filter((r) => start[r]! > 0)
  const first = rows.reduce((least, r) => Math.min(least, start[r]!), Infinity)
  const startOf = (row: number) => (start[row]! - first) / 1e9
  const end = rows.reduce((most, r) => Math.max(most, startOf(r) + (durations[r] || 0)), 1e-3)
  const binCount = Math.max(2, Math.min(maxBins, Math.floor(end / minBinSeconds)))
  const changes = new Float64Array(binCount + 2)
  const addFrom = (seconds: number, trials: number) => {
    const at = (seconds / end) * binCount
    changes[Math.floor(at)]! += trials * (1 - (at % 1))
    changes[Math.floor(at) + 1]! += trials * (at % 1)
  }
  for (const r of rows) {
    addFrom(startOf(r), 1)
    addFrom(startOf(r) + (durations[r] || 0), -1)
  }
  for (let i = 1; i < binCount; i++) changes[i]! += changes[i - 1]!
  return { running: changes.subarray(0, binCount), end }
}
