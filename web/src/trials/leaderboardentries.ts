// The rows of the leaderboard: one for each configuration.

import { type Standing } from '../api/results'
import { type SweepModel } from './model'
import { TrialKind } from './trials'

export interface LeaderboardEntry {
  row: number // of its best trial
  count: number // of the trials in its mean
  mean: number
  group: string // rows are sorted only within their group
  standing?: Standing // if the coordinator ranks it
}

const maxRunning = 5
const maxSearched = 5000 // trials, in case they have only a few configurations

// leaderboardEntries returns the best configurations, those that are running, and the baseline. A lucky seed must not
// head the list, so the coordinator's ranking comes first, and the other configurations follow by their means.
export function leaderboardEntries(model: SweepModel, limit: number): LeaderboardEntry[] {
  const { kinds, eligible, configurations, leaders } = model
  const ranked = model.sortedRows()
  const standings = new Map(leaders.map((s) => [configurations[model.rowOfTrial(s.best_trial)]!, s]))
  const entryOf = (row: number): LeaderboardEntry => {
    const standing = standings.get(configurations[row]!)
    if (standing) {
      const { best_trial: trial, count, score, part, front } = standing
      const group = part || (!model.multiObjective ? '' : front ? 'Pareto front' : 'others')
      return { row: model.rowOfTrial(trial), count, mean: score.value ?? NaN, group, standing }
    }
    const group = leaders.length === 0 ? '' : kinds[row] === TrialKind.running ? 'running' : 'others'
    const result = model.hasFullResult(row) ? model.meanOverSeeds(row) : { mean: model.best.values[row]!, count: 1 }
    return { row, ...result, group }
  }
  const entries = new Map<number, LeaderboardEntry>()
  const add = (row: number) => entries.has(configurations[row]!) || entries.set(configurations[row]!, entryOf(row))
  for (const row of [...model.baseline].map((t) => model.rowOfTrial(t))) if (model.mask[row]) add(row)
  if (model.countsByKind[TrialKind.running])
    for (const row of ranked.filter((r) => kinds[r] === TrialKind.running).subarray(0, maxRunning)) add(row)
  for (const row of [...model.leadingRows, ...ranked.subarray(0, maxSearched)]) if (entries.size < limit) add(row)
  const place = ({ standing, group, row, mean }: LeaderboardEntry) =>
    standing
      ? leaders.indexOf(standing)
      : leaders.length + 2 * Number(group === 'others') + Number(!eligible[row] || Number.isNaN(mean))
  const sign = model.isRankable ? (model.maximize ? -1 : 1) : 0
  return [...entries.values()].sort((a, b) => place(a) - place(b) || sign * (a.mean - b.mean) || 0)
}
