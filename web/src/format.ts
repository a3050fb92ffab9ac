// Formats numbers, times and amounts for people.

import { called } from './labels'

// number prints four significant digits, as in 0.5083, 1635 or 3e-5. The text can be copied into a filter. There are more digits if four
// would make a perfect score of a number that is less: 0.99996 is not 1.
export function number(v: number, digits = 4): string {
  if (Number.isNaN(v)) return '–'
  if (!Number.isFinite(v)) return v > 0 ? '∞' : '-∞'
  if (v === 0) return '0'
  const size = Math.abs(v)
  if (Number.isInteger(v) && size < 1e15) return String(v) // a seed, or a date such as 20240115
  const rounded = Number(v.toPrecision(digits))
  if ((rounded === 1 || rounded === 100) && v < rounded && digits < 10) return number(v, digits + 1)
  if (size < 1e-4 || size >= 1e7)
    return v
      .toExponential(digits - 1)
      .replace(/\.?0+e/, 'e')
      .replace('e+', 'e')
  return String(rounded)
}

// alike returns the function that prints the numbers of a column in one format: with the same number of decimals, as in 0.9350 and 0.9351,
// or with the same exponent, as in 8.0e-4 and 17.7e-4. Numbers that span decades get the decimals that the smaller ones need, or else each its own exponent.
export function alike(values: ArrayLike<number>, n = values.length, digits = 4): (v: number) => string {
  const sizes: number[] = []
  const step = Math.max(1, Math.floor(n / 2000)) // a sample is enough to estimate the quantiles
  for (let i = 0; i < n; i += step)
    if (values[i]! - values[i]! === 0 && values[i] !== 0) sizes.push(Math.abs(values[i]!))
  sizes.sort((a, b) => a - b)
  const [low, half, high] = [0.1, 0.5, 0.9].map((part) => sizes[Math.floor(sizes.length * part)]!) as [
    number,
    number,
    number,
  ]
  if (sizes.length === 0 || sizes.every((v) => v % 1 === 0)) return (v) => number(v, digits)
  if (high / low > 100) return acrossDecades(sizes, digits)
  const power = half < 1e-3 || half >= 1e7 ? Math.floor(Math.log10(low)) : 0
  if (power !== 0 && high >= 10 ** (power + 2)) return acrossDecades(sizes, digits) // 100e-5 is hard to read as 0.001
  const most = Math.max(0, digits - 1 - Math.floor(Math.log10(half)) + power)
  let places = 0
  for (let i = 0; i < n && places < most; i++) {
    const v = values[i]! / 10 ** power
    while (places < most && Math.abs(v * 10 ** places - Math.round(v * 10 ** places)) > 1e-9) places++
  }
  return (v) => {
    const text = (v / 10 ** power).toFixed(places)
    const looksPerfect = power === 0 && [1, 100].includes(Number(text)) && v < Number(text) // 0.99996 is not 1
    const lost = v !== 0 && (Number(text) === 0 || looksPerfect)
    return !Number.isFinite(v) || Math.abs(v) >= 1e15 || lost
      ? number(v, digits)
      : text + (power && v !== 0 ? `e${power}` : '')
  }
}

// acrossDecades is the format for positive numbers, in ascending order, of very different sizes.
function acrossDecades(sizes: number[], digits: number): (v: number) => string {
  const places = [1, 2, 3, 4, 5, 6].find((n) =>
    sizes.every((v) => Number(v.toFixed(n)) === v || v * 10 ** n >= 10 ** (digits - 2)),
  )
  const isFixed = places !== undefined && sizes[sizes.length - 1]! < 1e4
  return (v) => {
    const text = isFixed ? v.toFixed(places) : v.toExponential(digits - 2).replace('e+', 'e')
    const lost = v !== Number(text) && [0, 1, 100].includes(Number(text)) // 0.99996 is not 1
    return !Number.isFinite(v) || lost || (v === 0 && !isFixed) ? number(v, digits) : text
  }
}

// telling is alike with as many digits as tell some of the numbers apart, from 4 to 9.
export function telling(
  values: ArrayLike<number>,
  some: ArrayLike<number> = values,
  n = values.length,
  digits = 4,
): (v: number) => string {
  const different = [...new Set(Array.from(some))]
  const format = alike(values, n, digits)
  return digits === 9 || new Set(different.map(format)).size === different.length
    ? format
    : telling(values, some, n, digits + 1)
}

// apart shortens long texts of a column by what all have in common at their beginnings and ends: /data/2026/books/train and
// /data/2026/web/train become …/books/… and …/web/….
export function apart(texts: string[]): string[] {
  const list = texts.filter((t) => t !== 'null')
  if (list.length < 2 || list.every((t) => t.length <= 20)) return texts
  const [first, ...others] = list as [string, ...string[]]
  const shared = (of: (t: string) => string) => {
    const text = of(first)
    let n = 0
    while (n < text.length && others.every((t) => of(t)[n] === text[n])) n++
    while (n > 0 && !/[/._\-\s:=,]/.test(text[n - 1]!)) n-- // whole words differ
    return n - 1 // the separator stays
  }
  const [from, to] = [shared((t) => t), shared((t) => t.split('').reverse().join(''))]
  return texts.map((t) => {
    if (!list.includes(t) || from + to >= t.length) return t
    return (from > 1 ? '…' + t.slice(from) : t).slice(0, to > 1 ? -to : undefined) + (to > 1 ? '…' : '')
  })
}

// shortNames drops the groups of parameters' names that nobody needs to tell them apart: model.encoder.layers becomes layers. A label takes the
// place of the name.
export function shortNames(names: string[]): Map<string, string> {
  return new Map(
    names.map((name) => {
      if (called(name) !== name) return [name, called(name)]
      const parts = name.split('.')
      for (let n = 1; n < parts.length; n++) {
        const end = parts.slice(-n).join('.')
        if (names.every((other) => other === name || (other !== end && !other.endsWith('.' + end)))) return [name, end]
      }
      return [name, name]
    }),
  )
}

// within writes a mean with its uncertainty: two digits of the uncertainty, and the mean to the same place. The uncertainty is never 0.
export function within(mean: number, around: number): string {
  if (!Number.isFinite(around)) return number(mean)
  const places = around > 0 ? Math.min(9, Math.max(0, 1 - Math.floor(Math.log10(around)))) : 4
  const text = around.toFixed(places)
  return `${mean.toFixed(places)} ± ${Number(text) === 0 ? `< 1e-${places}` : text}`
}

// whole prints a whole number, as in 12,500.
export const whole = (v: number): string => String(v).replace(/\B(?=(\d{3})+$)/g, ',')

// duration prints a length of time in seconds, as 0.4 s, 3 min 20 s or 2 h 5 min.
export function duration(s: number): string {
  if (!Number.isFinite(s)) return '–'
  if (s < 10) return `${Math.round(s * 10) / 10} s`
  s = Math.round(s)
  if (s < 60) return `${s} s`
  if (s < 3600) return `${Math.floor(s / 60)} min${s % 60 && s < 600 ? ` ${s % 60} s` : ''}`
  const h = Math.floor(s / 3600)
  if (h < 48) return `${h} h${Math.floor((s % 3600) / 60) ? ` ${Math.floor((s % 3600) / 60)} min` : ''}`
  return `${Math.floor(h / 24)} days`
}

const timeUnits: [string, number][] = [
  ['days', 86_400],
  ['hours', 3600],
  ['minutes', 60],
]

// timeUnit returns the unit for an axis that spans a length of time, and its size in seconds.
export const timeUnit = (seconds: number): [string, number] =>
  timeUnits.find(([, size]) => seconds > 2 * size) ?? ['seconds', 1]

export function bytes(n: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
  let i = 0
  while (n >= 1024 && i < units.length - 1) {
    n /= 1024
    i++
  }
  return `${n < 10 && i ? Math.round(n * 10) / 10 : Math.round(n)} ${units[i]}`
}

// when prints a point in time: the time of day, with the date unless it is today.
export function when(iso: string): string {
  const t = new Date(iso)
  const time = t.toLocaleTimeString(undefined, { hour: '2-digit', minute: '2-digit' })
  if (t.toDateString() === new Date().toDateString()) return time
  const year = t.getFullYear() === new Date().getFullYear() ? {} : { year: 'numeric' as const }
  return t.toLocaleDateString(undefined, { month: 'short', day: 'numeric', ...year }) + ' ' + time
}

export const since = (iso: string, until?: string): number =>
  ((until ? Date.parse(until) : Date.now()) - Date.parse(iso)) / 1000

// plural is "1 trial" or "12 trials".
export const plural = (n: number, noun: string): string => `${whole(n)} ${noun}${n === 1 ? '' : 's'}`

// value prints a parameter's value.
export function value(v: unknown): string {
  if (typeof v === 'number') return number(v, 6)
  if (typeof v === 'string') return v
  if (v === undefined || v === null) return '–'
  return JSON.stringify(v)
}

// flat lists all parameters. Parameters inside groups get dotted names.
export function flat(params: Record<string, unknown>, prefix = ''): [string, unknown][] {
  return Object.entries(params).flatMap(([k, v]): [string, unknown][] =>
    v !== null && typeof v === 'object' && !Array.isArray(v) && Object.keys(v).length > 0
      ? flat(v as Record<string, unknown>, prefix + k + '.')
      : [[prefix + k, v]],
  )
}

// projectName is the shortest end of a directory that none of the others has.
export function projectName(dir: string, all: string[]): string {
  for (let i = dir.length - 2; i > 0; i--)
    if (dir[i] === '/' && !all.some((d) => d !== dir && d.endsWith(dir.slice(i)))) return dir.slice(i + 1)
  return dir
}
