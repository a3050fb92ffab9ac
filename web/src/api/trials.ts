// What the HTTP API says about a trial.

import { type Labels, type StepUnits } from '../trials/labels'

// JsonNumber is a number, or a string for a value that JSON has no number for: "NaN", "Infinity" or "-Infinity".
export type JsonNumber = number | string

// parseNumberOrNaN converts a JsonNumber to a number; NaN if there is no value.
export const parseNumberOrNaN = (v: JsonNumber | undefined | null): number =>
  typeof v === 'number' ? v : v === 'Infinity' ? Infinity : v === '-Infinity' ? -Infinity : NaN

export interface TrialRow {
  sweep?: string // of several
  trial: string
  index: number
  state: TrialState
  params: Record<string, unknown>
  metrics: Record<string, JsonNumber>
  best: Record<string, JsonNumber>
  breaks?: string[] // the metric constraints that the trial breaks
  attempts: number
  worker: string
  duration_s: number
  tags?: string[]
  note?: string
}

// A waiting trial is on a worker, and has not started.
export type TrialState = 'pending' | 'waiting' | 'running' | 'finished' | 'failed' | 'cancelled'

export const hasEnded = (trialState: string): boolean => ['finished', 'failed', 'cancelled'].includes(trialState)

// A score has one value, a setting was printed before training, and a renamed metric is shown as test_NAME.
export type MetricKind = 'curve' | 'score' | 'setting' | 'renamed'

export const isMeasured = ({ kind }: { kind?: MetricKind | undefined }): boolean =>
  kind !== 'setting' && kind !== 'renamed'

export interface Attempt {
  attempt: number
  worker: string
  started?: string
  ended?: string
  class?: string
  message?: string
}

export interface TrialDetails extends StepUnits {
  trial: TrialRow | null
  state: string // as in the table of trials
  class?: string
  error?: string
  explained: string[]
  command?: string
  attempts: Attempt[]
  // The objective, and then the most relevant first.
  metrics: { name: string; count: number; kind: MetricKind; last: JsonNumber }[]
  at_best?: Record<string, JsonNumber> // the other metrics at the step where the objective was best
  machine: { name: string; unit: string; about: string }[] // series of what the trial used
  checkpoints: { step: number; size: number; saved: string }[]
  labels?: Labels
}

export interface Artifact {
  index: number // of the trial
  name: string
  series: string // the name, with a * in place of the epoch or step
  unit?: 'epoch' | 'step'
  step: number
  image: boolean
  size: number
  saved: string
  worker: string
  kept: boolean // whether the coordinator has the content
}
