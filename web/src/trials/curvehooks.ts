// Keeps the curves of a figure up to date.

import { useState } from 'preact/hooks'
import { useThrottledRequest } from '../api/throttle'
import { hasEnded } from '../api/trials'
import { type Curve, type MeanCurves, loadDisplayScaledCurves, loadDisplayScaledMeans } from './curvedata'
import { SweepModel } from './model'

// maxCurves bounds the curves of a figure. Of more trials only the best are drawn.
export const maxCurves = 2000

interface CurvesQuestion {
  metric: string
  axis: string
  points: number
  by: string[] | null // the parameters whose values each get a mean curve
  median: boolean
}

interface LoadedCurves {
  question: string
  curves: Map<number, Curve> // by the number of the trial
  complete: Map<number, string> // for the trials that have ended: the attempt and the detail of their curves
  means?: MeanCurves
  error?: string
}

// useCurves loads the means, or the curves that are missing or may have grown.
export function useCurves(
  model: SweepModel,
  { metric, axis, points, by, median }: CurvesQuestion,
): LoadedCurves | undefined {
  const question = JSON.stringify([metric, axis, by, by && median])
  const [latest, setLoaded] = useState<LoadedCurves>()
  const loaded = latest?.question === question ? latest : undefined
  const load = async (isObsolete: () => boolean) => {
    const next: LoadedCurves = { question, curves: new Map(loaded?.curves), complete: new Map(loaded?.complete) }
    const rows = by
      ? []
      : [...(model.rows > maxCurves ? model.sortedRows().subarray(0, maxCurves) : model.kinds.keys())]
    const stampOf = (row: number) => `${model.column('attempts').values[row]} ${model.startTimes[row]} ${points}`
    const missing = rows.filter((row) => next.complete.get(model.trialNumber(row)) !== stampOf(row))
    if (loaded && !by && missing.length === 0) return
    try {
      if (by)
        next.means = await loadDisplayScaledMeans(model.sweep, metric, axis, by, median, model.view.shown.expression)
      const trials = missing.map((row) => model.trialNumber(row))
      const found = metric
        ? await loadDisplayScaledCurves(
            model.sweep,
            metric,
            model.trialsOfSweepsWithMetric(metric, trials),
            axis,
            points,
          )
        : []
      for (const trial of trials) next.curves.delete(trial) // a new attempt may have no values yet
      // Which curve covers which must not depend on when they were loaded.
      next.curves = new Map(
        [...next.curves.values(), ...found].sort((a, b) => a.index - b.index).map((c) => [c.index, c]),
      )
      for (const row of missing)
        if (hasEnded(model.textOf(model.column('state'), row))) next.complete.set(model.trialNumber(row), stampOf(row))
    } catch (e) {
      Object.assign(next, loaded, { error: (e as Error).message })
    }
    if (!isObsolete()) setLoaded(next)
  }
  useThrottledRequest(load, [model.view.shown], 50, 'points', `${question} ${points}`)
  return loaded
}
