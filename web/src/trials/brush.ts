// A brush is a filter that was made by a gesture. It has values, so it means the same when more trials arrive.

import { type ValueRange } from '../draw/scale'
import { type Column } from './column'
import { isAtMost, mayBeRounded, nearlyEqual } from './expression'

// Brush is a set of categories, or a range of numbers that includes its ends.
export interface Brush {
  literals?: string[]
  low?: number
  high?: number
}

export type Brushes = Map<Column, Brush>

// brushOf returns the brush for a part of a column's axis. The whole axis of a number is no filter.
export function brushOf({ literals }: Column, range: ValueRange | null): Brush | null {
  if (!range) return null
  const { low, high } = range
  if (literals) return { literals: literals.filter((_, i) => i >= low && i <= high) }
  const withoutNoise = (v: number, rounded = Number(v.toPrecision(12))) => (nearlyEqual(v, rounded) ? rounded : v)
  const brush = {
    ...(low > -Infinity && { low: withoutNoise(low) }),
    ...(high < Infinity && { high: withoutNoise(high) }),
  }
  return Object.keys(brush).length > 0 ? brush : null
}

// brushTest returns the function that tells whether a value of the column passes, as it does in brushExpression.
export function brushTest(column: Column, brush: Brush): (value: number) => boolean {
  const { literals, low = -Infinity, high = Infinity } = brush
  const passes = (number: number, literal = '') =>
    literals?.some((l) => l === literal || nearlyEqual(Number(l), number)) ??
    (isAtMost(low, number) && isAtMost(number, high))
  const missingPasses = passes(NaN, 'nil')
  const categories = column.literals?.map((literal) => passes(Number(literal), literal))
  return (v) => (Number.isNaN(v) ? missingPasses : (categories?.[v] ?? passes(v)))
}

export function brushExpression({ expr }: Column, { literals, low, high }: Brush): string {
  if (literals) {
    const values = literals.filter((literal) => literal !== 'nil') // a list never contains a missing value
    const test = values.length === 1 ? `${expr} == ${values[0]}` : `${expr} in [${values.join(', ')}]`
    if (values.length === literals.length) return test
    return values.length === 0 ? `${expr} == nil` : `(${test} || ${expr} == nil)`
  }
  const compare = (operator: string, v?: number) => {
    if (v === undefined) return []
    return [mayBeRounded(v) ? `float(${expr}) ${operator} ${v.toExponential()}` : `${expr} ${operator} ${v}`]
  }
  return (low === high ? compare('==', low) : [...compare('>=', low), ...compare('<=', high)]).join(' && ')
}

export const serializeBrushes = (brushes: Brushes): string =>
  brushes.size > 0 ? JSON.stringify(Object.fromEntries([...brushes].map(([c, brush]) => [c.name, brush]))) : ''

// parseBrushes returns the brushes of an address that fit the columns, and whether these are all. A saved address may
// also have ranges as name:low:high. Among categories, those are positions, which no longer say what was selected.
export function parseBrushes(text: string, columns: Map<string, Column>): { brushes: Brushes; isComplete: boolean } {
  const parseRange = (item: string): [string, Brush | null] => {
    const [name = '', low, high] = decodeURIComponent(item).split(':')
    const column = columns.get(name)
    return [name, column && !column.literals ? brushOf(column, { low: Number(low), high: Number(high) }) : null]
  }
  const fits = (column: Column | undefined, brush: Brush | null) => {
    if (!column?.expr || !brush) return false
    if (brush.literals) return brush.literals.every((literal) => typeof literal === 'string')
    const ends = [brush.low, brush.high].filter((end) => end !== undefined)
    return ['number', 'mixed'].includes(column.type) && ends.length > 0 && ends.every(Number.isFinite)
  }
  try {
    const all = text.startsWith('{')
      ? Object.entries(JSON.parse(text) as Record<string, Brush>)
      : text.split(';').filter(Boolean).map(parseRange)
    const fitting = all.filter(([name, brush]) => fits(columns.get(name), brush))
    return {
      brushes: new Map(fitting.map(([name, brush]) => [columns.get(name)!, brush!])),
      isComplete: fitting.length === all.length,
    }
  } catch {
    return { brushes: new Map(), isComplete: false } // the address is damaged
  }
}
