// The columns of the trials, their names on the pages, and the order in which they are shown.

import { type MetricKind } from './api'
import { apart } from './format'
import { called, stepName } from './labels'

export interface Column {
  name: string // as a filter spells it
  label: string
  of: 'parameter' | 'metric' | 'best' | 'at_best' | 'last_step' | 'start' | 'trial'
  kind?: MetricKind | undefined // of a metric
  goal?: 'minimize' | 'maximize' // of a column of best values
  texts?: string[] // of a column of texts: its values are indices into this list
  short?: string // the name of a parameter without the groups that it does not need
  values: Float64Array // at least as long as there are trials
  factor?: number // by which pages multiply the values of a metric
  choices?: boolean // whether the parameter's values are from a list, not from a range
  log?: boolean // whether the parameter's distribution is logarithmic
  worst?: 'low' | 'high' // of the objective: the bad end of its axis, where a few very bad trials must not squeeze the others
}

// nameOf is the name that pages show. The column's own name is for filters.
export const nameOf = (c: Column): string =>
  ({ index: 'trial', duration_s: 'duration' })[c.name] ??
  (c.of === 'best'
    ? called(c.label) === c.label
      ? `best ${c.label}`
      : called(c.label)
    : c.of === 'last_step'
      ? `last ${stepName()}`
      : c.of === 'at_best'
        ? `${called(c.label)} at the best ${stepName()}`
        : c.name === `metrics.${c.label}`
          ? `last ${called(c.label)}`
          : (c.short ?? called(c.label))) // a parameter may have the name of a metric

const shown = new WeakMap<string[], string[]>()

// textsOf returns the texts of a column as pages show them: without what all have in common.
export function textsOf(c: Column): string[] | undefined {
  if (!c.texts) return undefined
  let short = shown.get(c.texts)
  if (short?.length !== c.texts.length) shown.set(c.texts, (short = c.of === 'parameter' ? apart(c.texts) : c.texts))
  return short
}

// byImportance puts the parameters that matter first, and the seed last.
export function byImportance<T extends { label: string }>(columns: T[], important: string[]): T[] {
  const rank = (c: T) =>
    c.label === 'seed' ? Infinity : important.includes(c.label) ? important.indexOf(c.label) : important.length
  return [...columns].sort((a, b) => (rank(a) === rank(b) ? 0 : rank(a) - rank(b)))
}

// telling sorts metrics by how much they tell: the objective, then losses and metrics with a similar name, then the others. Metrics
// with a digit in their name come last, because there is often one for each layer.
export function telling(metrics: string[], objective = ''): string[] {
  const end = objective.split('/').pop()!
  const rank = (m: string) =>
    m === objective ? 0 : /loss/i.test(m) || (end && m.endsWith(end)) ? 1 : /\d/.test(m) || m === 'epoch' ? 3 : 2
  return [...metrics].sort((a, b) => rank(a) - rank(b))
}
