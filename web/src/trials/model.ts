// The trials of a sweep as columns of numbers, the trials that pass the filters, and the trial under the pointer.
// All views of a page share one SweepModel, which notifies them of changes.

import { decodeTrialNumber, encodeTrialNumber, isMultiSweep, queryString, sweepApiPath } from '../api/paths'
import { getBinaryColumnsWhenOnline } from '../api/requests'
import { type Conclusion, type Configuration } from '../api/results'
import { type Parameter } from '../api/sweeps'
import { type JsonNumber, type MetricKind, type TrialRow, hasEnded, isMeasured, parseNumberOrNaN } from '../api/trials'
import {
  distinctValuesIfDiscrete,
  finiteExtent,
  isSpreadMoreEvenlyOnLogScale,
  memoizePerColumn,
  outlierThreshold,
  smallestPositive,
} from '../draw/scale'
import {
  distinguishingFormatter,
  flattenParameters,
  formatNumber,
  shortestUniqueNames,
  uniformFormatter,
} from '../ui/format'
import { type Column, shortCategoryLabels, sortMetricsByRelevance } from './column'
import { evaluateFilterIfSupported } from './expression'
import { highlightRanksByRow } from './highlight'
import { displayFactorOf, labelOf, multiplyAll, stepName } from './labels'
import { sortedIndices } from './order'

interface ColumnsHeader {
  rows: number
  columns: Omit<Column, 'values'>[]
  names: string[]
  metrics?: { name: string; kind: MetricKind }[] // the most relevant first
}

// Range has the values that a brush lets pass, from low to high inclusive. For a column of strings, low and high are
// indices into its list.
export interface Range {
  low: number
  high: number
}

// TrialKind says how a trial ended. It chooses the trial's mark in all views. A short trial of a multi-fidelity search
// finished with a smaller budget than others.
export const TrialKind = { finished: 0, stopped: 1, running: 2, diverged: 3, failed: 4, short: 5, none: 6 } as const

// byRank is the color of trials by their rank, instead of a column.
export const byRank = '-rank' // no column has this name

// byBest colors only the best configurations, or those on the Pareto front.
export const byBest = '-best'

// ColorRamp is the color scale of the trials: the values that have its palest and its strongest color.
export interface ColorRamp {
  from: number
  to: number
  beyond: boolean // whether worse values have the palest color, too
  at(v: number): number // from 0 for the palest to 1
}

export type ModelChange = 'data' | 'filter' | 'hover' | 'select'

export class SweepModel {
  rows = 0
  columns: Column[] = []
  names: string[] = [] // that expressions may use
  byName = new Map<string, Column>()
  mask = new Uint8Array(0) // 1 for the trials that pass
  shown = new Int32Array(0) // the rows that pass, in their order
  brushes = new Map<string, Range>()
  version = 0 // changes with the data and with the filter
  dataVersion = 0 // changes with the data only
  hover = -1 // the row under the pointer
  selected = new Set<number>() // numbers of trials
  hidden = new Set<number>() // numbers of trials that the user has hidden
  color = '' // the column that colors the trials, byRank or byBest; empty for the objective
  baseline = new Set<number>() // numbers of the trials that run the baseline
  baselineResult = NaN // their mean; NaN if there is none, or one for each dataset
  fronts: Configuration[][] = [] // the Pareto front of each part of the summary
  private relevant: string[] = [] // the metrics, the most relevant first
  private winners: number[] = [] // the best trial of each configuration that the summary ranks, the best first
  // The feasible configurations that the summary ranks: the Pareto front, and then the best first.
  private configurations: Configuration[] = []
  private highlightCache: { version: number; places: Int8Array } | null = null
  hidesStopped = false // whether the views leave out trials that were stopped early
  // Has the objective at a step that all trials reached, while the views compare them there.
  private commonStepColumn: Column | null = null
  private matched: Uint8Array | null = null // 1 for the rows that match the expression; null if all match
  private latestFilter = '' // the latest expression that was typed
  private rowOf: Map<number, number> | null = null // from the number of a trial to its row; null while both are equal
  private sweepPositions: Float64Array | null = null // of each trial's sweep among several
  // The rows that pass, by sort column and direction.
  private rankings = new Map<string, { version: number; rows: Int32Array }>()
  private shadeCache: Float32Array | null = null
  private kindCache: Uint8Array | null = null
  private orders = new Map<string, Int32Array>() // all rows, by sort column and direction
  private formats = new Map<Column, (v: number) => string>()
  private failedCache: Uint8Array | null = null
  private ineligibleCache: Uint8Array | null = null
  private valuesWithoutColumn = new Set<string>() // of parameters, for which the columns were loaded again
  private listeners = new Set<(change: ModelChange) => void>()

  constructor(
    readonly sweep: string, // or several, with commas
    readonly objective: string,
    readonly maximize: boolean,
    private declared: Parameter[] = [], // the parameters in the sweep file
  ) {}

  subscribe(listener: (change: ModelChange) => void): () => void {
    this.listeners.add(listener)
    return () => this.listeners.delete(listener)
  }

  private notify(change: ModelChange): void {
    if (change === 'data') {
      this.shadeCache = this.failedCache = this.ineligibleCache = this.kindCache = null
      this.orders.clear()
      this.formats.clear()
      this.dataVersion++
    }
    if (change === 'data' || change === 'filter') this.version++
    for (const l of this.listeners) l(change)
  }

  async load(onProgress?: (part: number) => void): Promise<void> {
    const { header, data } = await getBinaryColumnsWhenOnline<ColumnsHeader>(
      sweepApiPath(this.sweep) + '/columns',
      onProgress,
    )
    this.rows = header.rows
    this.commonStepColumn = null
    this.names = header.names
    this.columns = header.columns.map((c, i) => ({
      ...c,
      values: data.subarray(i * header.rows, (i + 1) * header.rows),
    }))
    for (const c of this.columns) {
      const distribution = c.of === 'parameter' ? (this.declaration(c)?.distribution ?? '') : ''
      if (distribution.startsWith('categorical')) c.choices = true
      // If one of several sweeps searched on a log scale, its trials need that scale.
      const scales = this.declared.flatMap((p) => (p.name === c.label && p.scale ? [p.scale] : []))
      if (c.of === 'parameter' && scales.length > 0) c.log = scales.includes('log')
      if (c.label === this.objective && c.of !== 'parameter') c.worst = this.maximize ? 'low' : 'high'
    }
    for (const c of this.columns) if (['metric', 'best', 'at_best'].includes(c.of)) c.factor = displayFactorOf(c.label)
    this.relevant = header.metrics?.map((m) => m.name) ?? []
    for (const c of this.columns)
      if (c.of === 'metric' || c.of === 'at_best') c.kind = header.metrics?.find((m) => m.name === c.label)?.kind
    this.columns = this.columns.filter((c) => c.of !== 'at_best' || isMeasured(c))
    // No two columns get the same heading.
    const short = shortestUniqueNames([...this.parameters, ...this.metrics].map((c) => c.label))
    for (const c of this.parameters) c.short = short.get(c.label)!
    this.byName = new Map(this.columns.map((c) => [c.name, c]))
    if (isMultiSweep(this.sweep)) {
      const c = this.column('sweep')
      c.of = 'parameter' // it divides the trials as a parameter does
      const names = this.sweep.split(',')
      this.sweepPositions = c.values.map((v) => names.indexOf(c.texts![v]!))
    }
    this.rowOf = null
    let i = 0
    while (i < this.rows && this.trialNumber(i) === i) i++
    if (i < this.rows) this.rowOf = this.buildRowIndex()
    this.markPeakedColumns(0, this.rows)
    this.kindCache = null
    this.updateShownRows()
    this.notify('data')
  }

  // markPeakedColumns looks in a range of rows for results that are not last values. Only those are headed "best",
  // because a last value or a mean may rank the trials. A running trial has its best value so far under every rule.
  private markPeakedColumns(from: number, to: number): void {
    const state = this.column('state')
    const isEnded = (state.texts ?? []).map(hasEnded)
    for (const c of this.columns.filter((column) => column.of === 'best' && !column.peaked)) {
      const last = this.columns.find((m) => m.of === 'metric' && m.label === c.label)?.values ?? []
      for (let r = from; r < to && !c.peaked; r++)
        c.peaked = isEnded[state.values[r]!] === true && Math.abs(c.values[r]! - last[r]!) > 0
    }
  }

  private declaration(column: Column): Parameter | undefined {
    return this.declared.find((p) => p.name === column.label)
  }

  // applyConclusion takes the best configurations and the baseline from the sweep's summary.
  applyConclusion(conclusion: Conclusion | null): void {
    const parts = conclusion?.parts ?? (conclusion ? [conclusion] : [])
    for (const part of parts) if (part.score) part.settings[0]!.score = part.score
    // The parts take turns, so that the winner of each comes before any runner-up.
    const interleave = (configurationsOf: (part: Conclusion) => Configuration[]) =>
      parts
        .flatMap((part) =>
          configurationsOf(part)
            .filter((s) => s.mean !== null && !s.over)
            .map((s, place) => ({ s, place })),
        )
        .sort((a, b) => a.place - b.place)
        .map(({ s }) => s)
    const dominated = (part: Conclusion) =>
      part.settings.filter((s) => !part.tradeoffs?.some((t) => t.best_trial === s.best_trial))
    this.configurations = [...interleave((part) => part.tradeoffs ?? []), ...interleave(dominated)]
    this.winners = interleave((part) => part.tradeoffs ?? part.settings).map((s) => s.best_trial!)
    this.fronts = parts.flatMap((part) => (part.tradeoffs ? [part.tradeoffs] : []))
    this.baseline = new Set((conclusion?.parts ?? [conclusion]).flatMap((part) => part?.baseline?.trials ?? []))
    this.baselineResult = conclusion?.baseline?.mean ?? NaN
    this.notify('filter')
  }

  isBaseline(row: number): boolean {
    return this.baseline.size > 0 && this.baseline.has(this.trialNumber(row))
  }

  // highlightRanks has the rank of each trial among the best configurations, or -1; see highlightRanksByRow.
  get highlightRanks(): Int8Array {
    if (this.highlightCache?.version !== this.version)
      this.highlightCache = { version: this.version, places: highlightRanksByRow(this, this.winners) }
    return this.highlightCache.places
  }

  private buildRowIndex(): Map<number, number> {
    const out = new Map<number, number>()
    for (let i = 0; i < this.rows; i++) out.set(this.trialNumber(i), i)
    return out
  }

  get shownCount(): number {
    return this.shown.length
  }

  column(name: string): Column {
    return this.byName.get(name) ?? { name, label: name, of: 'trial', values: new Float64Array(this.rows).fill(NaN) }
  }

  // best is the column that ranks the trials in the views.
  get best(): Column {
    return this.commonStepColumn ?? this.result
  }

  // objectives has the results that decide which trials are good: one column for each goal.
  get objectives(): Column[] {
    const goals = this.columns.filter((c) => c.goal && c !== this.commonStepColumn)
    return goals.length > 1 && !this.comparesAtCommonStep ? goals : [this.best]
  }

  // multiObjective reports whether the best trials are those on a Pareto front. Several sweeps have no common front.
  get multiObjective(): boolean {
    return this.objectives.length > 1 && !isMultiSweep(this.sweep)
  }

  // comparesAtCommonStep reports whether the views compare all trials at the same step.
  get comparesAtCommonStep(): boolean {
    return this.commonStepColumn !== null
  }

  // rankedConfigurations returns the configurations that the summary ranks, the best first, if their best trial passes.
  rankedConfigurations(): Configuration[] {
    // The summary compares results, not the values at one step.
    return this.comparesAtCommonStep ? [] : this.configurations.filter((s) => this.mask[this.rowOfTrial(s.best_trial!)])
  }

  // result has the results of the trials. Without an objective it is the first metric, which the views show, but which
  // ranks nothing.
  get result(): Column {
    const objectiveColumn = (kind: Column['of']) =>
      this.columns.find((c) => c.of === kind && c.label === this.objective)
    return (
      objectiveColumn('best') ??
      objectiveColumn('metric') ??
      this.columns.find((c) => c.of === 'metric') ??
      this.column('index')
    )
  }

  // isRankable reports whether any trial has a value by which it can be ranked.
  get isRankable(): boolean {
    return this.objective !== '' && this.hasResults
  }

  // hasResults reports whether any trial has a value for the views.
  get hasResults(): boolean {
    return this.best.name !== 'index' && this.best.values.some((v) => v - v === 0)
  }

  // lastObjectiveColumn has the last values of the objective, if it was recorded.
  private get lastObjectiveColumn(): Column | undefined {
    return this.columns.find((c) => c.of === 'metric' && c.label === this.objective)
  }

  // hasDiverged reports whether the objective's last value is no number, though it had a best one.
  hasDiverged(row: number): boolean {
    const last = this.lastObjectiveColumn
    return last !== undefined && !Number.isFinite(last.values[row]) && Number.isFinite(this.best.values[row])
  }

  // kinds has the TrialKind of each trial. A trial of which no finite value was recorded diverged.
  get kinds(): Uint8Array {
    if (this.kindCache) return this.kindCache
    const out = new Uint8Array(this.rows)
    const [state, ended] = [this.column('state'), this.column('class')]
    const states = (state.texts ?? []).map((t) =>
      t === 'running'
        ? TrialKind.running
        : t === 'finished'
          ? TrialKind.finished
          : hasEnded(t)
            ? TrialKind.failed
            : TrialKind.none,
    )
    const classes = (ended.texts ?? []).map((t) =>
      t === 'stopped' ? TrialKind.stopped : t === 'diverged' ? TrialKind.diverged : TrialKind.finished,
    )
    const [last, best, steps] = [this.lastObjectiveColumn?.values, this.best.values, this.lastStep?.values]
    for (let r = 0; r < this.rows; r++) {
      let kind: number = states[state.values[r]!] ?? TrialKind.none
      const how = classes[ended.values[r]!] ?? TrialKind.finished
      if (
        kind === TrialKind.finished
          ? how !== TrialKind.finished
          : kind === TrialKind.failed && how === TrialKind.diverged
      )
        kind = how
      if (
        kind <= TrialKind.stopped &&
        last &&
        last[r]! - last[r]! !== 0 &&
        (best[r]! - best[r]! === 0 || (steps && steps[r]! >= 0))
      )
        kind = TrialKind.diverged
      out[r] = kind
    }
    const budget = this.budget?.values
    if (budget) {
      const full = out.reduce(
        (most, kind, r) => (kind === TrialKind.finished && budget[r]! > most ? budget[r]! : most),
        0,
      )
      out.forEach((kind, r) => {
        if (kind === TrialKind.finished && budget[r]! < full) out[r] = TrialKind.short
      })
    }
    return (this.kindCache = out)
  }

  // countsByKind has the number of trials of each TrialKind.
  get countsByKind(): number[] {
    const out = Object.values(TrialKind).map(() => 0)
    for (const kind of this.kinds) out[kind]!++
    return out
  }

  // lastStep has the last step of the objective.
  get lastStep(): Column | undefined {
    return this.columns.find((c) => c.of === 'last_step')
  }

  // hasIdenticalResults reports whether all finished trials have the same result to the last digit, though their
  // parameters differ. Then no trial is the best.
  get hasIdenticalResults(): boolean {
    const results = this.lastObjectiveColumn ? [this.best, this.lastObjectiveColumn] : [this.best]
    const parameters = this.parameters.filter((c) => c.label !== 'seed')
    let first = -1
    let varied = false
    for (let r = 0; r < this.rows; r++) {
      if (this.state(r) !== 'finished') continue
      if (first < 0) first = r
      else if (results.some((c) => c.values[r] !== c.values[first])) return false
      else varied ||= parameters.some((c) => !Object.is(c.values[r], c.values[first]))
    }
    return varied
  }

  get parameters(): Column[] {
    return this.columns.filter((c) => c.of === 'parameter')
  }

  // budget is the parameter that a multi-fidelity search raises, such as the epochs. It measures progress, and is no
  // hyperparameter.
  get budget(): Column | undefined {
    return this.parameters.find((c) => this.declaration(c)?.role === 'budget')
  }

  // averagedParameters has the sources of noise, such as seeds and folds.
  get averagedParameters(): Column[] {
    return this.parameters.filter(
      (c) => (this.declaration(c)?.role ?? (c.label === 'seed' ? 'average' : 'tune')) === 'average',
    )
  }

  // configurationParameters has the parameters that distinguish configurations, as the coordinator declares them.
  get configurationParameters(): Column[] {
    const { averagedParameters, budget } = this
    return this.parameters.filter(
      (c) => !averagedParameters.includes(c) && c !== budget && !this.declaration(c)?.output,
    )
  }

  // partitionParameters has the separate and compared parameters, whose values each have their own winner.
  get partitionParameters(): Column[] {
    return this.parameters.filter((c) => ['separate', 'compare'].includes(this.declaration(c)?.role ?? ''))
  }

  // tunedParameters has the parameters that identify a configuration. A derived one may follow the budget, and adds
  // nothing.
  get tunedParameters(): Column[] {
    const { averagedParameters, budget } = this
    return this.parameters.filter(
      (c) =>
        !averagedParameters.includes(c) && c !== budget && !(budget && this.declaration(c)?.distribution === 'derived'),
    )
  }

  // hasRepeatedSeeds reports whether several configurations each run with the same few seeds.
  get hasRepeatedSeeds(): boolean {
    return (
      this.tunedParameters.length > 0 &&
      this.averagedParameters.some(
        (c) =>
          c.values.subarray(0, this.rows).every((v) => v === v) &&
          2 * new Set(c.values.subarray(0, this.rows)).size <= this.rows,
      )
    )
  }

  // axisParameters has the parameters that are worth an axis. The budget is not, nor is a seed that was drawn at
  // random.
  get axisParameters(): Column[] {
    const { parameters: all, budget } = this
    return all.length > 1
      ? all.filter((c) => c !== budget && (c.label !== 'seed' || distinctValuesIfDiscrete(c, this.rows)))
      : all
  }

  // metrics has the objective, and then the other measured metrics by relevance.
  get metrics(): Column[] {
    const list = this.columns.filter((c) => c.of === 'metric' && isMeasured(c))
    const order = [
      this.objective,
      ...this.relevant,
      ...sortMetricsByRelevance(
        list.map((c) => c.label),
        this.objective,
      ),
    ]
    return list.sort((a, b) => order.indexOf(a.label) - order.indexOf(b.label))
  }

  // singleValued reports whether each trial has one value of the only objective, so that its curves would be dots.
  get singleValued(): boolean {
    return (
      this.lastObjectiveColumn?.kind === 'score' &&
      this.rows > 2 &&
      !this.budget &&
      !this.multiObjective &&
      this.partitionParameters.length === 0 &&
      this.countsByKind[TrialKind.stopped] === 0
    )
  }

  // violationsColumn has the metric constraints that each trial breaks, as a string; undefined if the sweep has no
  // constraints.
  get violationsColumn(): Column | undefined {
    const c = this.byName.get('breaks')
    return c?.of === 'trial' ? c : undefined // a parameter may have the name
  }

  // violatedConstraints names the metric constraints that a trial violates; empty if it meets them.
  violatedConstraints(row: number): string {
    const c = this.violationsColumn
    return c?.texts?.[c.values[row]!] ?? ''
  }

  // annotationColumn has the tags or the notes of the trials; undefined if no trial has any.
  annotationColumn(name: 'tags' | 'note'): Column | undefined {
    const c = this.byName.get(name)
    return c?.of === 'trial' ? c : undefined // a parameter may have the name
  }

  tags(row: number): string[] {
    const c = this.annotationColumn('tags')
    return (c?.texts?.[c.values[row]!] ?? '').split(' ').filter(Boolean)
  }

  // setTags shows the new tags of a trial, once they are recorded. The first tag of a sweep makes the column.
  readonly setTags = (index: number, tags: string[]): void => {
    let c = this.annotationColumn('tags')
    if (!c) {
      if (this.byName.has('tags')) return
      c = {
        name: 'tags',
        label: 'tags',
        of: 'trial',
        texts: [''],
        values: new Float64Array(this.column('index').values.length),
      }
      this.columns.push(c)
      this.byName.set(c.name, c)
      this.names.push(c.name)
    }
    c.values[this.rowOfTrial(index)] = encodeValueInterningText(c, tags.join(' '))
    this.notify('data')
  }

  // failed has a 1 for each trial that failed or was cancelled.
  get failed(): Uint8Array {
    if (this.failedCache) return this.failedCache
    const out = new Uint8Array(this.rows)
    const { texts = [], values } = this.column('state')
    const bad = texts.map((t) => Number(t === 'failed' || t === 'cancelled'))
    if (bad.includes(1)) for (let r = 0; r < this.rows; r++) out[r] = bad[values[r]!] ?? 0
    return (this.failedCache = out)
  }

  // ineligible has a 1 for each trial that is never among the best, whatever its value: it failed, diverged, or breaks
  // a metric constraint.
  get ineligible(): Uint8Array {
    if (this.ineligibleCache) return this.ineligibleCache
    // Looked up once, not for each of a million trials.
    const [best, last, limited] = [
      this.best.values,
      this.lastObjectiveColumn?.values,
      this.violationsColumn !== undefined,
    ]
    return (this.ineligibleCache = this.failed.map(
      (bad, row) =>
        bad ||
        Number(
          (last && last[row]! - last[row]! !== 0 && best[row]! - best[row]! === 0) ||
            (limited && this.violatedConstraints(row) !== ''),
        ),
    ))
  }

  // colorRampOf is the color scale of a column, or of the objective. That of the objective begins where a twentieth of
  // the trials is worse, or at the outlier threshold: otherwise a few very bad trials would make all others look alike.
  colorRampOf(column?: Column): ColorRamp {
    const c = column ?? this.best
    const v = c.values
    let [from, to] = finiteExtent(v, this.rows)
    let beyond = false
    if (!column) {
      const { ineligible } = this
      const good = this.sortAllRows().filter((r) => v[r]! - v[r]! === 0 && ineligible[r] === 0)
      from = v[good[Math.ceil(good.length * 0.95) - 1]!]!
      to = v[good[0]!]!
      const limit = outlierThreshold(Float64Array.from(good, (r) => v[r]!))
      if (limit !== undefined && Math.abs(limit - to) < Math.abs(from - to)) from = limit
      beyond = from !== v[good[good.length - 1]!]
    }
    if (c.log && from <= 0 && to > 0) {
      from = smallestPositive(v, this.rows)
      beyond = true
    }
    const log =
      from > 0 &&
      to > 0 &&
      (c.log ?? (Math.max(from / to, to / from) >= 10 && isSpreadMoreEvenlyOnLogScale(v, this.rows)))
    const transform = (x: number) => (log ? Math.log(Math.max(x, 0)) : x)
    const [low, width] = [transform(from), transform(to) - transform(from)]
    return { from, to, beyond, at: (x) => (width === 0 ? 1 : Math.min(1, Math.max(0, (transform(x) - low) / width))) }
  }

  // shade has the position of each row on the color scale, from 0 to 1; -1 if the trial has no value or is ineligible.
  get shade(): Float32Array {
    if (this.shadeCache) return this.shadeCache
    const out = new Float32Array(this.rows).fill(-1)
    const column = this.byName.get(this.color)
    if (!column && this.objective === '') return (this.shadeCache = out.fill(0.6)) // no trial is better than another
    if (column?.texts) {
      const last = Math.max(1, column.texts.length - 1)
      for (let r = 0; r < this.rows; r++) if (column.values[r]! >= 0) out[r] = column.values[r]! / last
      return (this.shadeCache = out)
    }
    const v = (column ?? this.best).values
    const left = column ? new Uint8Array(this.rows) : this.ineligible
    if (this.color !== byRank) {
      const { at } = this.colorRampOf(column)
      for (let r = 0; r < this.rows; r++) if (v[r]! - v[r]! === 0 && left[r] === 0) out[r] = at(v[r]!)
      return (this.shadeCache = out)
    }
    const sorted = this.sortAllRows()
    let last = -1
    for (let r = 0; r < this.rows; r++) if (v[r]! - v[r]! === 0 && left[r] === 0) last++
    let before = NaN
    let rank = 1
    let i = 0
    for (const row of sorted) {
      const now = v[row]!
      if (now - now !== 0 || left[row] !== 0) continue
      if (i > 0 && now !== before) rank = 1 - i / last
      out[row] = rank
      before = now
      i++
    }
    return (this.shadeCache = out)
  }

  // trialsOfSweepsWithMetric leaves out the trials of sweeps in which no trial has the metric.
  trialsOfSweepsWithMetric(metric: string, trials: number[]): number[] {
    const places = this.sweepPositions
    if (!places) return trials
    const known = new Set<number>()
    for (const c of this.columns) {
      if (c.label === metric && (c.of === 'metric' || c.of === 'best'))
        for (let r = 0; r < this.rows; r++) if (c.values[r] === c.values[r]) known.add(places[r]!)
    }
    return trials.filter((t) => known.has(places[this.rowOfTrial(t)]!))
  }

  // trialNumber is the number of a trial on this page.
  trialNumber(row: number): number {
    const i = this.column('index').values[row]!
    return this.sweepPositions ? encodeTrialNumber(this.sweepPositions[row]!, i) : i
  }

  rowOfTrial(index: number): number {
    return this.rowOf ? (this.rowOf.get(index) ?? -1) : index < this.rows ? index : -1
  }

  state(row: number): string {
    const c = this.column('state')
    return c.texts?.[c.values[row]!] ?? ''
  }

  formatCell(column: Column, row: number): string {
    return this.format(column, column.values[row]!)
  }

  format(column: Column, v: number): string {
    return column.texts ? (shortCategoryLabels(column)![v] ?? '–') : this.formatterOf(column)(v)
  }

  // formatterOf is the format of a column's numbers. Choices are written as in the sweep file, and results with as many
  // digits as tell the best ten trials apart.
  private formatterOf(column: Column): (v: number) => string {
    let format = this.formats.get(column)
    if (format) return format
    if (column.choices) format = (v) => formatNumber(v, 6)
    else {
      const shown = multiplyAll(column.values, column.factor)
      const text =
        column.of === 'metric' || column.of === 'best'
          ? distinguishingFormatter(
              shown,
              Array.from(this.sortAllRows().subarray(0, 10), (row) => shown[row]!),
              this.rows,
            )
          : uniformFormatter(shown, this.rows)
      format = (v) => text(v * (column.factor ?? 1))
    }
    this.formats.set(column, format)
    return format
  }

  // sortAllRows returns all rows, sorted by a column. Without a column, the best trials are first and ineligible trials
  // last.
  private sortAllRows(column?: Column, descending = false): Int32Array {
    const key = column ? `${descending} ${column.name}` : ''
    let rows = this.orders.get(key)
    if (!rows) {
      rows = column
        ? sortedIndices(column.values, this.rows, descending)
        : this.objective === ''
          ? Int32Array.from({ length: this.rows }, (_, i) => i)
          : this.moveIneligibleLast(sortedIndices(this.best.values, this.rows, this.maximize))
      this.orders.set(key, rows)
    }
    return rows
  }

  private moveIneligibleLast(rows: Int32Array): Int32Array {
    const ineligible = this.ineligible
    if (!ineligible.includes(1)) return rows
    const out = new Int32Array(rows.length)
    let n = 0
    for (const bad of [0, 1]) for (const row of rows) if (ineligible[row] === bad) out[n++] = row
    return out
  }

  // sortedRows returns the rows that pass, sorted by a column. Without a column, the best trials are first.
  sortedRows(column?: Column, descending = false): Int32Array {
    const key = column ? `${descending} ${column.name}` : ''
    const old = this.rankings.get(key)
    if (old?.version === this.version) return old.rows
    const rows = new Int32Array(this.shownCount)
    let n = 0
    for (const row of this.sortAllRows(column, descending)) if (this.mask[row]) rows[n++] = row
    this.rankings.set(key, { version: this.version, rows })
    return rows
  }

  // tryFilterLocally applies an expression immediately if the page can evaluate it, and reports whether it could.
  tryFilterLocally(where: string): boolean {
    this.latestFilter = where
    const found = where.trim() === '' ? null : evaluateFilterIfSupported(where, this.byName, this.rows)
    if (!found && where.trim() !== '') return false
    this.setMatches(found)
    return true
  }

  // filterOnServer lets the coordinator evaluate an expression, and applies the result. If the expression is wrong, the
  // error says why.
  async filterOnServer(where: string): Promise<void> {
    if (where.trim() === '') return this.setMatches(null)
    const { header, data } = await getBinaryColumnsWhenOnline<{ rows: number }>(
      sweepApiPath(this.sweep) + '/match' + queryString({ where }),
    )
    if (where !== this.latestFilter) return // the user has typed more in the meantime
    const found = new Uint8Array(this.rows)
    for (let i = 0; i < header.rows; i++)
      found[this.rowOfTrial(this.sweepPositions ? encodeTrialNumber(data[header.rows + i]!, data[i]!) : data[i]!)] = 1
    this.setMatches(found)
  }

  private setMatches(matches: Uint8Array | null): void {
    const old = this.matched
    if (old === matches || (old?.length === matches?.length && old?.every((v, i) => v === matches![i]))) return
    this.matched = matches
    this.refilter()
  }

  setBrush(name: string, range: Range | null): void {
    if (range) this.brushes.set(name, range)
    else this.brushes.delete(name)
    this.refilter()
  }

  private refilter(): void {
    this.updateShownRows()
    this.notify('filter')
  }

  private updateShownRows(): void {
    if (this.mask.length < this.rows) this.mask = new Uint8Array(this.rows)
    const mask = this.mask
    mask.fill(this.matched ? 0 : 1, 0, this.rows)
    // Newer rows do not pass until the coordinator has evaluated them.
    if (this.matched) mask.set(this.matched.subarray(0, this.rows))
    for (const [name, { low, high }] of this.brushes) {
      const v = this.byName.get(name)?.values
      if (!v) continue
      for (let i = 0; i < this.rows; i++) if (!(v[i]! >= low && v[i]! <= high)) mask[i] = 0
    }
    if (this.hidesStopped)
      this.kinds.forEach((kind, i) => {
        if (kind === TrialKind.stopped) mask[i] = 0
      })
    for (const t of this.hidden) if (this.rowOfTrial(t) >= 0) mask[this.rowOfTrial(t)] = 0
    let passing = 0
    for (let i = 0; i < this.rows; i++) passing += mask[i]!
    this.shown = new Int32Array(passing)
    for (let i = 0, n = 0; n < passing; i++) if (mask[i]) this.shown[n++] = i
  }

  // hide leaves out trials, beside those that are hidden already. Without trials, it shows all again.
  hide(trials: number[]): void {
    if (trials.length === 0) this.hidden.clear()
    for (const t of trials) {
      this.hidden.add(t)
      this.selected.delete(t)
    }
    this.refilter()
  }

  // compareAtCommonStep lets the views compare all trials at the last step that all have reached, or again by their
  // best values.
  async compareAtCommonStep(enabled: boolean): Promise<void> {
    if (enabled === (this.commonStepColumn !== null)) return
    const steps = this.lastStep?.values.subarray(0, this.rows).filter((v) => v >= 0)
    if (enabled && !steps?.length) return
    if (this.commonStepColumn) {
      this.columns.splice(this.columns.indexOf(this.commonStepColumn), 1)
      this.byName.delete(this.commonStepColumn.name)
      this.setBrush(this.commonStepColumn.name, null)
      this.commonStepColumn = null
    }
    if (enabled) {
      const { header, data } = await getBinaryColumnsWhenOnline<ColumnsHeader>(
        `${sweepApiPath(this.sweep)}/columns${queryString({ step: Math.min(...steps!) })}`,
      )
      const c: Column = {
        ...header.columns[0]!,
        label: `${labelOf(this.objective)} at ${stepName()} ${Math.min(...steps!)}`,
        factor: displayFactorOf(this.objective),
        values: data,
        goal: this.maximize ? 'maximize' : 'minimize',
        worst: this.maximize ? 'low' : 'high',
      }
      if (header.rows !== this.rows) return // the sweep is still running
      this.columns.push((this.commonStepColumn = c))
      this.byName.set(c.name, c)
    }
    this.notify('data')
  }

  // setHideStopped says whether the views leave out trials that were stopped early.
  setHideStopped(hide: boolean): void {
    if (hide === this.hidesStopped) return
    this.hidesStopped = hide
    this.refilter()
  }

  // fullFilterExpression returns the whole filter, with its brushes and the hidden trials, in the language of the
  // command line.
  fullFilterExpression(where: string): string {
    const parts = where.trim()
      ? [this.brushes.size + this.hidden.size + Number(this.hidesStopped) ? `(${where.trim()})` : where.trim()]
      : []
    if (this.hidesStopped) parts.push('not (class == "stopped")')
    for (const [name, range] of this.brushes) parts.push(this.rangeExpression(name, range))
    const hidden = new Map<string, number[]>()
    for (const t of this.hidden) {
      const { sweep, index } = decodeTrialNumber(this.sweep, t)
      hidden.set(sweep, [...(hidden.get(sweep) ?? []), index])
    }
    for (const [sweep, list] of hidden)
      parts.push(
        `not (${isMultiSweep(this.sweep) ? `sweep == ${JSON.stringify(sweep)} && ` : ''}index in [${list.join(', ')}])`,
      )
    return parts.join(' && ')
  }

  rangeExpression(name: string, { low, high }: Range): string {
    const c = this.column(name)
    if (c.texts) {
      const texts = c.texts.filter((_, i) => i >= low && i <= high)
      const empty = c.of === 'parameter' && texts[texts.length - 1] === 'null' && texts.pop() ? [`${name} == nil`] : []
      if (texts.length > 0)
        empty.unshift(
          texts.length === 1 ? `${name} == ${JSON.stringify(texts[0])}` : `${name} in ${JSON.stringify(texts)}`,
        )
      return empty.length > 1 ? `(${empty.join(' || ')})` : empty.join()
    }
    // Rounding must not leave out the trials at the ends.
    const roundedLow = (v = Number(low.toPrecision(6))) => (v <= low ? v : low)
    const roundedHigh = (v = Number(high.toPrecision(6))) => (v >= high ? v : high)
    if (low === high) return `${name} == ${low}`
    if (low === -Infinity) return `${name} <= ${roundedHigh()}`
    if (high === Infinity) return `${name} >= ${roundedLow()}`
    return `${name} >= ${roundedLow()} && ${name} <= ${roundedHigh()}`
  }

  colorBy(name: string): void {
    if (name === this.color) return
    this.color = name
    this.shadeCache = null
    this.notify('filter')
  }

  setHover(row: number): void {
    if (row === this.hover) return
    this.hover = row
    this.notify('hover')
  }

  toggleSelection(row: number): void {
    const index = this.trialNumber(row)
    if (!this.selected.delete(index)) this.selected.add(index)
    this.notify('select')
  }

  select(indices: number[]): void {
    this.selected = new Set(indices)
    this.notify('select')
  }

  // upsertRows replaces or adds rows. It returns false if a row has a metric or a varying parameter without a column, or ended with values
  // that only the coordinator knows. Then the columns have to be loaded again.
  upsertRows(rows: TrialRow[]): boolean {
    if (rows.length === 0) return true
    let complete = this.columns.length > 0
    for (const r of rows) complete = this.upsertRow(r) && complete
    this.kindCache = null
    this.updateShownRows()
    this.notify('data')
    return complete
  }

  private upsertRow(r: TrialRow): boolean {
    let at = this.rowOfTrial(r.index)
    if (at < 0) {
      at = this.rows++
      if (!this.rowOf && at !== r.index) this.rowOf = this.buildRowIndex()
      this.rowOf?.set(r.index, at)
      for (const c of this.columns) {
        if (c.values.length >= this.rows) continue
        const longer = new Float64Array(Math.max(64, this.rows * 1.5)).fill(NaN)
        longer.set(c.values)
        c.values = longer
      }
    }
    const params = new Map(flattenParameters(r.params))
    let complete = true
    const trial: Record<string, unknown> = { ...r }
    for (const c of this.columns) {
      let v: unknown
      if (c.of === 'parameter') v = params.get(c.label)
      else if (c.of === 'metric') v = parseOptionalNumber(r.metrics[c.label])
      else if (c.of === 'best') v = parseOptionalNumber(r.best[c.label])
      else if (c.of === 'at_best') {
        complete &&= !hasEnded(r.state) || !(c.label in r.metrics) // only the coordinator knows the value
        continue
      } else if (c === this.violationsColumn) v = (r.breaks ?? []).join(', ')
      else if (c.of === 'last_step' || c.of === 'start') v = r[c.of]
      else if (c.name in trial) v = trial[c.name]
      else continue
      c.values[at] = encodeValueInterningText(c, v)
      // Only the coordinator knows the kind of a new error.
      if (c.name === 'error' && r.state === 'failed') complete &&= c.error_kinds?.[c.values[at]!] !== undefined
    }
    // A parameter gets a column only once it has two values, as the outer one of a grid does late. The columns may be
    // behind a running trial, so its end counts again.
    for (const [name, value] of params) {
      const mayNeedColumn =
        this.declared.some((p) => p.varies && p.name === name) && !this.parameters.some((c) => c.label === name)
      const key = JSON.stringify([name, value, hasEnded(r.state)])
      if (!mayNeedColumn || this.valuesWithoutColumn.has(key)) continue
      this.valuesWithoutColumn.add(key)
      complete = false
    }
    this.markPeakedColumns(at, at + 1)
    return complete && Object.keys(r.metrics).every((m) => this.columns.some((c) => c.of === 'metric' && c.label === m))
  }

  // countEnded counts the trials that have ended. If the coordinator has another count, the page has missed an update.
  countEnded(): number {
    const c = this.column('state')
    const isEnded = (c.texts ?? []).map((t) => Number(hasEnded(t)))
    let n = 0
    for (let i = 0; i < this.rows; i++) n += isEnded[c.values[i]!] ?? 0
    return n
  }
}

// configurationIdsByRow numbers the configurations of the trials.
const configurationIdsByRow = memoizePerColumn((_: Column, rows: number, m): Int32Array => {
  const others = (m as SweepModel).configurationParameters
  const known = new Map<string, number>()
  return Int32Array.from({ length: rows }, (_, r) => {
    const key = others.map((p) => p.values[r]).join()
    if (!known.has(key)) known.set(key, known.size)
    return known.get(key)!
  })
})

// seedCountLookup returns how many of the trials that count have the configuration of a trial.
export function seedCountLookup(model: SweepModel, isCounted: (row: number) => boolean): (row: number) => number {
  const seed = model.averagedParameters[0]
  if (!seed) return () => 1
  const configurationIds = configurationIdsByRow(model, seed)
  const seeds = new Int32Array(model.rows)
  for (const r of model.shown) if (isCounted(r)) seeds[configurationIds[r]!]!++
  return (row) => seeds[configurationIds[row]!]!
}

const parseOptionalNumber = (v: JsonNumber | undefined): number | undefined =>
  v === undefined ? undefined : parseNumberOrNaN(v)

// encodeValueInterningText converts a value to the number that a column stores.
function encodeValueInterningText(column: Column, v: unknown): number {
  if (v === undefined || (v === null && !(column.texts && column.of === 'parameter'))) return NaN
  if (!column.texts) return typeof v === 'number' ? v : NaN
  const text = typeof v === 'string' ? v : JSON.stringify(v)
  const i = column.texts.indexOf(text)
  return i >= 0 ? i : column.texts.push(text) - 1
}
