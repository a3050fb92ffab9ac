// What the HTTP API says about a sweep's results: its winners, and the effects of its parameters.

import { type MetricKind } from './trials'

// Configuration is a combination of parameters, with any seeds.
export interface Configuration {
  label: string // "lr=0.1, width=64"
  params: Record<string, unknown>
  best_trial?: number // the one with the best result, if any has one
  count: number // how many of them count in the mean
  stopped?: number
  diverged?: number
  failed?: number
  over?: number // that break a metric constraint
  mean: number | null
  goals?: Record<string, number>
}

// Score is the result that every page states for a winner.
export interface Score {
  value: number | null
  ci: number | null // half the width of its 95 % confidence interval
  count: number // 0 while no trial has finished
  basis: 'trial' | 'fresh seed' // what it is the mean of
}

// Standing is the position of a configuration in the ranking of its part. Its numbers are as recorded.
export interface Standing {
  part?: string
  place: number
  front?: boolean // whether it is on the Pareto front
  best_trial: number
  count: number
  score: Score
  metric?: string // of the score, among sweeps without a common objective
  ranking_ci: number | null
  goals?: Record<string, number>
  rival?: boolean // whether it is a contender: it may be as good as the best one
  remark?: string // why its score may not fit its place
}

export interface Standings {
  leaders: Standing[] // those of each part in turn
  baseline_trials: number[]
  baseline_mean: number | null
}

// Winner is the best configuration of a sweep, or of one value of its separate parameters.
export interface Winner {
  for?: string
  best_trial: number
  metric: string
  front_size?: number // a multi-objective sweep has a Pareto front instead of a winner
  score: Score
  feasible: boolean
  yaml: string
}

// StoredModel describes a trial's last stored checkpoint.
export interface StoredModel {
  index: number
  kept: boolean
  step: number
  epoch?: number // at whose end a built-in trainer saved it, if that is known
  value: number | null // of the objective at that step
  size: number
  note?: string // why a saved model is missing, or is not the final one
  rerun?: string // the command that trains it again
}

// Effect is what a parameter does.
export interface Effect {
  parameter: string
  sentence: string // empty if no effect was found
  ci: number | null
  step?: number // at which the trials were compared, if some were stopped early
  interacts?: boolean // which level is better depends on the other parameters
  levels: { label: string; mean: number | null; best: number | null; count: number }[]
}

// OtherMetric is a winner's value of another metric, at the step that the objective selected.
export interface OtherMetric {
  kind?: MetricKind
  metric: string
  label: string
  text: string // the mean, with its interval
  constant?: boolean // whether all trials have printed the same value
}

// SummaryLine is a labeled sentence of the summary.
export interface SummaryLine {
  label: string
  text: string
}

export interface Conclusion {
  standings?: Standings // not in a part
  others?: OtherMetric[] // the most relevant first
  answer: string // in sentences; empty before there is a result
  lines?: SummaryLine[] // what belongs beside the winner
  own_notes?: string[] // with parts: the notes that do not come from a part
  tied?: boolean // no configuration is the best, because all have the same result
  adaptive?: boolean // a search chose the configurations from earlier results
  // Once the sweep has added seeds to settle its best configuration.
  settle?: { settled: boolean; unfinished: boolean; text: string }
  // Suggested if a winner has one seed. baseline says that it adds seeds to the baseline, too.
  check?: { best: number; seeds: number; trials: number; indices: number[]; baseline?: boolean }
  max_settle_trials?: number
  parts?: Conclusion[] // one for each value of the separate parameters
  table?: PartsTable // with parts and a single objective
  for?: string // in a part: "dataset mnist"
  label?: string // the same as text for users: "dataset=mnist"
  metric: string
  goal?: 'minimize' | 'maximize'
  score?: Score // of the best feasible configuration
  settings: Configuration[] // the best first
  count: number
  tradeoffs?: Configuration[] // of several goals
  effects: Effect[] // the largest first
  unclear?: string[] // the parameters about which the trials show nothing
  effect_notes?: string[] // about these, and those without an effect
  names: string[] // the parameters in which configurations differ
}

// PartsTable has the best configuration for each value of the separate and compared parameters.
export interface PartsTable {
  compared: string[]
  separate: string[]
  rows: PartRow[]
  caption: string
}

export interface PartRow {
  for: string
  label: string
  method: string // the values of the compared parameters
  problem: string // the values of the separate parameters
  mean: number | null
  ci: number | null
  difference: number | null // to the best method of the problem
  difference_ci: number | null
  verdict?: 'best' | 'worse' | 'undecided' | 'infeasible'
  configuration: string
  best_trial?: number
  others?: OtherMetric[]
  caveats?: { kind: string; text: string }[] // why the comparison may be unfair to this method
  notes?: string[]
}

export interface Importances {
  // The most important first; low is 0 without a proven effect.
  parameters: { parameter: string; importance: number; low: number; high: number }[]
  note: string // what the shares are
}
