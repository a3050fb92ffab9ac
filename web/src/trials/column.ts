// A column of the trials, as the coordinator describes it: see Data in results/columndata.go.

import { type MetricKind } from '../api/trials'
import { elideCommonAffixes } from '../ui/format'
import { stepName } from './labels'
import { memoize } from './memoize'

// A Column never changes, so what derives from it is computed once.
export interface Column {
  name: string // in addresses, sort keys and lists of columns
  label: string // the name of its parameter or metric
  title: string
  expr?: string // its spelling in a filter
  of:
    | 'parameter'
    | 'metric'
    | 'best'
    | 'at_best'
    | 'last_step'
    | 'start'
    | 'trial'
    | 'kind'
    | 'eligible'
    | 'configuration'
  type: 'number' | 'boolean' | 'text' | 'list' | 'mixed'
  role?: 'tune' | 'average' | 'separate' | 'compare' | 'budget' | 'computed' | 'output' | 'constrained'
  kind?: MetricKind | undefined // of a metric
  goal?: 'minimize' | 'maximize' // of a column of results
  peaked?: boolean // whether these results are not all last values
  factor?: number // by which pages multiply the values of a metric
  choices?: boolean // whether the parameter's values are from a list, not from a range
  scale?: 'linear' | 'log' | 'log_from_one' // on which the parameter's range is searched
  texts?: string[] // of a column of categories: its values are indices into this list
  literals?: string[] // the same categories in a filter
  error_kinds?: string[] // for each text of the column of errors, a key that ignores the numbers in it
  values: Float64Array
}

export function columnTitle({ of, title }: Column): string {
  if (of === 'last_step') return `last ${stepName()}`
  return of === 'at_best' ? `${title} at the best ${stepName()}` : title
}

// shortCategoryLabels returns the texts of a column as pages show them: without what all have in common.
export const shortCategoryLabels = memoize(({ of, texts }: Column): string[] | undefined =>
  texts && of === 'parameter' ? elideCommonAffixes(texts) : texts,
)
