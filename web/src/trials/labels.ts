// The display names of parameters and metrics: the labels of the sweep file, as in figures and reports. Values are
// multiplied where they are shown, because filters compare the recorded ones.

export type Labels = Record<string, { text: string; factor: number }>

let labels: Labels = {} // of the sweep that the page shows

// StepUnits says what the steps of a sweep count.
export interface StepUnits {
  epochs?: boolean // whether the objective's steps are epochs
  epoch_metrics?: string[] // a # at the end of a name stands for a number
  checkpoint_unit?: string
}

let units: StepUnits[] = [] // of the sweeps that the page shows, which must agree

export function setLabels(sweepLabels: Labels = {}, sweepUnits: StepUnits[] = []): void {
  labels = sweepLabels
  units = sweepUnits
}

// stepName is what pages call the steps of a metric, by default of the objective.
export function stepName(metric?: string): string {
  const countsEpochs = (u: StepUnits) =>
    metric === undefined
      ? u.epochs
      : u.epoch_metrics?.some((name) => name === metric || name === metric.replace(/\d+$/, '#'))
  return units.length > 0 && units.every(countsEpochs) ? 'epoch' : 'step'
}

// checkpointStep names the step of a checkpoint.
export const checkpointStep = (step: number): string => `${units[0]?.checkpoint_unit ?? 'step'} ${step}`

export const labelOf = (parameterOrMetric: string, sweepLabels = labels): string =>
  sweepLabels[parameterOrMetric]?.text ?? parameterOrMetric
export const displayFactorOf = (metric: string, sweepLabels = labels): number => sweepLabels[metric]?.factor ?? 1

// multiplyAll multiplies numbers by the factor of their metric.
export const multiplyAll = <T extends ArrayLike<number>>(numbers: T, factor = 1): T | Float64Array =>
  factor === 1 ? numbers : Float64Array.from(numbers, (v) => v * factor)
