// The display names of parameters and metrics: the labels of the sweep file, as in figures and reports. Values are
// multiplied where they are shown, because filters compare the recorded ones.

export type Labels = Record<string, { text: string; factor: number }>

let labels: Labels = {} // of the sweep that the page shows

let epochs = false // whether the steps of its objective are epochs

export function setLabels(sweepLabels: Labels = {}, stepsAreEpochs = false): void {
  labels = sweepLabels
  epochs = stepsAreEpochs
}

// stepName is what pages call the steps of the objective.
export const stepName = (): string => (epochs ? 'epoch' : 'step')

// stepOrEpochForMetric is stepName for any metric, from its last step and that of the objective. A loss may be printed
// for each batch.
export const stepOrEpochForMetric = (lastStep: number, objectiveLastStep: number): string =>
  lastStep <= objectiveLastStep + 1 ? stepName() : 'step'

export const labelOf = (parameterOrMetric: string, sweepLabels = labels): string =>
  sweepLabels[parameterOrMetric]?.text ?? parameterOrMetric
export const displayFactorOf = (metric: string, sweepLabels = labels): number => sweepLabels[metric]?.factor ?? 1

// multiplyAll multiplies numbers by the factor of their metric.
export const multiplyAll = <T extends ArrayLike<number>>(numbers: T, factor = 1): T | Float64Array =>
  factor === 1 ? numbers : Float64Array.from(numbers, (v) => v * factor)
