// What to type for something that the table shows differently from how a filter spells it.

import { filterForTrials } from './filter'
import { type SweepModel } from './model'

const maxListed = 50

export function filterAdvice(model: SweepModel, where: string): string {
  const rowsWith = (passes: (row: number) => boolean) => {
    const trials = Array.from(model.kinds.keys()).filter(passes)
    const listed = trials.slice(0, maxListed).map((row) => model.trialNumber(row))
    return listed.length > 0 ? `For these trials, type \`${filterForTrials(model.sweep, listed)}\`.` : ''
  }
  const state = /\bstate\b[^&|]*"(baseline|on the front|stopped at)/.exec(where)?.[1]
  if (state === 'stopped at') return 'For the trials that were stopped early, type `state == "stopped"`.'
  if (state === 'baseline') return rowsWith((row) => model.isBaseline(row))
  if (state) return rowsWith((row) => model.multiObjective && model.highlightRanks[row] === 0)
  const words = where.split(/[\s()<>=!&|,+*]+/)
  const scaled = model.columns.find((c) => (c.factor ?? 1) !== 1 && words.includes(c.expr ?? ' '))
  if (!scaled || where.includes(`* ${scaled.factor}`)) return ''
  return `A filter compares the recorded values. For those that the page shows, type \`${scaled.expr} * ${scaled.factor}\`.`
}
