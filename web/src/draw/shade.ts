// The positions of trials on the color scale. They do not depend on the filter, so that brushing is fast.

import { type Column } from '../trials/column'
import { lazyValuesOf } from '../trials/memoize'
import { type SweepModel, byRank } from '../trials/model'
import { finiteExtent, isSpreadMoreEvenlyOnLogScale, outlierThreshold, smallestPositive } from './scale'

// ColorRamp is the color scale of the trials: the values that have its palest and its strongest color.
export interface ColorRamp {
  from: number
  to: number
  beyond: boolean // whether worse values have the palest color, too
  at(v: number): number // from 0 for the palest to 1
}

const rankedRows = (model: SweepModel): Int32Array =>
  model.sortAllRows().filter((row) => model.eligible[row] && Number.isFinite(model.best.values[row]))

// colorRampOf is the color scale of a column, or of the objective. That of the objective begins where a twentieth of
// the trials is worse, or at the outlier threshold: otherwise a few very bad trials would make all others look alike.
export const colorRampOf = (model: SweepModel, column?: Column): ColorRamp =>
  lazyValuesOf(model.data).get(`ramp ${column?.name}`, () => {
    const { values, scale } = column ?? model.best
    let [from, to] = finiteExtent(values)
    let beyond = false
    if (!column) {
      const good = Float64Array.from(rankedRows(model), (row) => values[row]!)
      from = good[Math.ceil(good.length * 0.95) - 1]!
      to = good[0]!
      const limit = outlierThreshold(good)
      if (limit !== undefined && Math.abs(limit - to) < Math.abs(from - to)) from = limit
      beyond = from !== good[good.length - 1]
    }
    if (scale === 'log' && from <= 0 && to > 0) {
      from = smallestPositive(values)
      beyond = true
    }
    const spansDecades = Math.max(from / to, to / from) >= 10
    const log = from > 0 && to > 0 && (scale ? scale === 'log' : spansDecades && isSpreadMoreEvenlyOnLogScale(values))
    const transform = (x: number) => (log ? Math.log(Math.max(x, 0)) : x)
    const [low, width] = [transform(from), transform(to) - transform(from)]
    return { from, to, beyond, at: (x) => (width === 0 ? 1 : Math.min(1, Math.max(0, (transform(x) - low) / width))) }
  })

// shadesOf has the position of each row on the color scale, from 0 to 1; -1 if the trial has no value or is ineligible.
export const shadesOf = (model: SweepModel): Float32Array =>
  lazyValuesOf(model.data).get(`shades ${model.color}`, () => {
    const shades = new Float32Array(model.rows).fill(-1)
    const column = model.byName.get(model.color)
    if (!column && model.objective === '') return shades.fill(0.6) // no trial is better than another
    const { values, texts } = column ?? model.best
    if (model.color === byRank) {
      let shade = 1
      rankedRows(model).forEach((row, rank, rows) => {
        if (rank > 0 && values[row] !== values[rows[rank - 1]!]) shade = 1 - rank / (rows.length - 1)
        shades[row] = shade
      })
      return shades
    }
    const at = texts ? (category: number) => category / Math.max(1, texts.length - 1) : colorRampOf(model, column).at
    for (let row = 0; row < model.rows; row++)
      if (Number.isFinite(values[row]) && (column || model.eligible[row])) shades[row] = at(values[row]!)
    return shades
  })
