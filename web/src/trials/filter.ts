// The filter in a page's address, and the trials that pass it.

import { decodeTrialNumber, isMultiSweep } from '../api/paths'
import { type Brushes, brushExpression, brushTest, parseBrushes } from './brush'
import { evaluateFilterIfSupported } from './expression'
import { type Trials } from './trials'

// Filter has the keys of the address that choose the trials.
export interface Filter {
  where: string
  brush: string
  hide: string // numbers of trials, with commas
  stopped: string // "hidden" leaves out the trials that were stopped early
}

export interface ShownTrials {
  filter: Filter
  brushes: Brushes
  hasIgnoredBrushes: boolean
  hidden: number[]
  expression: string // the whole filter in the language of the command line
  mask: Uint8Array // 1 for the rows that pass
  rows: Int32Array
}

// filterForTrials is the expression that finds trials by their numbers on the page.
export function filterForTrials(sweeps: string, trials: number[]): string {
  const decoded = trials.map((t) => decodeTrialNumber(sweeps, t))
  return [...new Set(decoded.map((t) => t.sweep))]
    .map((name) => {
      const test = `index in [${decoded.flatMap((t) => (t.sweep === name ? [t.index] : [])).join(', ')}]`
      return isMultiSweep(sweeps) ? `sweep == ${JSON.stringify(name)} && ${test}` : test
    })
    .join(' || ')
}

const notStopped = 'not (class == "stopped")'

// applyFilter finds the trials that pass. matches has those for which filter.where is true, or is null without one.
export function applyFilter(trials: Trials, filter: Filter, matches: Uint8Array | null): ShownTrials {
  const { brushes, isComplete } = parseBrushes(filter.brush, trials.byName)
  const hidden = (filter.hide.match(/\d+/g) ?? []).map(Number)
  const mask = matches?.slice() ?? new Uint8Array(trials.rows).fill(1)
  const conditions: string[] = []
  const keep = (values: ArrayLike<number>, passes: (value: number) => boolean, condition: string) => {
    for (let row = 0; row < mask.length; row++) if (mask[row] && !passes(values[row]!)) mask[row] = 0
    conditions.push(condition)
  }
  if (filter.stopped === 'hidden')
    keep(evaluateFilterIfSupported(notStopped, trials.columns, trials.rows) ?? mask, Boolean, notStopped)
  for (const [column, brush] of brushes) keep(column.values, brushTest(column, brush), brushExpression(column, brush))
  for (const trial of hidden) mask[trials.rowOfTrial(trial)] = 0
  if (hidden.length > 0) conditions.push(`not (${filterForTrials(trials.sweep, hidden)})`)
  if (matches) conditions.unshift(conditions.length > 0 ? `(${filter.where})` : filter.where)
  const rows = new Int32Array(trials.rows)
  let count = 0
  for (let row = 0; row < mask.length; row++) if (mask[row]) rows[count++] = row
  const expression = conditions.join(' && ')
  return { filter, brushes, hasIgnoredBrushes: !isComplete, hidden, expression, mask, rows: rows.subarray(0, count) }
}
