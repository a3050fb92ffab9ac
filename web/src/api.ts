// Types and requests of the coordinator's HTTP API. Responses are JSON, or columns of numbers. coordinator/web is the
// server.

import { isOffline, sendWhenOnline } from './offline'
import { type Labels, type StepUnits } from './labels'
import { withUrlPrefix } from './urlprefix'

export interface Sweep {
  name: string
  id: string
  state: 'running' | 'paused' | 'cancelling' | 'finished' | 'cancelled'
  total: number // -1 if not known
  finished: number
  failed: number
  cancelled: number
  reused: number
  running: number
  excluded: number
  waiting: number
  reason?: string | undefined
  why?: string | undefined // why it waits: none of its trials runs, or they keep crashing
  may_hang?: boolean | undefined // a running trial may hang
  out_of_time?: boolean | undefined // it is cancelled because it used up its time limit
  idle_seconds: number // the part of its age in which no trial ran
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
  edition: number
  parameters: Parameter[]
  mixed_results?: boolean // the winner is withheld, because the code, the data or a package changed during the sweep
  may_be?: { curve?: boolean }[] // the candidates for an ambiguous objective
  best_line?: { index: number; line: string; rule?: string } // where the best trial printed its result
  in_doubt: boolean // whether another printed number may be the objective, with another best trial
  goals: Record<string, 'minimize' | 'maximize'> // of the metrics that have one
  warnings: Warning[]
  alive: boolean
  can_settle: boolean
  editable?: boolean // set by the page: see Connection
}

// JsonNumber is a number, or a string for a value that JSON has no number for: "NaN", "Infinity" or "-Infinity".
export type JsonNumber = number | string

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
  class?: string // this and the next two are only in updates of the page of a sweep
  start?: number
  last_step?: number
}

// A waiting trial is on a worker, and has not started.
export type TrialState = 'pending' | 'waiting' | 'running' | 'finished' | 'failed' | 'cancelled'

export const hasEnded = (trialState: string): boolean => ['finished', 'failed', 'cancelled'].includes(trialState)

export interface ProgressUpdate {
  sweep: Sweep
  running: TrialRow[]
  ended: TrialRow[] | null // null if there were too many to send
  more: Record<number, Partial<TrialRow>> | null // what the rows leave out, by the trial's index
  warnings: Warning[]
  workers: number
  slots: number
  rest: number // milliseconds
}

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

// Configuration is a combination of parameters, with any seeds.
export interface Configuration {
  name: string
  label: string // "lr=0.1, width=64"
  params: Record<string, unknown>
  trials: number[] // the indices of all its trials
  best_trial?: number // the one with the best result, if any has one
  count: number // how many of them count in the mean
  stopped?: number
  diverged?: number
  failed?: number
  over?: number // that break a metric constraint
  mean: number | null
  ci: number | null // half the width of its 95 % confidence interval
  rival: boolean // whether it is a contender: it may be as good as the best one
  undecided?: boolean // a contender that is far behind, and too noisy for that to be significant
  unchecked?: boolean // it stays behind the leaders that were checked with more seeds
  goals?: Record<string, number>
  score?: Score | undefined // of a winner; the model copies it from the conclusion
}

// Score is the result that every page states for a winner.
export interface Score {
  value: number | null
  ci: number | null // half the width of its 95 % confidence interval
  count: number // 0 while no trial has finished
  basis: 'trial' | 'fresh seed' // what it is the mean of
}

// Winner is the best configuration of a sweep, or of one value of its separate parameters.
export interface Winner {
  for?: string
  best_trial: number
  score: Score
  feasible: boolean
  yaml: string
}

// StoredModel describes a trial's last stored checkpoint.
export interface StoredModel {
  index: number
  kept: boolean
  step: number
  value: number | null // of the objective at that step
  size: number
  note?: string // why a saved model is missing, or is not the final one
  rerun?: string // the command that trains it again
}

// Effect is what a parameter does.
export interface Effect {
  parameter: string
  sentence: string // empty if there are too few trials to tell
  ci: number | null
  step?: number // at which the trials were compared, if some were stopped early
  interacts?: boolean // which level is better depends on the other parameters
  levels: { label: string; mean: number | null; best: number | null; count: number }[]
}

// A score has one value, a setting was printed before training, and a renamed metric is shown as test_NAME.
export type MetricKind = 'curve' | 'score' | 'setting' | 'renamed'

export const isMeasured = ({ kind }: { kind?: MetricKind | undefined }): boolean =>
  kind !== 'setting' && kind !== 'renamed'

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
  others?: OtherMetric[] // the most relevant first
  answer: string // in sentences; empty before there is a result
  notes?: string[] // the caveats at its end
  lines?: SummaryLine[] // what belongs beside the winner
  own_notes?: string[] // with parts: the notes that do not come from a part
  adaptive?: boolean // a search chose the configurations from earlier results
  identical_seeds?: boolean
  // Once the sweep has added seeds to settle its best configuration.
  settle?: { settled: boolean; unfinished: boolean; text: string }
  // gain is the lead of the best configuration.
  baseline?: { trials: number[]; mean: number | null; gain: number | null; gain_ci: number | null }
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
  unclear?: string[]
  trials: number
  stopped: number
  short?: boolean // all trials were stopped early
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

// RefusedError is the error of a request that the server refused, with the server's reason.
export class RefusedError extends Error {
  readonly status: number
  constructor(reason: string, status: number) {
    super(reason)
    this.status = status
  }
}

// Role is what the user of this page may do. The server enforces it. The page only hides actions that the server would
// refuse.
export type Role = 'viewer' | 'researcher' | 'admin' | 'owner'

export let role: Role = 'owner'
export const userMaySubmit = (): boolean => role !== 'viewer'
export const isAdmin = (): boolean => role === 'admin' || role === 'owner'
export const userMayChangeSweepOf = (owner: string | undefined): boolean =>
  isAdmin() || (role === 'researcher' && owner === currentUser)

export let currentUser = '' // who uses this page; empty if the coordinator has no authentication

// hasBrowserLogin says whether the user is known by a cookie. The page can neither end nor replace a login by an account
// or a certificate, such as that of `swath ui`.
export let hasBrowserLogin = false

// otherOwnerNotice names the owner of another user's sweep, before the user changes it.
export const otherOwnerNotice = (owner?: string): string =>
  owner && currentUser && owner !== currentUser ? `This sweep belongs to ${owner}. ` : ''

async function fetchAndTrackLogin(path: string, init?: RequestInit): Promise<Response> {
  let r: Response
  try {
    r = await fetch(withUrlPrefix(path), init)
  } catch {
    throw new Error(
      isOffline() ? 'swath has exited. To make changes, run “swath ui”.' : 'The coordinator is not responding.',
    )
  }
  role = (r.headers.get('Swath-Role') as Role | null) ?? role
  currentUser = decodeURIComponent(r.headers.get('Swath-Person') ?? '') || currentUser
  const isStranger = r.status === 401 && !(path === '/api/login' && init?.method === 'POST')
  if (isStranger || r.headers.has('Swath-Role')) hasBrowserLogin = r.headers.get('Swath-Login') === 'browser'
  if (!r.ok) {
    const text = await r.text()
    let reason = text
    try {
      reason = (JSON.parse(text) as { error: string }).error
    } catch {
      // not JSON: the text itself is the reason
    }
    if (isStranger) dispatchEvent(new CustomEvent('stranger', { detail: reason }))
    throw new RefusedError(reason || r.statusText, r.status)
  }
  return r
}

export const getJsonWhenOnline = <T>(path: string): Promise<T> =>
  sendWhenOnline(async () => (await (await fetchAndTrackLogin(path)).json()) as T)

// withRetries is for results that the page does not request again, such as those of a finished sweep.
export async function withRetries<T>(request: () => Promise<T>, retries = 5): Promise<T> {
  try {
    return await request()
  } catch (e) {
    if (e instanceof RefusedError || retries === 0) throw e
    await new Promise((resolve) => setTimeout(resolve, 3000))
    return withRetries(request, retries - 1)
  }
}

export const getJsonWithRetries = <T>(path: string): Promise<T> => withRetries(() => getJsonWhenOnline<T>(path))

export interface ServerStatus {
  running: boolean
  version: string
  editable?: boolean
  revision?: string
}

// fetchServerStatus asks who serves the dashboard now. Unlike getJsonWhenOnline, it does not wait for a server.
export const fetchServerStatus = async (signal: AbortSignal): Promise<ServerStatus> =>
  (await (await fetchAndTrackLogin('/api/alive', { signal })).json()) as ServerStatus

// Pages of other sites cannot send this: see rejectCrossSiteWrites in server.go.
const jsonHeaders = { 'Content-Type': 'application/json' }

// postAndDispatchChanged dispatches `changed`, on which a page without a coordinator loads its data again.
export async function postAndDispatchChanged<T>(path: string, body?: unknown): Promise<T> {
  const init: RequestInit = { method: 'POST', headers: jsonHeaders }
  if (body !== undefined) init.body = JSON.stringify(body)
  const result = (await (await fetchAndTrackLogin(path, init)).json()) as T
  dispatchEvent(new Event('changed'))
  return result
}

export async function sendDelete(path: string): Promise<void> {
  await fetchAndTrackLogin(path, { method: 'DELETE', headers: jsonHeaders })
}

const largeResponseBytes = 10_000_000 // bytes; the progress of larger responses is reported

// readBody reads a response. While it reads a large response, it calls onProgress with the fraction that has arrived,
// from 0 to 1.
async function readBody(response: Response, onProgress?: (fraction: number) => void): Promise<ArrayBuffer> {
  const size = Number(response.headers.get('Content-Length'))
  if (!onProgress || !response.body || size < largeResponseBytes) return response.arrayBuffer()
  const all = new Uint8Array(size)
  const reader = response.body.getReader()
  for (let at = 0; ;) {
    const { done, value } = await reader.read()
    if (done) return all.buffer
    all.set(value, at)
    at += value.length
    onProgress(at / size)
  }
}

// getBinaryColumnsWhenOnline requests a response that consists of a JSON header and columns of numbers.
export async function getBinaryColumnsWhenOnline<T>(
  path: string,
  onProgress?: (fraction: number) => void,
): Promise<{ header: T; data: Float64Array }> {
  const buffer = await sendWhenOnline(async () => readBody(await fetchAndTrackLogin(path), onProgress))
  const length = new DataView(buffer).getUint32(0, true)
  const header = JSON.parse(new TextDecoder().decode(new Uint8Array(buffer, 4, length))) as T
  return { header, data: new Float64Array(buffer, 4 + length) }
}

export const sweepApiPath = (sweepNameOrId: string): string => '/api/sweeps/' + encodeURIComponent(sweepNameOrId)

// A page may show several sweeps. Then its sweep is a list of their names with commas, and the number of a trial
// encodes the position of its sweep in the list beside its index. On the page of one sweep, the number is the index.
const sweepIndexStride = 2 ** 40
export const encodeTrialNumber = (sweepPosition: number, trialIndex: number): number =>
  sweepPosition * sweepIndexStride + trialIndex
export const decodeTrialNumber = (sweepNames: string, trialNumber: number): { sweep: string; index: number } => ({
  sweep: sweepNames.split(',')[Math.floor(trialNumber / sweepIndexStride)]!,
  index: trialNumber % sweepIndexStride,
})
export const isMultiSweep = (sweepNames: string): boolean => sweepNames.includes(',')

// trialPagePath is the page of a trial, and trialLabel its name there.
export function trialPagePath(sweepNames: string, encodedTrialNumber: number): string {
  const { sweep, index } = decodeTrialNumber(sweepNames, encodedTrialNumber)
  return `/sweep/${encodeURIComponent(sweep)}/${index}`
}
export function trialLabel(sweepNames: string, encodedTrialNumber: number): string {
  const { sweep, index } = decodeTrialNumber(sweepNames, encodedTrialNumber)
  return isMultiSweep(sweepNames) ? `${sweep} ${index}` : `trial ${index}`
}

export const artifactUrl = (sweep: string, artifact: Artifact): string =>
  withUrlPrefix(
    `${sweepApiPath(sweep)}/artifacts/${artifact.index}/${artifact.name.split('/').map(encodeURIComponent).join('/')}?saved=${encodeURIComponent(artifact.saved)}`,
  )

export const queryString = (values: Record<string, string | number | undefined>): string => {
  const p = new URLSearchParams()
  for (const [k, v] of Object.entries(values)) if (v !== undefined && v !== '') p.set(k, String(v))
  const s = p.toString()
  return s && '?' + s
}

// parseNumberOrNaN converts a JsonNumber to a number; NaN if there is no value.
export const parseNumberOrNaN = (v: JsonNumber | undefined | null): number =>
  typeof v === 'number' ? v : v === 'Infinity' ? Infinity : v === '-Infinity' ? -Infinity : NaN
