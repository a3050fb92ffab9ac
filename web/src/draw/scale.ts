// Scales convert values to positions on an axis. A scale is linear or logarithmic, or has a position for each of a few
// values.

import { type Column, shortCategoryLabels } from '../trials/column'
import { multiplyAll } from '../trials/labels'
import { formatNumber } from '../ui/format'

export interface Scale {
  log: boolean
  texts?: string[] // of an axis with a position for each value
  values?: number[] // the values of these positions; without them, the value of a position is its index
  cut?: 'low' | 'high' // the end beyond which there are more values
  low: number
  high: number
  at(v: number): number // from 0 at low to 1 at high
  value(at: number): number
  ticks(maxCount: number): { at: number; text: string }[]
}

export function linearScale(low: number, high: number): Scale {
  if (!(high > low))
    [low, high] = low === high ? [low - (Math.abs(low) || 1) / 2, low + (Math.abs(low) || 1) / 2] : [0, 1]
  const width = high - low
  return {
    log: false,
    low,
    high,
    at: (v) => (v - low) / width,
    value: (at) => low + at * width,
    ticks(maxCount) {
      const step = roundUpToTickStep(width / Math.max(maxCount, 1))
      const places = Math.max(0, -Math.floor(Math.log10(step) + 1e-9))
      const out = []
      for (let i = Math.ceil(low / step - 1e-9); i * step <= high + step * 1e-9; i++) {
        const v = i * step
        out.push({
          at: (v - low) / width,
          text:
            step % 1e5 === 0 && i !== 0
              ? `${formatNumber(v / 1e6)}M`
              : places > 5 || i === 0
                ? formatNumber(Number(v.toPrecision(12)), 6)
                : v.toFixed(places),
        })
      }
      return out
    },
  }
}

// roundUpToTickStep is the smallest step that is at least `minimum`, and is 1, 2 or 5 times a power of ten.
function roundUpToTickStep(minimum: number): number {
  const power = 10 ** Math.floor(Math.log10(minimum))
  for (const n of [1, 2, 5]) if (n * power >= minimum * (1 - 1e-9)) return n * power
  return 10 * power
}

export function logScale(low: number, high: number): Scale {
  if (!(low > 0) || !(high > low)) return linearScale(low, high)
  const a = Math.log(low)
  const width = Math.log(high) - a
  return {
    log: true,
    low,
    high,
    at: (v) => (Math.log(v) - a) / width,
    value: (at) => Math.exp(a + at * width),
    ticks(maxCount) {
      const decades = width / Math.LN10
      if (decades < 1)
        return linearScale(low, high)
          .ticks(maxCount)
          .map((t) => ({ ...t, at: (Math.log(low + t.at * (high - low)) - a) / width }))
      const every = Math.max(1, Math.ceil(decades / maxCount))
      const parts = decades * 3 <= maxCount ? [1, 2, 5] : [1]
      const out = []
      for (let p = Math.floor(Math.log10(low) / every) * every; 10 ** p <= high * 1.0001; p += every) {
        for (const n of parts) {
          const v = n * 10 ** p
          if (v >= low * 0.9999 && v <= high * 1.0001)
            out.push({ at: (Math.log(v) - a) / width, text: formatNumber(Number(v.toPrecision(6))) })
        }
      }
      return out
    },
  }
}

// logScaleWithGap is a logarithmic scale that also has a place for numbers that are not positive, such as a baseline of
// 0. It begins with a short linear part, from low to the first positive value.
function logScaleWithGap(low: number, firstPositive: number, high: number): Scale {
  const gap = 1 / 6
  const [before, log] = [linearScale(low, firstPositive), logScale(firstPositive, high)]
  return {
    log: true,
    low,
    high,
    at: (v) => (v < firstPositive ? gap * before.at(v) : gap + (1 - gap) * log.at(v)),
    value: (at) => (at < gap ? before.value(at / gap) : log.value((at - gap) / (1 - gap))),
    ticks: (maxCount) => [
      { at: 0, text: formatNumber(low) },
      ...log.ticks(Math.max(maxCount, 3)).map((t) => ({ ...t, at: gap + (1 - gap) * t.at })),
    ],
  }
}

// smallestPositive is the smallest value above 0; Infinity if there is none.
export function smallestPositive(values: ArrayLike<number>, valueCount: number): number {
  let least = Infinity
  for (let i = 0; i < valueCount; i++) if (values[i]! > 0) least = Math.min(least, values[i]!)
  return least
}

export function categoryScale(texts: string[]): Scale {
  const n = Math.max(texts.length, 1)
  return {
    log: false,
    texts,
    low: -0.5,
    high: n - 0.5,
    at: (v) => (v + 0.5) / n,
    value: (at) => Math.min(n - 1, Math.max(0, Math.round(at * n - 0.5))),
    ticks(maxCount) {
      const every = Math.ceil(n / Math.max(maxCount, 1))
      return texts.map((text, i) => ({ at: (i + 0.5) / n, text })).filter((_, i) => i % every === 0)
    },
  }
}

// discreteScale places a few numbers, such as 2, 4, 8 and 16, at equal distances.
export function discreteScale(values: number[]): Scale {
  const n = Math.max(values.length, 1)
  return {
    ...categoryScale(values.map((v) => formatNumber(v, 6))),
    values,
    at: (v) => (v === v ? (values.indexOf(v) + 0.5) / n : NaN),
    value: (at) => values[Math.min(n - 1, Math.max(0, Math.round(at * n - 0.5)))]!,
  }
}

type EmptyRange = null

// valueRangeBetween is the range of values between two positions of an axis; null if no value is there.
export function valueRangeBetween(
  scale: Scale,
  fromPosition: number,
  toPosition: number,
): { low: number; high: number } | EmptyRange {
  const [low, high] = [Math.max(0, Math.min(fromPosition, toPosition)), Math.min(1, Math.max(fromPosition, toPosition))]
  if (!scale.texts)
    return { low: low <= 0 ? -Infinity : scale.value(low), high: high >= 1 ? Infinity : scale.value(high) }
  const n = scale.texts.length
  const [first, last] = [Math.ceil(low * n - 0.5 - 1e-9), Math.floor(high * n - 0.5 + 1e-9)]
  if (first > last) return null
  return scale.values ? { low: scale.values[first]!, high: scale.values[last]! } : { low: first, high: last }
}

// finiteExtent is the minimum and the maximum finite value.
export function finiteExtent(
  values: ArrayLike<number>,
  valueCount = values.length,
  includeMask?: Uint8Array,
): [min: number, max: number] {
  let low = Infinity
  let high = -Infinity
  for (let i = 0; i < valueCount; i++) {
    const v = values[i]!
    if ((includeMask && !includeMask[i]) || !(v - v === 0)) continue
    if (v < low) low = v
    if (v > high) high = v
  }
  return low <= high ? [low, high] : [0, 1]
}

// isSpreadMoreEvenlyOnLogScale reports whether values are spread more evenly on a logarithmic scale, as learning rates
// often are.
export function isSpreadMoreEvenlyOnLogScale(values: ArrayLike<number>, valueCount = values.length): boolean {
  const finite: number[] = []
  const step = Math.max(1, Math.floor(valueCount / 2000)) // a sample is enough to estimate the median
  const [low, high] = finiteExtent(values, valueCount)
  if (!(low > 0) || high / low < 10) return false
  for (let i = 0; i < valueCount; i += step) if (values[i]! - values[i]! === 0) finite.push(values[i]!)
  finite.sort((a, b) => a - b)
  const half = finite[finite.length >> 1]!
  return Math.abs(half - Math.sqrt(low * high)) < Math.abs(half - (low + high) / 2)
}

type NoOutliers = undefined

// outlierThreshold returns the value beyond which bad results would squeeze the good half of the trials into a corner
// of a scale; undefined if there are none. Among only a few trials, none is an outlier.
export function outlierThreshold(bestFirst: ArrayLike<number>): number | NoOutliers {
  const n = bestFirst.length
  if (n < 8) return undefined
  const [best, median, worst] = [bestFirst[0]!, bestFirst[n >> 1]!, bestFirst[n - 1]!]
  const limit = best + 3 * (median - best)
  return median !== best && Math.abs(worst - best) > 2 * Math.abs(limit - best) ? limit : undefined
}

// columnOutlierThreshold is the outlier threshold of the objective's column.
function columnOutlierThreshold(column: Column, rowCount: number, best: number, worst: number): number | NoOutliers {
  const some: number[] = []
  const step = Math.max(1, Math.floor(rowCount / 2000))
  for (let i = 0; i < rowCount; i += step) if (column.values[i]! - column.values[i]! === 0) some.push(column.values[i]!)
  some.sort((a, b) => (column.worst === 'low' ? b - a : a - b))
  return outlierThreshold([best, ...some.slice(1, -1), worst])
}

type ValueRange = [low: number, high: number]

// zoomToGoodRanges returns the part of the range of some curves that resolves the good ones. The good curves stay
// whole.
export function zoomToGoodRanges(fullRange: ValueRange, goodRanges: ValueRange[]): ValueRange {
  const [low, high] = finiteExtent(goodRanges.flat())
  if (goodRanges.length === 0 || !(high > low)) return fullRange
  const near: ValueRange = [
    Math.max(fullRange[0], low - (high - low) / 5),
    Math.min(fullRange[1], high + (high - low) / 5),
  ]
  return fullRange[1] - fullRange[0] > 2 * (near[1] - near[0]) ? near : fullRange
}

// chooseScale chooses the scale that shows a column best.
export function chooseScale(column: Column, rowCount: number): Scale {
  if (column.texts) return categoryScale(shortCategoryLabels(column)!)
  const { factor = 1, ...plain } = column
  if (factor !== 1) {
    const s = chooseScale({ ...plain, values: multiplyAll(column.values, factor) as Float64Array }, rowCount)
    return { ...s, at: (v) => s.at(v * factor), value: (at) => s.value(at) / factor }
  }
  const few = column.of === 'parameter' ? distinctValuesIfDiscrete(column, rowCount) : null
  if (few && few.length > 1 && few.length <= 12) return discreteScale(few)
  const [low, high] = finiteExtent(column.values, rowCount)
  if (column.log && low <= 0) {
    const firstPositive = smallestPositive(column.values, rowCount)
    if (firstPositive < high) return logScaleWithGap(low, firstPositive, high)
  }
  const log = (column.log ?? isSpreadMoreEvenlyOnLogScale(column.values, rowCount)) && low > 0
  // A logarithm resolves small losses.
  const limit =
    column.worst === 'low'
      ? columnOutlierThreshold(column, rowCount, high, low)
      : column.worst && !log
        ? columnOutlierThreshold(column, rowCount, low, high)
        : undefined
  if (limit === undefined) return log ? logScale(low, high) : linearScale(low, high)
  return { ...(column.worst === 'low' ? linearScale(limit, high) : linearScale(low, limit)), cut: column.worst! }
}

// AxisPositions has the position of each trial on a column's axis, from 0 to 1; NaN for trials without a value.
export interface AxisPositions {
  scale: Scale
  at: Float32Array
}

interface VersionedRows {
  rows: number
  dataVersion: number
}

// memoizePerColumn caches the result of compute for each column until the trials change, because each change of a
// filter needs it again.
export function memoizePerColumn<T>(
  compute: (column: Column, rowCount: number, m: VersionedRows) => T,
): (m: VersionedRows, column: Column) => T {
  const cache = new WeakMap<Column, { version: number; made: T }>()
  return (m, c) => {
    const old = cache.get(c)
    if (old?.version === m.dataVersion) return old.made
    const made = compute(c, m.rows, m)
    cache.set(c, { version: m.dataVersion, made })
    return made
  }
}

// jitteredAxisPositionsOf leaves a little room at both ends of the axis. It spreads trials that share one of a few
// values, so that they do not cover each other. The same trial always has the same position.
export const jitteredAxisPositionsOf = memoizePerColumn((c, rowCount): AxisPositions => {
  const inner = chooseScale(c, rowCount)
  const n = inner.texts?.length ?? 0
  const [from, part] = n ? [0, 1] : [0.03, 0.94]
  const scale: Scale = n
    ? inner
    : { ...inner, at: (v) => from + part * inner.at(v), value: (at) => inner.value((at - from) / part), ticks }
  // Trials beyond a cut are drawn at the end of the axis, and the tick there says so.
  function ticks(maxCount: number) {
    const all = inner.ticks(maxCount).map((t) => ({ ...t, at: from + part * t.at }))
    if (!inner.cut) return all
    const at = inner.cut === 'low' ? 0 : 1
    const digits = Math.min(
      9,
      Math.max(2, 2 + Math.ceil(Math.log10(Math.abs(inner[inner.cut]) / (inner.high - inner.low)))),
    )
    const end = { at, text: `${at ? '≥' : '≤'}${formatNumber(inner[inner.cut], digits)}` }
    const others = all.filter((t) => Math.abs(t.at - at) > 0.12)
    return at ? [...others, end] : [end, ...others]
  }
  const at = new Float32Array(rowCount)
  const spread = n > 1 ? 0.4 / n : 0
  for (let r = 0, jitter = 0; r < rowCount; r++) {
    at[r] = from + part * inner.at(c.values[r]!) + (jitter - 0.5) * spread
    jitter += 0.618034
    if (jitter >= 1) jitter -= 1
  }
  if (c.worst)
    for (let r = 0; r < rowCount; r++) at[r] = at[r]! < from - 1e-6 ? 0 : at[r]! > from + part + 1e-6 ? 1 : at[r]!
  return { scale, at }
})

const maxDiscreteValues = 16

// distinctValuesIfDiscrete returns the different values of a column in ascending order. It returns null if there are
// many, or if the values seem to come from a range: the first trials of a random search have few values, too.
export function distinctValuesIfDiscrete(column: Column, rowCount: number): number[] | null {
  const seen: number[] = []
  let last = NaN
  let known = 0
  for (let i = 0; i < rowCount; i++) {
    const v = column.values[i]!
    if (v === v) known++
    if (v === last || v !== v || seen.includes(v)) continue
    if (seen.length === maxDiscreteValues) return null
    seen.push((last = v))
  }
  if (!column.choices && !column.texts && known < 2 * seen.length) return null
  return seen.sort((a, b) => a - b)
}
