// The rows of the leaderboard: one for each configuration.

import { type Configuration } from '../api/results'
import { type SweepModel, TrialKind } from './model'

export interface LeaderboardEntry {
  row: number // of its best trial
  count: number // of the trials in its mean
  mean: number // as recorded; NaN if the summary has it
  configuration?: Configuration // if the summary ranks it
}

const maxRunning = 5
const maxSearched = 5000 // trials, in case they have only a few configurations

// leaderboardEntries returns the best configurations, those that are running, and the baseline. A lucky seed must not
// head the list, so the summary's ranking comes first, and the other configurations follow by their means.
export function leaderboardEntries(model: SweepModel, limit: number): LeaderboardEntry[] {
  const { kinds, ineligible, mask } = model
  const configuring = model.configurationParameters
    .filter((c) => model.tunedParameters.includes(c))
    .map((c) => c.values)
  const sameConfiguration = (a: number, b: number) => configuring.every((v) => Object.is(v[a], v[b]))
  const [ranked, leaders, results] = [model.sortedRows(), model.rankedConfigurations(), model.best.values]
  const bestRowOf = (configuration: Configuration) => model.rowOfTrial(configuration.best_trial!)
  const list: LeaderboardEntry[] = []
  const add = (row: number) => {
    if (list.some((s) => sameConfiguration(s.row, row))) return
    const configuration = leaders.find((s) => sameConfiguration(bestRowOf(s), row))
    if (configuration)
      return void list.push({ row: bestRowOf(configuration), count: configuration.count, mean: NaN, configuration })
    const seeds =
      model.averagedParameters.length > 0 && !model.budget && kinds[row] === TrialKind.finished
        ? model.shown.filter(
            (r) => kinds[r] === TrialKind.finished && results[r]! - results[r]! === 0 && sameConfiguration(r, row),
          )
        : []
    list.push({
      row,
      count: Math.max(1, seeds.length),
      mean: seeds.length > 1 ? [...seeds].reduce((sum, r) => sum + results[r]!, 0) / seeds.length : results[row]!,
    })
  }
  for (const row of [...model.baseline].map((t) => model.rowOfTrial(t))) if (mask[row]) add(row)
  if (model.countsByKind[TrialKind.running])
    ranked
      .filter((r) => kinds[r] === TrialKind.running)
      .subarray(0, maxRunning)
      .forEach(add)
  for (const row of [...leaders.map(bestRowOf), ...ranked.subarray(0, maxSearched)]) if (list.length < limit) add(row)
  const group = (entry: LeaderboardEntry) =>
    entry.configuration
      ? leaders.indexOf(entry.configuration)
      : leaders.length + Number(ineligible[entry.row] || Number.isNaN(entry.mean))
  return list.sort(
    (a, b) => group(a) - group(b) || (model.isRankable && (model.maximize ? b.mean - a.mean : a.mean - b.mean)) || 0,
  )
}
