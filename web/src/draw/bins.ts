// The cells along one axis of a heat map.

import { type Column, shortCategoryLabels } from '../trials/column'
import { memoize } from '../trials/memoize'
import { formatNumber } from '../ui/format'
import { type ValueRange, chooseScale, distinctValuesIfDiscrete, valueRangeBetween } from './scale'

// Bins are the cells along one axis. A bin is a single value, or a range if the parameter has many values.
export interface Bins {
  texts: string[] // for the axis
  contents: string[] // all that each bin holds
  binByRow: Int8Array // the bin of each trial; -1 for those without a value
  range(i: number): ValueRange | null
}

const maxCategoryBins = 40
const rangeBins = 12

export const axisBinsOf = memoize((column: Column): Bins => {
  const values = distinctValuesIfDiscrete(column) ?? column.texts?.map((_, i) => i)
  return values ? valueBins(column, values) : numberRangeBins(column)
})

// valueBins gives each value a bin. Of very many categories, neighbors share one.
function valueBins(column: Column, values: number[]): Bins {
  const size = Math.ceil(values.length / maxCategoryBins)
  const groups = Array.from({ length: Math.ceil(values.length / size) }, (_, i) =>
    values.slice(i * size, (i + 1) * size),
  )
  const label = (v: number) => shortCategoryLabels(column)?.[v] ?? formatNumber(v, 6)
  const texts = groups.map((group) =>
    group.length > 2
      ? `${label(group[0]!)} to ${label(group.at(-1)!)} (${group.length} values)`
      : group.map(label).join(', '),
  )
  const binOfValue = new Map(values.map((v, i) => [v, Math.floor(i / size)]))
  return {
    texts,
    contents: texts,
    binByRow: new Int8Array(column.values.length).map((_, row) => binOfValue.get(column.values[row]!) ?? -1),
    range: (i) => ({ low: groups[i]![0]!, high: groups[i]!.at(-1)! }),
  }
}

function numberRangeBins(column: Column): Bins {
  const s = chooseScale(column)
  const edge = (i: number) => s.value(i / rangeBins)
  // The first bin of a logarithmic axis may have a baseline of 0.
  const middle = (i: number) => (s.log && edge(i) <= 0 ? edge(i) : (edge(i) + edge(i + 1)) / 2)
  const binOf = (v: number) =>
    Number.isFinite(v) ? Math.min(rangeBins - 1, Math.max(0, Math.floor(s.at(v) * rangeBins))) : -1
  const bins = Array.from({ length: rangeBins }, (_, i) => i)
  return {
    texts: bins.map((i) => formatNumber(middle(i), 2)),
    contents: bins.map((i) => `${formatNumber(edge(i), 3)} to ${formatNumber(edge(i + 1), 3)}`),
    binByRow: new Int8Array(column.values.length).map((_, row) => binOf(column.values[row]!)),
    range: (i) => valueRangeBetween(s, i / rangeBins, (i + 1) / rangeBins),
  }
}
