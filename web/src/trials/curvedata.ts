// Loads the curves of a metric, and computes what the figures draw: smoothed curves, values for each column of pixels,
// and means.

import { decodeTrialNumber, encodeTrialNumber, queryString, sweepApiPath } from '../api/paths'
import { RefusedError, getBinaryColumnsWhenOnline } from '../api/requests'
import { displayFactorOf, multiplyAll } from './labels'

export interface Curve {
  index: number // the trial's number on the page
  x: Float64Array
  y: Float64Array
  all: number // recorded points; x and y may have fewer
  low: number // the minimum finite value
  high: number // the maximum finite value
  positive: number // the minimum value above 0
}

interface CurvesHeader {
  curves: { index: number; points: number; all: number }[]
}

export const defaultPointCount = 200 // of a curve, unless a part of it is enlarged

// loadDisplayScaledCurves loads the curves of trials over the steps, over the time, or over another metric, such as the
// number of tokens.
export async function loadDisplayScaledCurves(
  sweepNames: string,
  metric: string,
  encodedTrialNumbers: number[],
  xAxis: string,
  pointsPerCurve = defaultPointCount,
): Promise<Curve[]> {
  const parts = new Map<string, number[]>() // the indices of each sweep
  for (const t of encodedTrialNumbers) {
    const { sweep: name, index } = decodeTrialNumber(sweepNames, t)
    parts.set(name, [...(parts.get(name) ?? []), index])
  }
  const ignoreMissingMetric = (e: unknown): Curve[] => {
    if (e instanceof RefusedError && parts.size > 1) return [] // this sweep does not have the metric
    throw e
  }
  const load = async (name: string, indices: number[]) => {
    const fetchMetric = (metric: string) =>
      getBinaryColumnsWhenOnline<CurvesHeader>(
        sweepApiPath(name) +
          '/curves' +
          queryString({ metric, points: pointsPerCurve, trials: formatIndexRanges(indices) }),
      )
    const [{ header, data }, along] = await Promise.all([
      fetchMetric(metric),
      xAxis === 'step' || xAxis === 'time' ? null : fetchMetric(xAxis),
    ])
    let out = splitIntoDisplayScaledCurves(header, data, xAxis === 'time' ? 2 : 0, metric)
    if (along) {
      const xCurves = new Map(splitIntoDisplayScaledCurves(along.header, along.data, 0, xAxis).map((c) => [c.index, c]))
      out = out.flatMap((c) => withInterpolatedMetricAsX(c, xCurves.get(c.index)))
    }
    const place = sweepNames.split(',').indexOf(name)
    return place > 0 ? out.map((c) => ({ ...c, index: encodeTrialNumber(place, c.index) })) : out
  }
  return (await Promise.all([...parts].map(([name, indices]) => load(name, indices).catch(ignoreMissingMetric)))).flat()
}

// withInterpolatedMetricAsX plots a curve against another metric of its trial, in ascending order. It has no points
// where the other metric has none.
function withInterpolatedMetricAsX(curve: Curve, xMetric: Curve | undefined): Curve[] {
  if (!xMetric) return []
  const at = curve.x.map((step) => interpolateAt(xMetric, step))
  const places = [...at.keys()].filter((i) => Number.isFinite(at[i]))
  if (places.some((p, i) => i > 0 && at[p]! < at[places[i - 1]!]!)) places.sort((a, b) => at[a]! - at[b]!)
  return places.length > 0
    ? [{ ...curve, x: Float64Array.from(places, (i) => at[i]!), y: Float64Array.from(places, (i) => curve.y[i]!) }]
    : []
}

// splitIntoDisplayScaledCurves divides the columns of a response into curves. Column 0 has the steps, column 1 the
// values, column 2 the times.
function splitIntoDisplayScaledCurves(
  header: CurvesHeader,
  columnData: Float64Array,
  xColumn: number,
  metric: string,
  yColumn = 1,
): Curve[] {
  const total = header.curves.reduce((n, c) => n + c.points, 0)
  let from = 0
  return header.curves.map((c) => {
    const to = from + c.points
    const curve = withValueBounds({
      index: c.index,
      all: c.all,
      x: columnData.subarray(xColumn * total + from, xColumn * total + to),
      y: Float64Array.from(
        multiplyAll(columnData.subarray(yColumn * total + from, yColumn * total + to), displayFactorOf(metric)),
      ),
    })
    from = to
    return curve
  })
}

function withValueBounds(curve: Pick<Curve, 'index' | 'all' | 'x' | 'y'>): Curve {
  let [low, high, positive] = [Infinity, -Infinity, Infinity]
  for (const v of curve.y) {
    if (v - v !== 0) continue
    if (v < low) low = v
    if (v > high) high = v
    if (v > 0 && v < positive) positive = v
  }
  return { ...curve, low, high, positive }
}

// formatIndexRanges writes indices as 1,4-9.
export function formatIndexRanges(indices: number[]): string {
  const sorted = [...indices].sort((a, b) => a - b)
  const out: string[] = []
  for (let i = 0; i < sorted.length;) {
    let j = i
    while (sorted[j + 1] === sorted[j]! + 1) j++
    out.push(i === j ? `${sorted[i]}` : `${sorted[i]}-${sorted[j]}`)
    i = j + 1
  }
  return out.join(',')
}

// interpolateAt is the value of a curve at x, interpolated between its points; NaN beyond its ends.
export function interpolateAt(curve: Curve, x: number): number {
  const n = curve.x.length
  if (n === 0 || x < curve.x[0]! || x > curve.x[n - 1]!) return NaN
  let low = 0
  let high = n - 1
  while (high - low > 1) {
    const half = (low + high) >> 1
    if (curve.x[half]! <= x) low = half
    else high = half
  }
  const width = curve.x[high]! - curve.x[low]!
  return width > 0 ? curve.y[low]! + ((x - curve.x[low]!) / width) * (curve.y[high]! - curve.y[low]!) : curve.y[high]!
}

// PixelSamples has the value of a curve in each column of pixels. It is cached, because each change of a filter draws
// the same curves again.
interface PixelSamples {
  low: number
  high: number
  log: boolean
  values: Float32Array
}

const sampleCache = new WeakMap<Curve, PixelSamples>()

// sampleAtPixels returns the values, or their logarithms, in pixelCount columns of pixels from xLow to xHigh. A column
// without a value has NaN.
export function sampleAtPixels(
  curve: Curve,
  xLow: number,
  xHigh: number,
  pixelCount: number,
  logY: boolean,
): Float32Array {
  const old = sampleCache.get(curve)
  if (old && old.low === xLow && old.high === xHigh && old.log === logY && old.values.length === pixelCount)
    return old.values
  const values = new Float32Array(pixelCount).fill(NaN)
  const across = (pixelCount - 1) / (xHigh - xLow)
  let x1 = (curve.x[0]! - xLow) * across
  let y1 = logY ? Math.log(curve.y[0]!) : curve.y[0]!
  // A curve of one point is a short line.
  if (curve.x.length === 1) values.fill(y1, Math.max(0, Math.floor(x1) - 1), Math.floor(x1) + 2)
  for (let i = 1; i < curve.x.length; i++) {
    const [x0, y0] = [x1, y1]
    x1 = (curve.x[i]! - xLow) * across
    y1 = logY ? Math.log(curve.y[i]!) : curve.y[i]!
    const slope = (y1 - y0) / (x1 - x0)
    if (slope - slope !== 0) continue // a gap: a value is NaN, infinite, or 0 on a logarithmic axis
    for (let x = Math.max(0, Math.ceil(x0)), end = Math.min(pixelCount - 1, x1); x <= end; x++)
      values[x] = y0 + slope * (x - x0)
  }
  sampleCache.set(curve, { low: xLow, high: xHigh, log: logY, values })
  return values
}

// hasDiverged reports whether the last value of a curve is not finite.
export const hasDiverged = (curve: Curve): boolean =>
  curve.y.length > 0 && !Number.isFinite(curve.y[curve.y.length - 1])

const smoothedCache = new WeakMap<Curve, { weight: number; curve: Curve }>()

// exponentialMovingAverage returns the exponential moving average of a curve, corrected for the bias towards 0 at the
// start.
export function exponentialMovingAverage(c: Curve, weight: number): Curve {
  if (weight <= 0) return c
  const old = smoothedCache.get(c)
  if (old?.weight === weight) return old.curve
  const y = new Float64Array(c.y.length)
  let sum = 0
  let weights = 0
  for (let i = 0; i < y.length; i++) {
    const v = c.y[i]!
    if (v - v !== 0) {
      y[i] = NaN // the curve ends here, or has a gap
      continue
    }
    sum = sum * weight + v * (1 - weight)
    weights = weights * weight + (1 - weight)
    y[i] = sum / weights
  }
  const curve = withValueBounds({ ...c, y })
  smoothedCache.set(c, { weight, curve })
  return curve
}

// MeanCurve is the mean of the trials that share the values of some parameters, with its band.
export interface MeanCurve {
  trials: number[] // their numbers on the page
  count: number // how many of them count
  mean: Curve
  low: Curve
  high: Curve
}

export interface MeanCurves<M = MeanCurve> {
  means: M[]
  of: number // the trials that match; of many, some are chosen at random
  left: number // finished trials that count in no mean
  note?: string // which trials count after an edit of a constant
}

// loadDisplayScaledMeans asks the coordinator for mean curves, which are the same in figures and reports. They are
// drawn over the steps, or over the mean time or the mean of another metric at each step.
export async function loadDisplayScaledMeans(
  sweep: string,
  metric: string,
  xAxis: string,
  groupBy: string[],
  median: boolean,
  where: string,
): Promise<MeanCurves> {
  const fetchMetric = (metric: string, times = '') =>
    getBinaryColumnsWhenOnline<MeanCurves<{ trials: number[]; count: number; points: number }>>(
      sweepApiPath(sweep) +
        '/means' +
        queryString({ metric, where, times, middle: median ? 'median' : '' }) +
        groupBy.map((name) => `&by=${encodeURIComponent(name)}`).join(''),
    )
  const [{ header, data }, along] = await Promise.all([
    fetchMetric(metric),
    xAxis === 'step' ? null : xAxis === 'time' ? fetchMetric(metric, 'true') : fetchMetric(xAxis),
  ])
  const curves = ({ means }: typeof header) => ({
    curves: means.map((m) => ({ index: m.trials[0]!, points: m.points, all: m.points })),
  })
  const xCurves =
    along && new Map(splitIntoDisplayScaledCurves(curves(along.header), along.data, 0, xAxis).map((c) => [c.index, c]))
  const [mean, low, high] = [1, 2, 3].map((y) =>
    splitIntoDisplayScaledCurves(curves(header), data, 0, metric, y).map((c) =>
      xCurves ? withInterpolatedMetricAsX(c, xCurves.get(c.index))[0] : c,
    ),
  )
  return {
    ...header,
    means: header.means.flatMap((m, i) => (mean![i] ? { ...m, mean: mean![i]!, low: low![i]!, high: high![i]! } : [])),
  }
}
