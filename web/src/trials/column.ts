// The columns of the trials, their names on the pages, and the order in which they are shown.

import { type MetricKind } from '../api/trials'
import { elideCommonAffixes } from '../ui/format'
import { labelOf, stepName } from './labels'

export interface Column {
  name: string // as a filter spells it
  label: string
  of: 'parameter' | 'metric' | 'best' | 'at_best' | 'last_step' | 'start' | 'trial'
  kind?: MetricKind | undefined // of a metric
  goal?: 'minimize' | 'maximize' // of a column of best values
  peaked?: boolean // whether such a column differs from the last values in a trial that has ended
  texts?: string[] // of a column of strings: its values are indices into this list
  error_kinds?: string[] // for each text of the column of errors, a key that ignores the numbers in it
  short?: string // the name of a parameter without the groups that it does not need
  values: Float64Array // at least as long as there are trials
  factor?: number // by which pages multiply the values of a metric
  choices?: boolean // whether the parameter's values are from a list, not from a range
  log?: boolean // whether the search uses a log scale; absent for a parameter without a range
  // The bad end of the objective's axis, where a few very bad trials must not squeeze the others.
  worst?: 'low' | 'high'
}

// columnTitle is the name that pages show. The column's own name is for filters.
// A parameter may have the name of a metric.
export const columnTitle = (column: Column): string =>
  ({ index: 'trial', duration_s: 'duration' })[column.name] ??
  (column.of === 'best'
    ? column.peaked && labelOf(column.label) === column.label
      ? `best ${column.label}`
      : labelOf(column.label)
    : column.of === 'last_step'
      ? `last ${stepName()}`
      : column.of === 'at_best'
        ? `${labelOf(column.label)} at the best ${stepName()}`
        : column.name === `metrics.${column.label}`
          ? `last ${labelOf(column.label)}`
          : (column.short ?? labelOf(column.label)))

const labelCache = new WeakMap<string[], string[]>()

// shortCategoryLabels returns the texts of a column as pages show them: without what all have in common.
export function shortCategoryLabels(column: Column): string[] | undefined {
  if (!column.texts) return undefined
  let short = labelCache.get(column.texts)
  if (short?.length !== column.texts.length)
    labelCache.set(column.texts, (short = column.of === 'parameter' ? elideCommonAffixes(column.texts) : column.texts))
  return short
}

// sortByImportance puts the parameters that matter first, and the seed last.
export function sortByImportance<T extends { label: string }>(columns: T[], importanceOrder: string[]): T[] {
  const rank = (c: T) =>
    c.label === 'seed'
      ? Infinity
      : importanceOrder.includes(c.label)
        ? importanceOrder.indexOf(c.label)
        : importanceOrder.length
  return [...columns].sort((a, b) => (rank(a) === rank(b) ? 0 : rank(a) - rank(b)))
}

// sortMetricsByRelevance sorts metrics: first the objective, then losses and metrics with a similar name, then the
// others. Metrics with a digit in their name come last, because there is often one for each layer.
export function sortMetricsByRelevance(metrics: string[], objective = ''): string[] {
  const end = objective.split('/').pop()!
  const rank = (m: string) =>
    m === objective ? 0 : /loss/i.test(m) || (end && m.endsWith(end)) ? 1 : /\d/.test(m) || m === 'epoch' ? 3 : 2
  return [...metrics].sort((a, b) => rank(a) - rank(b))
}
