// Chooses the few configurations that have a color in all views. The other trials are gray.

// Trials is the part of the model that decides the places.
interface Trials {
  rows: number
  multiObjective: boolean
  fronts: { trials: number[] }[][]
  tuned: { values: ArrayLike<number> }[]
  best: { values: ArrayLike<number> }
  mask: ArrayLike<number>
  barred: ArrayLike<number>
  row(index: number): number
  ranked(): Iterable<number>
}

export const highlighted = 5

// placesOf returns the place of each trial's configuration among the best ones, from 0; -1 for all others. The configurations that
// the summary ranks come first, so that the colors agree with it. If it ranks too few, the best remaining trials follow.
export function placesOf(model: Trials, ranked: number[]): Int8Array {
  const places = new Int8Array(model.rows).fill(-1)
  if (model.multiObjective) {
    // no configuration on the front is better than another, so all have one color
    for (const s of model.fronts.flat()) for (const trial of s.trials) places[model.row(trial)] = 0
    return places
  }
  const tuned = model.tuned.map((c) => c.values)
  const results = model.best.values
  let next = 0
  const take = (row: number) => {
    if (!model.mask[row] || places[row]! >= 0) return
    places[row] = next
    if (tuned.length > 0)
      for (let r = 0; r < model.rows; r++) if (tuned.every((v) => Object.is(v[r], v[row]))) places[r] = next
    next++
  }
  for (const index of ranked.slice(0, highlighted)) take(model.row(index))
  for (const row of model.ranked()) {
    if (next === highlighted) break
    if (!model.barred[row] && Number.isFinite(results[row])) take(row)
  }
  return places
}
