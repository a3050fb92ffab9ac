// The best result of a search as a function of the compute that it has used.

import { Kind, type Model } from './model'
import { orderOf } from './order'
import { once } from './scale'

export interface History {
  timed: boolean // whether compute is in seconds of trial time; imported trials may have no times, and are counted instead
  total: number
  spent: Float64Array // by row: the compute of all trials that had ended when this one did; NaN if it has not ended, or is filtered out
  records: number[] // the rows that improved on all earlier ones
  since: number // trials that have ended after the last record
}

const byEnd = once((took, rows, m) => {
  const start = (m as Model).columns.find((c) => c.of === 'start')?.values
  return orderOf(
    Float64Array.from({ length: rows }, (_, r) =>
      start && start[r]! > 0 ? start[r]! / 1e9 + (took.values[r]! || 0) : r,
    ),
  )
})

// historyOf includes the time of failed trials, but not their values.
export function historyOf(model: Model): History {
  const took = model.column('duration_s')
  const { kinds, barred, mask } = model
  const results = model.result.values
  const sign = model.maximize ? 1 : -1
  const h: History = {
    timed: took.values.some((s) => s > 0),
    total: 0,
    spent: new Float64Array(model.rows).fill(NaN),
    records: [],
    since: 0,
  }
  let best = -Infinity
  for (const r of byEnd(model, took)) {
    if (!mask[r] || kinds[r] === Kind.running || kinds[r] === Kind.none) continue
    h.spent[r] = h.total += h.timed ? took.values[r]! || 0 : 1
    h.since++
    if (barred[r] || !Number.isFinite(results[r]) || sign * results[r]! <= best) continue
    best = sign * results[r]!
    h.records.push(r)
    h.since = 0
  }
  return h
}
