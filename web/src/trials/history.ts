// The best result of a search as a function of the compute that it has used.

import { type TrialData } from './data'
import { memoize } from './memoize'
import { type SweepModel } from './model'
import { sortedIndices } from './order'
import { TrialKind, Trials } from './trials'

export interface BestSoFarHistory {
  // Whether compute is in seconds of trial time; imported trials may have no times, and are counted instead.
  timed: boolean
  total: number
  // By row: the compute of all trials that had ended when this one did; NaN if it has not ended, or is filtered out.
  spent: Float64Array
  records: number[] // the rows that improved on all earlier ones
  since: number // trials that have ended after the last record
}

const rowsByEndTime = memoize((data: TrialData): Int32Array => {
  const trials = new Trials(data)
  const durations = trials.column('duration_s').values
  return sortedIndices(trials.startTimes.map((start, r) => (start > 0 ? start / 1e9 + (durations[r] || 0) : r)))
})

// bestSoFarHistory includes the time of failed trials, but not their values.
export function bestSoFarHistory(model: SweepModel): BestSoFarHistory {
  const durations = model.column('duration_s')
  const { kinds, eligible, mask, configurations } = model
  const results = model.result.values
  const sign = model.maximize ? 1 : -1
  const h: BestSoFarHistory = {
    timed: durations.values.some((s) => s > 0),
    total: 0,
    spent: new Float64Array(model.rows).fill(NaN),
    records: [],
    since: 0,
  }
  const hasSeeds = model.averagedParameters.length > 0 && !model.hasRepeatedSeeds
  const seen = new Set<number>()
  let best = -Infinity
  for (const r of rowsByEndTime(model.data)) {
    if (!mask[r] || kinds[r] === TrialKind.running || kinds[r] === TrialKind.pending) continue
    h.spent[r] = h.total += h.timed ? durations.values[r]! || 0 : 1
    const isAnotherSeed = hasSeeds && seen.has(configurations[r]!) // it is no further try of the search
    if (hasSeeds) seen.add(configurations[r]!)
    if (!isAnotherSeed) h.since++
    if (!eligible[r] || !Number.isFinite(results[r]) || sign * results[r]! <= best) continue
    best = sign * results[r]!
    h.records.push(r)
    h.since = 0
  }
  return h
}
