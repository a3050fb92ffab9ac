// The rows of the leaderboard: one for each configuration.

import { type Setting } from './api'
import { Kind, type Model } from './model'

export interface Standing {
  row: number // of its best trial
  count: number // of the trials in its mean
  mean: number // as recorded; NaN if the summary has it
  setting?: Setting // if the summary ranks it
}

const mostRunning = 5
const mostSearched = 5000 // trials, in case they have only a few configurations

// standingsOf returns the best configurations, those that are running, and the baseline. A lucky seed must not head the list, so the
// summary's ranking comes first, and the other configurations follow by their means.
export function standingsOf(model: Model, most: number): Standing[] {
  const { kinds, barred, mask } = model
  const configuring = model.configuring.filter((c) => model.tuned.includes(c)).map((c) => c.values)
  const same = (a: number, b: number) => configuring.every((v) => Object.is(v[a], v[b]))
  const [ranked, leaders, results] = [model.ranked(), model.leaders(), model.best.values]
  const best = (s: Setting) => model.row(s.best_trial!)
  const list: Standing[] = []
  const add = (row: number) => {
    if (list.some((s) => same(s.row, row))) return
    const setting = leaders.find((s) => same(best(s), row))
    if (setting) return void list.push({ row: best(setting), count: setting.count, mean: NaN, setting })
    const seeds =
      model.averaged.length > 0 && !model.budget && kinds[row] === Kind.finished
        ? model.shown.filter((r) => kinds[r] === Kind.finished && results[r]! - results[r]! === 0 && same(r, row))
        : []
    list.push({
      row,
      count: Math.max(1, seeds.length),
      mean: seeds.length > 1 ? [...seeds].reduce((sum, r) => sum + results[r]!, 0) / seeds.length : results[row]!,
    })
  }
  for (const row of [...model.baseline].map((t) => model.row(t))) if (mask[row]) add(row)
  if (model.counts[Kind.running])
    ranked
      .filter((r) => kinds[r] === Kind.running)
      .subarray(0, mostRunning)
      .forEach(add)
  for (const row of [...leaders.map(best), ...ranked.subarray(0, mostSearched)]) if (list.length < most) add(row)
  const group = (s: Standing) =>
    s.setting ? leaders.indexOf(s.setting) : leaders.length + Number(barred[s.row] || Number.isNaN(s.mean))
  return list.sort(
    (a, b) => group(a) - group(b) || (model.judged && (model.maximize ? b.mean - a.mean : a.mean - b.mean)) || 0,
  )
}
