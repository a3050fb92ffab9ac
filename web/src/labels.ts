// What pages call parameters and metrics, as figures and reports do: the labels of the sweep file. Values are multiplied where they are
// shown, because filters compare the recorded ones.

export type Labels = Record<string, { text: string; factor: number }>

let labels: Labels = {} // of the sweep that the page shows

let epochs = false // whether the steps of its objective are epochs

export function take(of: Labels = {}, inEpochs = false): void {
  labels = of
  epochs = inEpochs
}

// stepName is what pages call the steps of the objective.
export const stepName = (): string => (epochs ? 'epoch' : 'step')

// stepNameOf is stepName for any metric, from its last step and that of the objective. A loss may be printed for each batch.
export const stepNameOf = (last: number, ofObjective: number): string => (last <= ofObjective + 1 ? stepName() : 'step')

export const called = (name: string, of = labels): string => of[name]?.text ?? name
export const factorOf = (metric: string, of = labels): number => of[metric]?.factor ?? 1

// times multiplies numbers by the factor of their metric.
export const times = <T extends ArrayLike<number>>(numbers: T, factor = 1): T | Float64Array =>
  factor === 1 ? numbers : Float64Array.from(numbers, (v) => v * factor)
