// Scales convert values to places on an axis. A scale is linear or logarithmic, or has a place for each of a few values.

import { type Column, textsOf } from './column'
import { number } from './format'
import { times } from './labels'

export interface Scale {
  log: boolean
  texts?: string[] // of an axis with a place for each value
  values?: number[] // the values of these places; without them, the value of a place is its index
  cut?: 'low' | 'high' // the end beyond which there are more values
  low: number
  high: number
  at(v: number): number // from 0 at low to 1 at high
  value(at: number): number
  ticks(most: number): { at: number; text: string }[]
}

export function linear(low: number, high: number): Scale {
  if (!(high > low))
    [low, high] = low === high ? [low - (Math.abs(low) || 1) / 2, low + (Math.abs(low) || 1) / 2] : [0, 1]
  const width = high - low
  return {
    log: false,
    low,
    high,
    at: (v) => (v - low) / width,
    value: (at) => low + at * width,
    ticks(most) {
      const step = niceStep(width / Math.max(most, 1))
      const places = Math.max(0, -Math.floor(Math.log10(step) + 1e-9))
      const out = []
      for (let i = Math.ceil(low / step - 1e-9); i * step <= high + step * 1e-9; i++) {
        const v = i * step
        out.push({
          at: (v - low) / width,
          text:
            step % 1e5 === 0 && i !== 0
              ? `${number(v / 1e6)}M`
              : places > 5 || i === 0
                ? number(Number(v.toPrecision(12)), 6)
                : v.toFixed(places),
        })
      }
      return out
    },
  }
}

// niceStep is the smallest step that is at least `least`, and is 1, 2 or 5 times a power of ten.
function niceStep(least: number): number {
  const power = 10 ** Math.floor(Math.log10(least))
  for (const n of [1, 2, 5]) if (n * power >= least * (1 - 1e-9)) return n * power
  return 10 * power
}

export function logarithmic(low: number, high: number): Scale {
  if (!(low > 0) || !(high > low)) return linear(low, high)
  const a = Math.log(low)
  const width = Math.log(high) - a
  return {
    log: true,
    low,
    high,
    at: (v) => (Math.log(v) - a) / width,
    value: (at) => Math.exp(a + at * width),
    ticks(most) {
      const decades = width / Math.LN10
      if (decades < 1)
        return linear(low, high)
          .ticks(most)
          .map((t) => ({ ...t, at: (Math.log(low + t.at * (high - low)) - a) / width }))
      const every = Math.max(1, Math.ceil(decades / most))
      const parts = decades * 3 <= most ? [1, 2, 5] : [1]
      const out = []
      for (let p = Math.floor(Math.log10(low) / every) * every; 10 ** p <= high * 1.0001; p += every) {
        for (const n of parts) {
          const v = n * 10 ** p
          if (v >= low * 0.9999 && v <= high * 1.0001)
            out.push({ at: (Math.log(v) - a) / width, text: number(Number(v.toPrecision(6))) })
        }
      }
      return out
    },
  }
}

export function category(texts: string[]): Scale {
  const n = Math.max(texts.length, 1)
  return {
    log: false,
    texts,
    low: -0.5,
    high: n - 0.5,
    at: (v) => (v + 0.5) / n,
    value: (at) => Math.min(n - 1, Math.max(0, Math.round(at * n - 0.5))),
    ticks(most) {
      const every = Math.ceil(n / Math.max(most, 1))
      return texts.map((text, i) => ({ at: (i + 0.5) / n, text })).filter((_, i) => i % every === 0)
    },
  }
}

// discrete places a few numbers, such as 2, 4, 8 and 16, at equal distances.
export function discrete(values: number[]): Scale {
  const n = Math.max(values.length, 1)
  return {
    ...category(values.map((v) => number(v, 6))),
    values,
    at: (v) => (v === v ? (values.indexOf(v) + 0.5) / n : NaN),
    value: (at) => values[Math.min(n - 1, Math.max(0, Math.round(at * n - 0.5)))]!,
  }
}

// between is the range of values between two places of an axis; null if no value is there.
export function between(s: Scale, from: number, to: number): { low: number; high: number } | null {
  const [low, high] = [Math.max(0, Math.min(from, to)), Math.min(1, Math.max(from, to))]
  if (!s.texts) return { low: low <= 0 ? -Infinity : s.value(low), high: high >= 1 ? Infinity : s.value(high) }
  const n = s.texts.length
  const [first, last] = [Math.ceil(low * n - 0.5 - 1e-9), Math.floor(high * n - 0.5 + 1e-9)]
  if (first > last) return null
  return s.values ? { low: s.values[first]!, high: s.values[last]! } : { low: first, high: last }
}

// extent is the least and the greatest finite value.
export function extent(values: ArrayLike<number>, n = values.length, mask?: Uint8Array): [number, number] {
  let low = Infinity
  let high = -Infinity
  for (let i = 0; i < n; i++) {
    const v = values[i]!
    if ((mask && !mask[i]) || !(v - v === 0)) continue
    if (v < low) low = v
    if (v > high) high = v
  }
  return low <= high ? [low, high] : [0, 1]
}

// isGeometric reports whether values are spread more evenly on a logarithmic scale, as learning rates often are.
export function isGeometric(values: ArrayLike<number>, n = values.length): boolean {
  const finite: number[] = []
  const step = Math.max(1, Math.floor(n / 2000)) // a sample is enough to estimate the median
  const [low, high] = extent(values, n)
  if (!(low > 0) || high / low < 10) return false
  for (let i = 0; i < n; i += step) if (values[i]! - values[i]! === 0) finite.push(values[i]!)
  finite.sort((a, b) => a - b)
  const half = finite[finite.length >> 1]!
  return Math.abs(half - Math.sqrt(low * high)) < Math.abs(half - (low + high) / 2)
}

// fence returns the value beyond which bad results would squeeze the good half of the trials into a corner of a scale; undefined if
// there are none. sorted has the best first. Of a few trials, none is unusual.
export function fence(sorted: ArrayLike<number>): number | undefined {
  const n = sorted.length
  if (n < 8) return undefined
  const [best, median, worst] = [sorted[0]!, sorted[n >> 1]!, sorted[n - 1]!]
  const limit = best + 3 * (median - best)
  return median !== best && Math.abs(worst - best) > 2 * Math.abs(limit - best) ? limit : undefined
}

// fenceOf is the fence of the objective's column.
function fenceOf(c: Column, n: number, best: number, worst: number): number | undefined {
  const some: number[] = []
  const step = Math.max(1, Math.floor(n / 2000))
  for (let i = 0; i < n; i += step) if (c.values[i]! - c.values[i]! === 0) some.push(c.values[i]!)
  some.sort((a, b) => (c.worst === 'low' ? b - a : a - b))
  return fence([best, ...some.slice(1, -1), worst])
}

// focus returns the part of the range of some curves that resolves the good ones. The good curves stay whole.
export function focus(all: [number, number], good: [number, number][]): [number, number] {
  const [low, high] = extent(good.flat())
  if (good.length === 0 || !(high > low)) return all
  const near: [number, number] = [Math.max(all[0], low - (high - low) / 5), Math.min(all[1], high + (high - low) / 5)]
  return all[1] - all[0] > 2 * (near[1] - near[0]) ? near : all
}

// scaleOf chooses the scale that shows a column best.
export function scaleOf(c: Column, rows: number): Scale {
  if (c.texts) return category(textsOf(c)!)
  const { factor = 1, ...plain } = c
  if (factor !== 1) {
    const s = scaleOf({ ...plain, values: times(c.values, factor) as Float64Array }, rows)
    return { ...s, at: (v) => s.at(v * factor), value: (at) => s.value(at) / factor }
  }
  const few = c.of === 'parameter' ? distinct(c, rows) : null
  if (few && few.length > 1 && few.length <= 12) return discrete(few)
  const [low, high] = extent(c.values, rows)
  const log = (c.log ?? isGeometric(c.values, rows)) && low > 0
  const limit =
    c.worst === 'low' ? fenceOf(c, rows, high, low) : c.worst && !log ? fenceOf(c, rows, low, high) : undefined // a logarithm resolves small losses
  if (limit === undefined) return log ? logarithmic(low, high) : linear(low, high)
  return { ...(c.worst === 'low' ? linear(limit, high) : linear(low, limit)), cut: c.worst! }
}

// Placed has the place of each trial on a column's axis, from 0 to 1; NaN for trials without a value.
export interface Placed {
  scale: Scale
  at: Float32Array
}

interface Data {
  rows: number
  dataVersion: number
}

// once caches the result of make for each column until the trials change, because each change of a filter needs it again.
export function once<T>(make: (c: Column, rows: number, m: Data) => T): (m: Data, c: Column) => T {
  const kept = new WeakMap<Column, { version: number; made: T }>()
  return (m, c) => {
    const old = kept.get(c)
    if (old?.version === m.dataVersion) return old.made
    const made = make(c, m.rows, m)
    kept.set(c, { version: m.dataVersion, made })
    return made
  }
}

// placed leaves a little room at both ends of the axis. It spreads trials that share one of a few values, so that they do not
// cover each other. The same trial always has the same place.
export const placed = once((c, rows): Placed => {
  const inner = scaleOf(c, rows)
  const n = inner.texts?.length ?? 0
  const [from, part] = n ? [0, 1] : [0.03, 0.94]
  const scale: Scale = n
    ? inner
    : { ...inner, at: (v) => from + part * inner.at(v), value: (at) => inner.value((at - from) / part), ticks }
  // Trials beyond a cut are drawn at the end of the axis, and the tick there says so.
  function ticks(most: number) {
    const all = inner.ticks(most).map((t) => ({ ...t, at: from + part * t.at }))
    if (!inner.cut) return all
    const at = inner.cut === 'low' ? 0 : 1
    const digits = Math.min(
      9,
      Math.max(2, 2 + Math.ceil(Math.log10(Math.abs(inner[inner.cut]) / (inner.high - inner.low)))),
    )
    const end = { at, text: `${at ? '≥' : '≤'}${number(inner[inner.cut], digits)}` }
    const others = all.filter((t) => Math.abs(t.at - at) > 0.12)
    return at ? [...others, end] : [end, ...others]
  }
  const at = new Float32Array(rows)
  const spread = n > 1 ? 0.4 / n : 0
  for (let r = 0, lot = 0; r < rows; r++) {
    at[r] = from + part * inner.at(c.values[r]!) + (lot - 0.5) * spread
    lot += 0.618034
    if (lot >= 1) lot -= 1
  }
  if (c.worst)
    for (let r = 0; r < rows; r++) at[r] = at[r]! < from - 1e-6 ? 0 : at[r]! > from + part + 1e-6 ? 1 : at[r]!
  return { scale, at }
})

const mostDistinct = 16

// distinct returns the different values of a column in ascending order. It returns null if there are many, or if the values seem to
// come from a range: the first trials of a random search have few values, too.
export function distinct(c: Column, rows: number): number[] | null {
  const seen: number[] = []
  let last = NaN
  let known = 0
  for (let i = 0; i < rows; i++) {
    const v = c.values[i]!
    if (v === v) known++
    if (v === last || v !== v || seen.includes(v)) continue
    if (seen.length === mostDistinct) return null
    seen.push((last = v))
  }
  if (!c.choices && !c.texts && known < 2 * seen.length) return null
  return seen.sort((a, b) => a - b)
}
