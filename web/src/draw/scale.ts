// Scales convert values to positions on an axis. A scale is linear or logarithmic, or has a position for each of a few
// values.

import { type Column, shortCategoryLabels } from '../trials/column'
import { multiplyAll } from '../trials/labels'
import { memoize } from '../trials/memoize'
import { sortedSample } from '../trials/order'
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
export const smallestPositive = (values: Float64Array): number =>
  values.reduce((least, v) => (v > 0 && v < least ? v : least), Infinity)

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

// ValueRange includes its ends. Among categories, they are positions.
export interface ValueRange {
  low: number
  high: number
}

// valueRangeBetween is the range of values between two positions of an axis; null if no value is there. Its ends have no
// more digits than a pointer can choose.
export function valueRangeBetween(scale: Scale, fromPosition: number, toPosition: number): ValueRange | null {
  const [low, high] = [Math.max(0, Math.min(fromPosition, toPosition)), Math.min(1, Math.max(fromPosition, toPosition))]
  const roundedValue = (at: number) => {
    const unit = 10 ** Math.floor(Math.log10(scale.value(at + 0.001) - scale.value(at)))
    return Math.round(scale.value(at) / unit) * unit
  }
  if (!scale.texts)
    return { low: low <= 0 ? -Infinity : roundedValue(low), high: high >= 1 ? Infinity : roundedValue(high) }
  const n = scale.texts.length
  const [first, last] = [Math.ceil(low * n - 0.5 - 1e-9), Math.floor(high * n - 0.5 + 1e-9)]
  if (first > last) return null
  return scale.values ? { low: scale.values[first]!, high: scale.values[last]! } : { low: first, high: last }
}

// finiteExtent is the minimum and the maximum finite value.
export function finiteExtent(values: ArrayLike<number>): [min: number, max: number] {
  let low = Infinity
  let high = -Infinity
  for (let i = 0; i < values.length; i++) {
    const v = values[i]!
    if (v - v !== 0) continue
    if (v < low) low = v
    if (v > high) high = v
  }
  return low <= high ? [low, high] : [0, 1]
}

// isSpreadMoreEvenlyOnLogScale reports whether values are spread more evenly on a logarithmic scale, as learning rates
// often are.
export function isSpreadMoreEvenlyOnLogScale(values: ArrayLike<number>): boolean {
  const [low, high] = finiteExtent(values)
  if (!(low > 0) || high / low < 10) return false
  const finite = sortedSample(values)
  const half = finite[finite.length >> 1]!
  return Math.abs(half - Math.sqrt(low * high)) < Math.abs(half - (low + high) / 2)
}

// outlierThreshold returns the value beyond which bad results would squeeze the good half of the trials into a corner
// of a scale; undefined if there are none. Among only a few trials, none is an outlier.
export function outlierThreshold(bestFirst: ArrayLike<number>): number | undefined {
  const n = bestFirst.length
  if (n < 8) return undefined
  const [best, median, worst] = [bestFirst[0]!, bestFirst[n >> 1]!, bestFirst[n - 1]!]
  const limit = best + 3 * (median - best)
  return median !== best && Math.abs(worst - best) > 2 * Math.abs(limit - best) ? limit : undefined
}

type Extent = [low: number, high: number]

// zoomToGoodRanges returns the part of the range of some curves that resolves the good ones. The good curves stay
// whole.
export function zoomToGoodRanges(fullRange: Extent, goodRanges: Extent[]): Extent {
  const [low, high] = finiteExtent(goodRanges.flat())
  if (goodRanges.length === 0 || !(high > low)) return fullRange
  const near: Extent = [Math.max(fullRange[0], low - (high - low) / 5), Math.min(fullRange[1], high + (high - low) / 5)]
  return fullRange[1] - fullRange[0] > 2 * (near[1] - near[0]) ? near : fullRange
}

// chooseScale chooses the scale that shows a column best.
export function chooseScale(column: Column): Scale {
  if (column.texts) return categoryScale(shortCategoryLabels(column)!)
  const { factor = 1, ...plain } = column
  if (factor !== 1) {
    const s = chooseScale({ ...plain, values: multiplyAll(column.values, factor) })
    return { ...s, at: (v) => s.at(v * factor), value: (at) => s.value(at) / factor }
  }
  const { values, scale, goal } = column
  const few = column.of === 'parameter' ? distinctValuesIfDiscrete(column) : null
  if (few && few.length > 1 && few.length <= 12) return discreteScale(few)
  const [low, high] = finiteExtent(values)
  if (scale === 'log' && low <= 0 && smallestPositive(values) < high)
    return logScaleWithGap(low, smallestPositive(values), high)
  const log = (scale ? scale === 'log' : isSpreadMoreEvenlyOnLogScale(values)) && low > 0
  // A few very bad results must not squeeze the others. A logarithm resolves small losses, too.
  const ascending = goal ? [low, ...sortedSample(values).slice(1, -1), high] : []
  const limit =
    goal === 'maximize' ? outlierThreshold(ascending.reverse()) : log ? undefined : outlierThreshold(ascending)
  if (limit === undefined) return log ? logScale(low, high) : linearScale(low, high)
  return goal === 'maximize' ? { ...linearScale(limit, high), cut: 'low' } : { ...linearScale(low, limit), cut: 'high' }
}

// AxisPositions has the position of each trial on a column's axis, from 0 to 1; NaN for trials without a value.
export interface AxisPositions {
  scale: Scale
  at: Float32Array
}

// jitteredAxisPositionsOf leaves a little room at both ends of the axis. It spreads trials that share one of a few
// values, so that they do not cover each other. The same trial always has the same position.
export const jitteredAxisPositionsOf = memoize((c: Column): AxisPositions => {
  const rowCount = c.values.length
  const inner = chooseScale(c)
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
  if (inner.cut)
    for (let r = 0; r < rowCount; r++) at[r] = at[r]! < from - 1e-6 ? 0 : at[r]! > from + part + 1e-6 ? 1 : at[r]!
  return { scale, at }
})

const maxDiscreteValues = 16

// distinctValuesIfDiscrete returns the different values of a column in ascending order. It returns null if there are
// many, or if the values seem to come from a range: the first trials of a random search have few values, too.
export const distinctValuesIfDiscrete = memoize((column: Column): number[] | null => {
  const seen: number[] = []
  let last = NaN
  let known = 0
  for (const v of column.values) {
    if (v === v) known++
    if (v === last || v !== v || seen.includes(v)) continue
    if (seen.length === maxDiscreteValues) return null
    seen.push((last = v))
  }
  if (!column.choices && !column.texts && known < 2 * seen.length) return null
  return seen.sort((a, b) => a - b)
})
