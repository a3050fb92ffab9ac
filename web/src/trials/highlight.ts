// Chooses the few configurations that have a color in all views. The other trials are gray.

// RankedTrials is the part of the model that decides the ranks.
interface RankedTrials {
  rows: number
  multiObjective: boolean
  fronts: { trials: number[] }[][]
  tunedParameters: { values: ArrayLike<number> }[]
  best: { values: ArrayLike<number> }
  mask: ArrayLike<number>
  ineligible: ArrayLike<number>
  rowOfTrial(index: number): number
  sortedRows(): Iterable<number>
}

export const highlightCount = 5

// highlightRanksByRow returns the rank of each trial's configuration among the best ones, from 0; -1 for all others.
// The configurations that the summary ranks come first, so that the colors agree with it. If it ranks too few, the best
// remaining trials follow.
export function highlightRanksByRow(model: RankedTrials, leadingTrials: number[]): Int8Array {
  const ranks = new Int8Array(model.rows).fill(-1)
  if (model.multiObjective) {
    // no configuration on the front is better than another, so all have one color
    for (const s of model.fronts.flat()) for (const trial of s.trials) ranks[model.rowOfTrial(trial)] = 0
    return ranks
  }
  const tuned = model.tunedParameters.map((c) => c.values)
  const results = model.best.values
  let next = 0
  const assignNextRank = (row: number) => {
    if (!model.mask[row] || ranks[row]! >= 0) return
    ranks[row] = next
    if (tuned.length > 0)
      for (let r = 0; r < model.rows; r++) if (tuned.every((v) => Object.is(v[r], v[row]))) ranks[r] = next
    next++
  }
  for (const index of leadingTrials.slice(0, highlightCount)) assignNextRank(model.rowOfTrial(index))
  for (const row of model.sortedRows()) {
    if (next === highlightCount) break
    if (!model.ineligible[row] && Number.isFinite(results[row])) assignNextRank(row)
  }
  return ranks
}
