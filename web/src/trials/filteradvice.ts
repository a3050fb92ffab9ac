// What to type for something that the table shows differently from how a filter spells it.

import { type SweepModel } from './model'

const states = [
  'pending',
  'waiting',
  'running',
  'finished',
  'stopped',
  'diverged',
  'no result',
  'infeasible',
  'failed',
  'cancelled',
]

export function filterAdvice(model: SweepModel, where: string): string {
  const state = /(?:^|[\s(])state\s*[=!]=\s*"([^"]*)"/.exec(where)?.[1]
  const isColumnOfTrials = model.columns.some((c) => c.of === 'trial' && c.expr === 'state')
  if (state && isColumnOfTrials && !states.includes(state.replace(/ early$/, '')))
    return `The states in a filter are ${states.join(', ')}. Select other trials by number, as in \`index in [3, 5]\`.`
  const words = where.split(/[\s()<>=!&|,+*]+/)
  const scaled = model.columns.find((c) => (c.factor ?? 1) !== 1 && words.includes(c.expr ?? ' '))
  if (!scaled || where.includes(`* ${scaled.factor}`)) return ''
  return `A filter compares the recorded values. For those that the page shows, type \`${scaled.expr} * ${scaled.factor}\`.`
}
