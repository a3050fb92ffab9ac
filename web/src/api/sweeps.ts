// What the HTTP API says about sweeps, their files and workers.

import { type Labels, type StepUnits } from '../trials/labels'

export interface Sweep {
  name: string
  id: string
  state: 'running' | 'paused' | 'cancelling' | 'finished' | 'cancelled'
  total: number // -1 if not known
  planned?: number | undefined // the total if the sweep runs to its end, if a cancellation has lowered the total
  finished: number
  failed: number
  cancelled: number
  reused: number
  running: number
  excluded: number
  waiting: number
  reason?: string | undefined
  why?: string | undefined // why it waits: none of its trials runs, or they keep crashing
  outage?: { since: string } | undefined // it waits after repeated crashes
  out_of_time?: boolean | undefined // it is cancelled because it used up its time limit
  idle_seconds: number // the part of its age in which no trial ran
  run_seconds: number // the rest of its age
  expected_end?: string | undefined
  edition: number // the version of its file
  rereads?: number // how often its results were read again
  created: string
  by?: string // who submitted it
  ended?: string | undefined
  metric?: string
  goal?: 'minimize' | 'maximize'
  work_dir: string // the project
  snapshot?: boolean // whether trials may run a copy of the code
  varied?: string[]
  labels?: Labels
  // Where the objective is printed.
  read_from?: { metric: string; index: number; line: string; values: number; logger?: string }
}

export interface Gpu {
  index: number
  id: string
  model?: string
  memory: number
  busy?: string
}

export interface Worker {
  name: string
  id: string
  state: 'lost' | 'away' | 'drained' | 'busy' | 'idle'
  slots: number
  running: number
  running_by?: Record<string, number> // by the owner of the sweep
  trials?: Record<string, number[]> // the running ones, by the name of the sweep
  cordoned?: boolean // it gets no trials until it is admitted
  cpus: number
  gpus: Gpu[]
  memory: number
  labels: Record<string, string> | null
  reason?: string
  trouble?: string
  exclusions?: string[]
  lost?: string
  gpu_note?: string
  version?: string
}

export interface Home {
  home: string
  version: string
  work_dir: string
  running: boolean
  sweeps: Sweep[]
  workers: Worker[]
  lost_workers?: Worker[]
}

export interface Parameter {
  name: string
  distribution: string
  values: string
  varies: boolean
  role: 'tune' | 'average' | 'separate' | 'compare' | 'budget'
  output?: boolean // it only says where a trial writes
  scale?: 'linear' | 'log' | 'log_from_one' // on which the sweep searches its range
}

export interface Warning {
  kind: string
  level: 'note' | 'warning' | 'results' // results: the ranking may be wrong
  message: string
  hint?: string // one line for each alternative
}

export interface SweepDetails extends Sweep, StepUnits {
  trainer?: string // absent for a script
  description?: string
  method: string
  file: string
  source: string
  parameters: Parameter[]
  mixed_results?: boolean // the winner is withheld, because the code, the data or a package changed during the sweep
  may_be?: { curve?: boolean }[] // the candidates for an ambiguous objective
  best_line?: { index: number; line: string; rule?: string } // where the best trial printed its result
  in_doubt: boolean // whether another printed number may be the objective, with another best trial
  goals: Record<string, 'minimize' | 'maximize'> // of the metrics that have one
  warnings: Warning[]
  alive: boolean
  can_settle: boolean
  removal_warning?: string
  reused_by?: string[] // the sweeps that prevent its removal
  editable?: boolean // set by the page: see Connection
}

export interface SweepFileProblem {
  line: number
  column: number
  message: string
}

export interface Plan {
  name: string
  method: string
  metric: string
  goal: string
  trials: number
  exact: boolean
  excluded: number
  parameters: Parameter[]
  first: { index: number; params: Record<string, unknown> }[]
  mistakes: SweepFileProblem[]
  warnings: SweepFileProblem[]
  notes: string[]
}

export interface EditResult {
  differences: string[]
  effects: string[]
  mistakes: SweepFileProblem[]
}
