// Loads the curves of a metric, and computes what the figures draw: smoothed curves, values for each column of pixels, and means.

import { Refused, numberOf, numbers, query, sweepPath, trialOf } from './api'
import { factorOf, times } from './labels'

export interface Curve {
  index: number // the trial's number on the page
  x: Float64Array
  y: Float64Array
  all: number // recorded points; x and y may have fewer
  low: number // the least finite value
  high: number // the greatest finite value
  positive: number // the least value above 0
}

interface Header {
  curves: { index: number; points: number; all: number }[]
}

export const fewPoints = 200 // of a curve, unless a part of it is enlarged

// loadCurves loads the curves of trials over the steps, over the time, or over another metric, such as the number of tokens.
export async function loadCurves(
  sweep: string,
  metric: string,
  trials: number[],
  axis: string,
  points = fewPoints,
): Promise<Curve[]> {
  const parts = new Map<string, number[]>() // the indices of each sweep
  for (const t of trials) {
    const { sweep: name, index } = trialOf(sweep, t)
    parts.set(name, [...(parts.get(name) ?? []), index])
  }
  const none = (e: unknown): Curve[] => {
    if (e instanceof Refused && parts.size > 1) return [] // this sweep does not have the metric
    throw e
  }
  const load = async (name: string, indices: number[]) => {
    const ask = (metric: string) =>
      numbers<Header>(sweepPath(name) + '/curves' + query({ metric, points, trials: ranges(indices) }))
    const [{ header, data }, along] = await Promise.all([
      ask(metric),
      axis === 'step' || axis === 'time' ? null : ask(axis),
    ])
    let out = split(header, data, axis === 'time' ? 2 : 0, metric)
    if (along) {
      const of = new Map(split(along.header, along.data, 0, axis).map((c) => [c.index, c]))
      out = out.flatMap((c) => over(c, of.get(c.index)))
    }
    const place = sweep.split(',').indexOf(name)
    return place > 0 ? out.map((c) => ({ ...c, index: numberOf(place, c.index) })) : out
  }
  return (await Promise.all([...parts].map(([name, indices]) => load(name, indices).catch(none)))).flat()
}

// over draws a curve over another metric of its trial, from its least to its greatest value. It has no points where the other metric
// has none.
function over(c: Curve, along: Curve | undefined): Curve[] {
  if (!along) return []
  const at = c.x.map((step) => valueAt(along, step))
  const places = [...at.keys()].filter((i) => Number.isFinite(at[i]))
  if (places.some((p, i) => i > 0 && at[p]! < at[places[i - 1]!]!)) places.sort((a, b) => at[a]! - at[b]!)
  return places.length > 0
    ? [{ ...c, x: Float64Array.from(places, (i) => at[i]!), y: Float64Array.from(places, (i) => c.y[i]!) }]
    : []
}

// split divides the columns of an answer into curves. Column 0 has the steps, column 1 the values, column 2 the times.
function split(header: Header, data: Float64Array, column: number, metric: string, value = 1): Curve[] {
  const total = header.curves.reduce((n, c) => n + c.points, 0)
  let from = 0
  return header.curves.map((c) => {
    const to = from + c.points
    const curve = bounded({
      index: c.index,
      all: c.all,
      x: data.subarray(column * total + from, column * total + to),
      y: Float64Array.from(times(data.subarray(value * total + from, value * total + to), factorOf(metric))),
    })
    from = to
    return curve
  })
}

function bounded(c: Pick<Curve, 'index' | 'all' | 'x' | 'y'>): Curve {
  let [low, high, positive] = [Infinity, -Infinity, Infinity]
  for (const v of c.y) {
    if (v - v !== 0) continue
    if (v < low) low = v
    if (v > high) high = v
    if (v > 0 && v < positive) positive = v
  }
  return { ...c, low, high, positive }
}

// ranges writes indices as 1,4-9.
export function ranges(indices: number[]): string {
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

// valueAt is the value of a curve at x, interpolated between its points; NaN beyond its ends.
export function valueAt(c: Curve, x: number): number {
  const n = c.x.length
  if (n === 0 || x < c.x[0]! || x > c.x[n - 1]!) return NaN
  let low = 0
  let high = n - 1
  while (high - low > 1) {
    const half = (low + high) >> 1
    if (c.x[half]! <= x) low = half
    else high = half
  }
  const width = c.x[high]! - c.x[low]!
  return width > 0 ? c.y[low]! + ((x - c.x[low]!) / width) * (c.y[high]! - c.y[low]!) : c.y[high]!
}

// Columns has the value of a curve in each column of pixels. It is cached, because each change of a filter draws the same curves again.
interface Columns {
  low: number
  high: number
  log: boolean
  values: Float32Array
}

const columns = new WeakMap<Curve, Columns>()

// columnsOf returns the values, or their logarithms, in count columns of pixels from low to high on the x axis. A column without a
// value has NaN.
export function columnsOf(c: Curve, low: number, high: number, count: number, log: boolean): Float32Array {
  const old = columns.get(c)
  if (old && old.low === low && old.high === high && old.log === log && old.values.length === count) return old.values
  const values = new Float32Array(count).fill(NaN)
  const across = (count - 1) / (high - low)
  let x1 = (c.x[0]! - low) * across
  let y1 = log ? Math.log(c.y[0]!) : c.y[0]!
  if (c.x.length === 1) values.fill(y1, Math.max(0, Math.floor(x1) - 1), Math.floor(x1) + 2) // a curve of one point is a short line
  for (let i = 1; i < c.x.length; i++) {
    const [x0, y0] = [x1, y1]
    x1 = (c.x[i]! - low) * across
    y1 = log ? Math.log(c.y[i]!) : c.y[i]!
    const slope = (y1 - y0) / (x1 - x0)
    if (slope - slope !== 0) continue // a gap: a value is NaN, infinite, or 0 on a logarithmic axis
    for (let x = Math.max(0, Math.ceil(x0)), end = Math.min(count - 1, x1); x <= end; x++)
      values[x] = y0 + slope * (x - x0)
  }
  columns.set(c, { low, high, log, values })
  return values
}

// diverged reports whether the last value of a curve is not finite.
export const diverged = (c: Curve): boolean => c.y.length > 0 && !Number.isFinite(c.y[c.y.length - 1])

const smoothed = new WeakMap<Curve, { weight: number; curve: Curve }>()

// smooth returns the exponential moving average of a curve, corrected for the bias towards 0 at the start.
export function smooth(c: Curve, weight: number): Curve {
  if (weight <= 0) return c
  const old = smoothed.get(c)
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
  const curve = bounded({ ...c, y })
  smoothed.set(c, { weight, curve })
  return curve
}

// Mean is the mean of the trials that share the values of some parameters, with its band.
export interface Mean {
  trials: number[] // their numbers on the page
  count: number // how many of them count
  mean: Curve
  low: Curve
  high: Curve
}

export interface Means<M = Mean> {
  means: M[]
  of: number // the trials that match; of many, some are chosen at random
  left: number // finished trials that count in no mean
}

// loadMeans asks the coordinator for mean curves, which are the same in figures and reports. They are drawn over the steps, or over the mean
// time or the mean of another metric at each step.
export async function loadMeans(
  sweep: string,
  metric: string,
  axis: string,
  by: string[],
  median: boolean,
  where: string,
): Promise<Means> {
  const ask = (metric: string, times = '') =>
    numbers<Means<{ trials: number[]; count: number; points: number }>>(
      sweepPath(sweep) +
        '/means' +
        query({ metric, where, times, middle: median ? 'median' : '' }) +
        by.map((name) => `&by=${encodeURIComponent(name)}`).join(''),
    )
  const [{ header, data }, along] = await Promise.all([
    ask(metric),
    axis === 'step' ? null : axis === 'time' ? ask(metric, 'true') : ask(axis),
  ])
  const curves = ({ means }: typeof header) => ({
    curves: means.map((m) => ({ index: m.trials[0]!, points: m.points, all: m.points })),
  })
  const of = along && new Map(split(curves(along.header), along.data, 0, axis).map((c) => [c.index, c]))
  const [mean, low, high] = [1, 2, 3].map((y) =>
    split(curves(header), data, 0, metric, y).map((c) => (of ? over(c, of.get(c.index))[0] : c)),
  )
  return {
    ...header,
    means: header.means.flatMap((m, i) => (mean![i] ? { ...m, mean: mean![i]!, low: low![i]!, high: high![i]! } : [])),
  }
}
