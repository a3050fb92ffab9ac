// Formats numbers, times and amounts for display.

import { displayFactorOf, labelOf } from '../trials/labels'
import { sortedSample } from '../trials/order'

// formatNumber prints four significant digits, as in 0.5083, 1635 or 3e-5. The text can be copied into a filter. There
// are more digits if four would make a perfect score of a number that is less: 0.99996 is not 1.
export function formatNumber(v: number, significantDigits = 4): string {
  if (Number.isNaN(v)) return '–'
  if (!Number.isFinite(v)) return v > 0 ? '∞' : '-∞'
  if (v === 0) return '0'
  const size = Math.abs(v)
  if (Number.isInteger(v) && size < 1e15) return String(v) // a seed, or a date such as 20240115
  const rounded = Number(v.toPrecision(significantDigits))
  if ((rounded === 1 || rounded === 100) && v < rounded && significantDigits < 10)
    return formatNumber(v, significantDigits + 1)
  if (size < 1e-4 || size >= 1e7)
    return v
      .toExponential(significantDigits - 1)
      .replace(/\.?0+e/, 'e')
      .replace('e+', 'e')
  return String(rounded)
}

// uniformFormatter returns the function that prints the numbers of a column in one format: with the same number of
// decimals, as in 0.9350 and 0.9351, or with the same exponent, as in 8.0e-4 and 17.7e-4. Numbers that span decades get
// the decimals that the smaller ones need, or else each its own exponent.
export function uniformFormatter(values: ArrayLike<number>, significantDigits = 4): (v: number) => string {
  const sizes = sortedSample(values)
    .filter(Boolean)
    .map(Math.abs)
    .sort((a, b) => a - b)
  const quantile = (part: number) => sizes[Math.floor(sizes.length * part)]!
  const [low, half, high] = [quantile(0.1), quantile(0.5), quantile(0.9)]
  if (sizes.every((v) => v % 1 === 0)) return (v) => formatNumber(v, significantDigits)
  if (high / low > 100) return wideRangeFormatter(sizes, significantDigits)
  const power = half < 1e-3 || half >= 1e7 ? Math.floor(Math.log10(low)) : 0
  // 100e-5 is hard to read as 0.001.
  if (power !== 0 && high >= 10 ** (power + 2)) return wideRangeFormatter(sizes, significantDigits)
  const most = Math.max(0, significantDigits - 1 - Math.floor(Math.log10(half)) + power)
  let places = 0
  for (let i = 0; i < values.length && places < most; i++) {
    const v = values[i]! / 10 ** power
    while (places < most && Math.abs(v * 10 ** places - Math.round(v * 10 ** places)) > 1e-9) places++
  }
  return (v) => {
    const text = (v / 10 ** power).toFixed(places)
    const looksPerfect = power === 0 && [1, 100].includes(Number(text)) && v < Number(text) // 0.99996 is not 1
    const lost = v !== 0 && (Number(text) === 0 || looksPerfect)
    return !Number.isFinite(v) || Math.abs(v) >= 1e15 || lost
      ? formatNumber(v, significantDigits)
      : text + (power && v !== 0 ? `e${power}` : '')
  }
}

// wideRangeFormatter is the format for positive numbers, in ascending order, of very different sizes.
function wideRangeFormatter(sortedMagnitudes: number[], significantDigits: number): (v: number) => string {
  const places = [1, 2, 3, 4, 5, 6].find((n) =>
    sortedMagnitudes.every((v) => Number(v.toFixed(n)) === v || v * 10 ** n >= 10 ** (significantDigits - 2)),
  )
  const isFixed = places !== undefined && sortedMagnitudes[sortedMagnitudes.length - 1]! < 1e4
  return (v) => {
    const text = isFixed ? v.toFixed(places) : v.toExponential(significantDigits - 2).replace('e+', 'e')
    const lost = v !== Number(text) && [0, 1, 100].includes(Number(text)) // 0.99996 is not 1
    return !Number.isFinite(v) || lost || (v === 0 && !isFixed) ? formatNumber(v, significantDigits) : text
  }
}

// distinguishingFormatter is uniformFormatter with enough digits to tell toDistinguish apart, from 4 to 9.
export function distinguishingFormatter(
  values: ArrayLike<number>,
  toDistinguish: ArrayLike<number> = values,
  minDigits = 4,
): (v: number) => string {
  const different = [...new Set(Array.from(toDistinguish))]
  const format = uniformFormatter(values, minDigits)
  return minDigits === 9 || new Set(different.map(format)).size === different.length
    ? format
    : distinguishingFormatter(values, toDistinguish, minDigits + 1)
}

// elideCommonAffixes shortens long texts of a column by what all have in common at their beginnings and ends:
// /data/2026/books/train and /data/2026/web/train become …/books/… and …/web/….
export function elideCommonAffixes(texts: string[]): string[] {
  const list = texts.filter((t) => t !== 'null')
  if (list.length < 2 || list.every((t) => t.length <= 20)) return texts
  const [first, ...others] = list as [string, ...string[]]
  const commonPrefixLength = (transform: (t: string) => string) => {
    const text = transform(first)
    let n = 0
    while (n < text.length && others.every((t) => transform(t)[n] === text[n])) n++
    while (n > 0 && !/[/._\-\s:=,]/.test(text[n - 1]!)) n-- // whole words differ
    return n - 1 // the separator stays
  }
  const [from, to] = [commonPrefixLength((t) => t), commonPrefixLength((t) => t.split('').reverse().join(''))]
  return texts.map((t) => {
    if (!list.includes(t) || from + to >= t.length) return t
    return (from > 1 ? '…' + t.slice(from) : t).slice(0, to > 1 ? -to : undefined) + (to > 1 ? '…' : '')
  })
}

// shortestUniqueNames drops the groups of parameters' names that nobody needs to tell them apart: model.encoder.layers
// becomes layers. A label takes the place of the name.
export function shortestUniqueNames(names: string[]): Map<string, string> {
  return new Map(
    names.map((name) => {
      if (labelOf(name) !== name) return [name, labelOf(name)]
      const parts = name.split('.')
      for (let n = 1; n < parts.length; n++) {
        const end = parts.slice(-n).join('.')
        if (names.every((other) => other === name || (other !== end && !other.endsWith('.' + end)))) return [name, end]
      }
      return [name, name]
    }),
  )
}

// decimalsOfMargin is how many decimals show two digits of an uncertainty.
export const decimalsOfMargin = (margin: number): number =>
  margin > 0 ? Math.min(9, Math.max(0, 1 - Math.floor(Math.log10(margin)))) : 4

// decimalsOfMeans is how many decimals show an uncertainty, and tell some means apart.
export function decimalsOfMeans(means: number[], margin: number): number {
  const distinct = new Set(means.map((mean) => mean.toPrecision(4))).size
  let places = decimalsOfMargin(margin)
  while (places < 9 && new Set(means.map((mean) => mean.toFixed(places))).size < distinct) places++
  return places
}

// formatMeanWithMargin writes a mean with its uncertainty: two digits of the uncertainty, and the mean to the same
// place. The uncertainty is never 0.
export function formatMeanWithMargin(mean: number, margin: number): string {
  if (!Number.isFinite(margin)) return formatNumber(mean)
  const places = decimalsOfMargin(margin)
  const text = margin.toFixed(places)
  return `${mean.toFixed(places)} ± ${Number(text) === 0 ? `< 1e-${places}` : text}`
}

// formatWithCommas prints an integer, as in 12,500.
export const formatWithCommas = (v: number): string => String(v).replace(/\B(?=(\d{3})+$)/g, ',')

// formatDuration prints a length of time in seconds, as 0.4 s, 3 min 20 s or 2 h 5 min.
export function formatDuration(seconds: number): string {
  if (!Number.isFinite(seconds)) return '–'
  if (seconds < 10) return `${Math.round(seconds * 10) / 10} s`
  seconds = Math.round(seconds)
  if (seconds < 60) return `${seconds} s`
  if (seconds < 3600)
    return `${Math.floor(seconds / 60)} min${seconds % 60 && seconds < 600 ? ` ${seconds % 60} s` : ''}`
  const h = Math.floor(seconds / 3600)
  if (h < 48) return `${h} h${Math.floor((seconds % 3600) / 60) ? ` ${Math.floor((seconds % 3600) / 60)} min` : ''}`
  return `${Math.floor(h / 24)} days`
}

const timeUnits: [string, number][] = [
  ['days', 86_400],
  ['hours', 3600],
  ['minutes', 60],
]

// timeUnitFor returns the unit for an axis that spans a length of time, and its size in seconds.
export const timeUnitFor = (spanSeconds: number): [unit: string, secondsPerUnit: number] =>
  timeUnits.find(([, size]) => spanSeconds > 2 * size) ?? ['seconds', 1]

export function formatBytes(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
  let i = 0
  while (bytes >= 1024 && i < units.length - 1) {
    bytes /= 1024
    i++
  }
  return `${bytes < 10 && i ? Math.round(bytes * 10) / 10 : Math.round(bytes)} ${units[i]}`
}

// formatTimestamp prints a point in time: the time of day, with the date unless it is today.
export function formatTimestamp(iso: string): string {
  const t = new Date(iso)
  const time = t.toLocaleTimeString(undefined, { hour: '2-digit', minute: '2-digit' })
  if (t.toDateString() === new Date().toDateString()) return time
  const year = t.getFullYear() === new Date().getFullYear() ? {} : { year: 'numeric' as const }
  return t.toLocaleDateString(undefined, { month: 'short', day: 'numeric', ...year }) + ' ' + time
}

export const secondsSince = (startIso: string, endIso?: string): number =>
  ((endIso ? Date.parse(endIso) : Date.now()) - Date.parse(startIso)) / 1000

// formatCount is "1 trial" or "12 trials".
export const formatCount = (count: number, singularNoun: string): string =>
  `${formatWithCommas(count)} ${singularNoun}${count === 1 ? '' : 's'}`

// formatParameterValue prints a parameter's value.
export function formatParameterValue(v: unknown): string {
  if (typeof v === 'number') return formatNumber(v, 6)
  if (typeof v === 'string') return v
  if (v === undefined || v === null) return '–'
  return JSON.stringify(v)
}

// flattenParameters lists all parameters. Parameters inside groups get dotted names.
export function flattenParameters(
  params: Record<string, unknown>,
  prefix = '',
): [dottedName: string, value: unknown][] {
  return Object.entries(params).flatMap(([k, v]): [string, unknown][] =>
    v !== null && typeof v === 'object' && !Array.isArray(v) && Object.keys(v).length > 0
      ? flattenParameters(v as Record<string, unknown>, prefix + k + '.')
      : [[prefix + k, v]],
  )
}

// uniquePathSuffix is the shortest end of a directory that none of the others has.
export function uniquePathSuffix(dir: string, allDirs: string[]): string {
  for (let i = dir.length - 2; i > 0; i--)
    if (dir[i] === '/' && !allDirs.some((d) => d !== dir && d.endsWith(dir.slice(i)))) return dir.slice(i + 1)
  return dir
}

// formatMetricValue writes a recorded value with the name of its metric, for places where no heading names it.
export const formatMetricValue = (metric: string, value: number): string =>
  `${labelOf(metric)} ${formatNumber(value * displayFactorOf(metric))}`
