// The trials of a sweep as columns of numbers, the trials that pass the filters, and the trial under the pointer.
// All views of a page share one Model, which notifies them of changes.

import {
  type Answer,
  type MetricKind,
  type Setting,
  type Num,
  type Parameter,
  type Row,
  isJoint,
  isMeasured,
  isOver,
  numberOf,
  numbers,
  plainNumber,
  query,
  sweepPath,
  trialOf,
} from './api'
import { type Column, telling as important, textsOf } from './column'
import { compared } from './comparisons'
import { alike, flat, number, shortNames, telling } from './format'
import { placesOf } from './highlight'
import { called, factorOf, stepName, times } from './labels'
import { orderOf } from './order'
import { distinct, extent, fence, isGeometric, once } from './scale'

interface Header {
  rows: number
  columns: Omit<Column, 'values'>[]
  names: string[]
  metrics?: { name: string; kind: MetricKind }[] // the most relevant first
}

// Range has the values that a brush lets pass, from low to high inclusive. For a column of texts, low and high are indices
// into its list.
export interface Range {
  low: number
  high: number
}

// Kind says how a trial ended. It chooses the trial's mark in all views. A short trial of a multi-fidelity search finished with
// a smaller budget than others.
export const Kind = { finished: 0, stopped: 1, running: 2, diverged: 3, failed: 4, short: 5, none: 6 } as const

// byRank is the color of trials by their rank, instead of a column.
export const byRank = '-rank' // no column has this name

// byBest colors only the best configurations, or those on the Pareto front.
export const byBest = '-best'

// Ramp is the color scale of the trials: the values that have its palest and its strongest color.
export interface Ramp {
  from: number
  to: number
  beyond: boolean // whether worse values have the palest color, too
  at(v: number): number // from 0 for the palest to 1
}

export type Change = 'data' | 'filter' | 'hover' | 'select'

export class Model {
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
  fronts: Setting[][] = [] // the Pareto front of each part of the summary
  private relevant: string[] = [] // the metrics, the most relevant first
  private winners: number[] = [] // the best trial of each configuration that the summary ranks, the best first
  private configurations: Setting[] = [] // the feasible ones that the summary ranks: the Pareto front, and then the best first
  private podium: { version: number; places: Int8Array } | null = null
  whole = false // whether the views leave out trials that were stopped early
  private level: Column | null = null // has the objective at a step that all trials reached, while the views compare them there
  private matched: Uint8Array | null = null // 1 for the rows that match the expression; null if all match
  private wanted = '' // the latest expression that was typed
  private rowOf: Map<number, number> | null = null // from the number of a trial to its row; null while both are equal
  private places: Float64Array | null = null // of each trial's sweep among several
  private rankings = new Map<string, { version: number; rows: Int32Array }>() // the rows that pass, by sort column and direction
  private shades: Float32Array | null = null
  private ends: Uint8Array | null = null
  private orders = new Map<string, Int32Array>() // all rows, by sort column and direction
  private formats = new Map<Column, (v: number) => string>()
  private fails: Uint8Array | null = null
  private bars: Uint8Array | null = null
  private listeners = new Set<(what: Change) => void>()

  constructor(
    readonly sweep: string, // or several, with commas
    readonly objective: string,
    readonly maximize: boolean,
    private declared: Parameter[] = [], // the parameters in the sweep file
  ) {}

  on(listener: (what: Change) => void): () => void {
    this.listeners.add(listener)
    return () => this.listeners.delete(listener)
  }

  private tell(what: Change): void {
    if (what === 'data') {
      this.shades = this.fails = this.bars = this.ends = null
      this.orders.clear()
      this.formats.clear()
      this.dataVersion++
    }
    if (what === 'data' || what === 'filter') this.version++
    for (const l of this.listeners) l(what)
  }

  async load(tell?: (part: number) => void): Promise<void> {
    const { header, data } = await numbers<Header>(sweepPath(this.sweep) + '/columns', tell)
    this.rows = header.rows
    this.level = null
    this.names = header.names
    this.columns = header.columns.map((c, i) => ({
      ...c,
      values: data.subarray(i * header.rows, (i + 1) * header.rows),
    }))
    for (const c of this.columns) {
      const distribution = c.of === 'parameter' ? (this.declaration(c)?.distribution ?? '') : ''
      if (distribution.startsWith('categorical')) c.choices = true
      if (distribution.includes('log')) c.log = true
      if (c.label === this.objective && c.of !== 'parameter') c.worst = this.maximize ? 'low' : 'high'
    }
    for (const c of this.columns) if (['metric', 'best', 'at_best'].includes(c.of)) c.factor = factorOf(c.label)
    this.relevant = header.metrics?.map((m) => m.name) ?? []
    for (const c of this.columns)
      if (c.of === 'metric' || c.of === 'at_best') c.kind = header.metrics?.find((m) => m.name === c.label)?.kind
    this.columns = this.columns.filter((c) => c.of !== 'at_best' || isMeasured(c))
    const short = shortNames([...this.parameters, ...this.metrics].map((c) => c.label)) // no two columns get the same heading
    for (const c of this.parameters) c.short = short.get(c.label)!
    this.byName = new Map(this.columns.map((c) => [c.name, c]))
    if (isJoint(this.sweep)) {
      const c = this.column('sweep')
      c.of = 'parameter' // it divides the trials as a parameter does
      const names = this.sweep.split(',')
      this.places = c.values.map((v) => names.indexOf(c.texts![v]!))
    }
    this.rowOf = null
    let i = 0
    while (i < this.rows && this.index(i) === i) i++
    if (i < this.rows) this.rowOf = this.numbered()
    this.ends = null
    this.sift()
    this.tell('data')
  }

  private declaration(c: Column): Parameter | undefined {
    return this.declared.find((p) => p.name === c.label)
  }

  // summarize takes the best configurations and the baseline from the sweep's summary.
  summarize(found: Answer | null): void {
    const parts = found?.parts ?? (found ? [found] : [])
    // The parts take turns, so that the winner of each comes before any runner-up.
    const inTurns = (of: (part: Answer) => Setting[]) =>
      parts
        .flatMap((part) =>
          of(part)
            .filter((s) => s.mean !== null && !s.over)
            .map((s, place) => ({ s, place })),
        )
        .sort((a, b) => a.place - b.place)
        .map(({ s }) => s)
    const dominated = (part: Answer) =>
      part.settings.filter((s) => !part.tradeoffs?.some((t) => t.best_trial === s.best_trial))
    this.configurations = [...inTurns((part) => part.tradeoffs ?? []), ...inTurns(dominated)]
    this.winners = inTurns((part) => part.tradeoffs ?? part.settings).map((s) => s.best_trial!)
    this.fronts = parts.flatMap((part) => (part.tradeoffs ? [part.tradeoffs] : []))
    this.baseline = new Set((found?.parts ?? [found]).flatMap((part) => part?.baseline?.trials ?? []))
    this.baselineResult = found?.baseline?.mean ?? NaN
    this.tell('filter')
  }

  isBaseline(row: number): boolean {
    return this.baseline.size > 0 && this.baseline.has(this.index(row))
  }

  // standings has the place of each trial among the best configurations, or -1; see placesOf.
  get standings(): Int8Array {
    if (this.podium?.version !== this.version)
      this.podium = { version: this.version, places: placesOf(this, this.winners) }
    return this.podium.places
  }

  private numbered(): Map<number, number> {
    const out = new Map<number, number>()
    for (let i = 0; i < this.rows; i++) out.set(this.index(i), i)
    return out
  }

  get passing(): number {
    return this.shown.length
  }

  column(name: string): Column {
    return this.byName.get(name) ?? { name, label: name, of: 'trial', values: new Float64Array(this.rows).fill(NaN) }
  }

  // best is the column that ranks the trials in the views.
  get best(): Column {
    return this.level ?? this.result
  }

  // objectives has the results that decide which trials are good: one column for each goal.
  get objectives(): Column[] {
    const goals = this.columns.filter((c) => c.goal && c !== this.level)
    return goals.length > 1 && !this.levelled ? goals : [this.best]
  }

  // multiObjective reports whether the best trials are those on a Pareto front. Several sweeps have no common front.
  get multiObjective(): boolean {
    return this.objectives.length > 1 && !isJoint(this.sweep)
  }

  // levelled reports whether the views compare all trials at the same step.
  get levelled(): boolean {
    return this.level !== null
  }

  // leaders returns the configurations that the summary ranks, the best first, if their best trial passes.
  leaders(): Setting[] {
    return this.levelled ? [] : this.configurations.filter((s) => this.mask[this.row(s.best_trial!)]) // the summary compares results, not the values at one step
  }

  // result has the results of the trials. Without an objective it is the first metric, which the views show, but which ranks nothing.
  get result(): Column {
    const of = (kind: Column['of']) => this.columns.find((c) => c.of === kind && c.label === this.objective)
    return of('best') ?? of('metric') ?? this.columns.find((c) => c.of === 'metric') ?? this.column('index')
  }

  // judged reports whether any trial has a value by which it can be ranked.
  get judged(): boolean {
    return this.objective !== '' && this.measured
  }

  // measured reports whether any trial has a value for the views.
  get measured(): boolean {
    return this.best.name !== 'index' && this.best.values.some((v) => v - v === 0)
  }

  // last has the last values of the objective, if it was recorded.
  private get last(): Column | undefined {
    return this.columns.find((c) => c.of === 'metric' && c.label === this.objective)
  }

  // diverged reports whether the objective's last value is no number, though it had a best one.
  diverged(row: number): boolean {
    const last = this.last
    return last !== undefined && !Number.isFinite(last.values[row]) && Number.isFinite(this.best.values[row])
  }

  // kinds has the Kind of each trial. A trial of which no finite value was recorded diverged.
  get kinds(): Uint8Array {
    if (this.ends) return this.ends
    const out = new Uint8Array(this.rows)
    const [state, ended] = [this.column('state'), this.column('class')]
    const states = (state.texts ?? []).map((t) =>
      t === 'running' ? Kind.running : t === 'finished' ? Kind.finished : isOver(t) ? Kind.failed : Kind.none,
    )
    const classes = (ended.texts ?? []).map((t) =>
      t === 'stopped' ? Kind.stopped : t === 'diverged' ? Kind.diverged : Kind.finished,
    )
    const [last, best, steps] = [this.last?.values, this.best.values, this.lastStep?.values]
    for (let r = 0; r < this.rows; r++) {
      let kind: number = states[state.values[r]!] ?? Kind.none
      const how = classes[ended.values[r]!] ?? Kind.finished
      if (kind === Kind.finished ? how !== Kind.finished : kind === Kind.failed && how === Kind.diverged) kind = how
      if (
        kind <= Kind.stopped &&
        last &&
        last[r]! - last[r]! !== 0 &&
        (best[r]! - best[r]! === 0 || (steps && steps[r]! >= 0))
      )
        kind = Kind.diverged
      out[r] = kind
    }
    const budget = this.budget?.values
    if (budget) {
      const full = out.reduce((most, kind, r) => (kind === Kind.finished && budget[r]! > most ? budget[r]! : most), 0)
      out.forEach((kind, r) => {
        if (kind === Kind.finished && budget[r]! < full) out[r] = Kind.short
      })
    }
    return (this.ends = out)
  }

  // counts has the number of trials of each Kind.
  get counts(): number[] {
    const out = Object.values(Kind).map(() => 0)
    for (const kind of this.kinds) out[kind]!++
    return out
  }

  // lastStep has the last step of the objective.
  get lastStep(): Column | undefined {
    return this.columns.find((c) => c.of === 'last_step')
  }

  // longest is the last step of the objective in any trial.
  get longest(): number {
    return extent(this.lastStep?.values ?? [], this.rows)[1]
  }

  // alike reports whether all finished trials have the same result to the last digit, though their parameters differ.
  // Then no trial is the best.
  get alike(): boolean {
    const results = this.last ? [this.best, this.last] : [this.best]
    const settings = this.parameters.filter((c) => c.label !== 'seed')
    let first = -1
    let varied = false
    for (let r = 0; r < this.rows; r++) {
      if (this.state(r) !== 'finished') continue
      if (first < 0) first = r
      else if (results.some((c) => c.values[r] !== c.values[first])) return false
      else varied ||= settings.some((c) => !Object.is(c.values[r], c.values[first]))
    }
    return varied
  }

  get parameters(): Column[] {
    return this.columns.filter((c) => c.of === 'parameter')
  }

  // budget is the parameter that a multi-fidelity search raises, such as the epochs. It measures progress, and is no hyperparameter.
  get budget(): Column | undefined {
    return this.parameters.find((c) => this.declaration(c)?.role === 'budget')
  }

  // averaged has the sources of noise, such as seeds and folds.
  get averaged(): Column[] {
    return this.parameters.filter(
      (c) => (this.declaration(c)?.role ?? (c.label === 'seed' ? 'average' : 'tune')) === 'average',
    )
  }

  // configuring has the parameters that distinguish configurations, as the coordinator declares them.
  get configuring(): Column[] {
    const { averaged, budget } = this
    return this.parameters.filter((c) => !averaged.includes(c) && c !== budget && !this.declaration(c)?.output)
  }

  // dividing has the separate and compared parameters, whose values each have their own winner.
  get dividing(): Column[] {
    return this.parameters.filter((c) => ['separate', 'compare'].includes(this.declaration(c)?.role ?? ''))
  }

  // tuned has the parameters that identify a configuration. A derived one may follow the budget, and adds nothing.
  get tuned(): Column[] {
    const { averaged, budget } = this
    return this.parameters.filter(
      (c) => !averaged.includes(c) && c !== budget && !(budget && this.declaration(c)?.distribution === 'derived'),
    )
  }

  // repeated reports whether several configurations each run with the same few seeds.
  get repeated(): boolean {
    return (
      this.tuned.length > 0 &&
      this.averaged.some(
        (c) =>
          c.values.subarray(0, this.rows).every((v) => v === v) &&
          2 * new Set(c.values.subarray(0, this.rows)).size <= this.rows,
      )
    )
  }

  // axes has the parameters that are worth an axis. The budget is not, nor is a seed that was drawn at random.
  get axes(): Column[] {
    const { parameters: all, budget } = this
    return all.length > 1 ? all.filter((c) => c !== budget && (c.label !== 'seed' || distinct(c, this.rows))) : all
  }

  // metrics has the objective, and then the other measured metrics by relevance.
  get metrics(): Column[] {
    const list = this.columns.filter((c) => c.of === 'metric' && isMeasured(c))
    const order = [
      this.objective,
      ...this.relevant,
      ...important(
        list.map((c) => c.label),
        this.objective,
      ),
    ]
    return list.sort((a, b) => order.indexOf(a.label) - order.indexOf(b.label))
  }

  // singleValued reports whether each trial has one value of the only objective, so that its curves would be dots.
  get singleValued(): boolean {
    return (
      this.last?.kind === 'score' &&
      this.rows > 2 &&
      !this.budget &&
      !this.multiObjective &&
      this.dividing.length === 0 &&
      this.counts[Kind.stopped] === 0
    )
  }

  // limits has the metric constraints that each trial breaks, as a text; undefined if the sweep has no limits.
  get limits(): Column | undefined {
    const c = this.byName.get('breaks')
    return c?.of === 'trial' ? c : undefined // a parameter may have the name
  }

  // breaks names the limits that a trial breaks; empty if it keeps them.
  breaks(row: number): string {
    const c = this.limits
    return c?.texts?.[c.values[row]!] ?? ''
  }

  // marked has the tags or the notes of the trials; undefined if no trial has any.
  marked(name: 'tags' | 'note'): Column | undefined {
    const c = this.byName.get(name)
    return c?.of === 'trial' ? c : undefined // a parameter may have the name
  }

  tags(row: number): string[] {
    const c = this.marked('tags')
    return (c?.texts?.[c.values[row]!] ?? '').split(' ').filter(Boolean)
  }

  // tag shows other tags of a trial, once they are recorded. The first tag of a sweep makes the column.
  readonly tag = (index: number, tags: string[]): void => {
    let c = this.marked('tags')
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
    c.values[this.row(index)] = place(c, tags.join(' '))
    this.tell('data')
  }

  // failed has a 1 for each trial that failed or was cancelled.
  get failed(): Uint8Array {
    if (this.fails) return this.fails
    const out = new Uint8Array(this.rows)
    const { texts = [], values } = this.column('state')
    const bad = texts.map((t) => Number(t === 'failed' || t === 'cancelled'))
    if (bad.includes(1)) for (let r = 0; r < this.rows; r++) out[r] = bad[values[r]!] ?? 0
    return (this.fails = out)
  }

  // barred has a 1 for each trial that is never among the best, whatever its value: it failed, diverged, or breaks a metric constraint.
  get barred(): Uint8Array {
    if (this.bars) return this.bars
    const [best, last, limited] = [this.best.values, this.last?.values, this.limits !== undefined] // once, not for each of a million trials
    return (this.bars = this.failed.map(
      (bad, row) =>
        bad ||
        Number(
          (last && last[row]! - last[row]! !== 0 && best[row]! - best[row]! === 0) ||
            (limited && this.breaks(row) !== ''),
        ),
    ))
  }

  // rampOf is the color scale of a column, or of the objective. That of the objective begins where a twentieth of the trials is worse,
  // or at their fence: otherwise a few very bad trials would make all others look alike.
  rampOf(by?: Column): Ramp {
    const c = by ?? this.best
    const v = c.values
    let [from, to] = extent(v, this.rows)
    let beyond = false
    if (!by) {
      const { barred } = this
      const good = this.order().filter((r) => v[r]! - v[r]! === 0 && barred[r] === 0)
      from = v[good[Math.ceil(good.length * 0.95) - 1]!]!
      to = v[good[0]!]!
      const limit = fence(Float64Array.from(good, (r) => v[r]!))
      if (limit !== undefined && Math.abs(limit - to) < Math.abs(from - to)) from = limit
      beyond = from !== v[good[good.length - 1]!]
    }
    const log = from > 0 && to > 0 && (c.log ?? (Math.max(from / to, to / from) >= 10 && isGeometric(v, this.rows)))
    const on = (x: number) => (log ? Math.log(x) : x)
    const [low, width] = [on(from), on(to) - on(from)]
    return { from, to, beyond, at: (x) => (width === 0 ? 1 : Math.min(1, Math.max(0, (on(x) - low) / width))) }
  }

  // shade has the place of each row on the color scale, from 0 to 1; -1 if the trial has no value or is barred.
  get shade(): Float32Array {
    if (this.shades) return this.shades
    const out = new Float32Array(this.rows).fill(-1)
    const by = this.byName.get(this.color)
    if (!by && this.objective === '') return (this.shades = out.fill(0.6)) // no trial is better than another
    if (by?.texts) {
      const last = Math.max(1, by.texts.length - 1)
      for (let r = 0; r < this.rows; r++) if (by.values[r]! >= 0) out[r] = by.values[r]! / last
      return (this.shades = out)
    }
    const v = (by ?? this.best).values
    const left = by ? new Uint8Array(this.rows) : this.barred
    if (this.color !== byRank) {
      const { at } = this.rampOf(by)
      for (let r = 0; r < this.rows; r++) if (v[r]! - v[r]! === 0 && left[r] === 0) out[r] = at(v[r]!)
      return (this.shades = out)
    }
    const sorted = this.order()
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
    return (this.shades = out)
  }

  // having leaves out the trials of sweeps in which no trial has the metric.
  having(metric: string, trials: number[]): number[] {
    const places = this.places
    if (!places) return trials
    const known = new Set<number>()
    for (const c of this.columns) {
      if (c.label === metric && (c.of === 'metric' || c.of === 'best'))
        for (let r = 0; r < this.rows; r++) if (c.values[r] === c.values[r]) known.add(places[r]!)
    }
    return trials.filter((t) => known.has(places[this.row(t)]!))
  }

  // index is the number of a trial on this page.
  index(row: number): number {
    const i = this.column('index').values[row]!
    return this.places ? numberOf(this.places[row]!, i) : i
  }

  row(index: number): number {
    return this.rowOf ? (this.rowOf.get(index) ?? -1) : index < this.rows ? index : -1
  }

  state(row: number): string {
    const c = this.column('state')
    return c.texts?.[c.values[row]!] ?? ''
  }

  text(c: Column, row: number): string {
    return this.format(c, c.values[row]!)
  }

  format(c: Column, v: number): string {
    return c.texts ? (textsOf(c)![v] ?? '–') : this.formatOf(c)(v)
  }

  // formatOf is the format of a column's numbers. Choices are written as in the sweep file, and results with as many digits as tell the
  // best ten trials apart.
  private formatOf(c: Column): (v: number) => string {
    let format = this.formats.get(c)
    if (format) return format
    if (c.choices) format = (v) => number(v, 6)
    else {
      const shown = times(c.values, c.factor)
      const text =
        c.of === 'metric' || c.of === 'best'
          ? telling(
              shown,
              Array.from(this.order().subarray(0, 10), (row) => shown[row]!),
              this.rows,
            )
          : alike(shown, this.rows)
      format = (v) => text(v * (c.factor ?? 1))
    }
    this.formats.set(c, format)
    return format
  }

  // order returns all rows, sorted by a column. Without a column, the best trials are first and barred trials last.
  private order(by?: Column, down = false): Int32Array {
    const key = by ? `${down} ${by.name}` : ''
    let rows = this.orders.get(key)
    if (!rows) {
      rows = by
        ? orderOf(by.values, this.rows, down)
        : this.objective === ''
          ? Int32Array.from({ length: this.rows }, (_, i) => i)
          : this.barredLast(orderOf(this.best.values, this.rows, this.maximize))
      this.orders.set(key, rows)
    }
    return rows
  }

  private barredLast(rows: Int32Array): Int32Array {
    const barred = this.barred
    if (!barred.includes(1)) return rows
    const out = new Int32Array(rows.length)
    let n = 0
    for (const bad of [0, 1]) for (const row of rows) if (barred[row] === bad) out[n++] = row
    return out
  }

  // ranked returns the rows that pass, sorted by a column. Without a column, the best trials are first.
  ranked(by?: Column, down = false): Int32Array {
    const key = by ? `${down} ${by.name}` : ''
    const old = this.rankings.get(key)
    if (old?.version === this.version) return old.rows
    const rows = new Int32Array(this.passing)
    let n = 0
    for (const row of this.order(by, down)) if (this.mask[row]) rows[n++] = row
    this.rankings.set(key, { version: this.version, rows })
    return rows
  }

  // preview applies an expression at once if the page can evaluate it, and reports whether it could.
  preview(where: string): boolean {
    this.wanted = where
    const found = where.trim() === '' ? null : compared(where, this.byName, this.rows)
    if (!found && where.trim() !== '') return false
    this.pass(found)
    return true
  }

  // match lets the coordinator evaluate an expression, and applies the result. If the expression is wrong, the error says why.
  async match(where: string): Promise<void> {
    if (where.trim() === '') return this.pass(null)
    const { header, data } = await numbers<{ rows: number }>(sweepPath(this.sweep) + '/match' + query({ where }))
    if (where !== this.wanted) return // the user has typed more in the meantime
    const found = new Uint8Array(this.rows)
    for (let i = 0; i < header.rows; i++)
      found[this.row(this.places ? numberOf(data[header.rows + i]!, data[i]!) : data[i]!)] = 1
    this.pass(found)
  }

  private pass(found: Uint8Array | null): void {
    const old = this.matched
    if (old === found || (old?.length === found?.length && old?.every((v, i) => v === found![i]))) return
    this.matched = found
    this.refilter()
  }

  brush(name: string, range: Range | null): void {
    if (range) this.brushes.set(name, range)
    else this.brushes.delete(name)
    this.refilter()
  }

  private refilter(): void {
    this.sift()
    this.tell('filter')
  }

  private sift(): void {
    if (this.mask.length < this.rows) this.mask = new Uint8Array(this.rows)
    const mask = this.mask
    mask.fill(this.matched ? 0 : 1, 0, this.rows)
    if (this.matched) mask.set(this.matched.subarray(0, this.rows)) // newer rows do not pass until the coordinator has evaluated them
    for (const [name, { low, high }] of this.brushes) {
      const v = this.byName.get(name)?.values
      if (!v) continue
      for (let i = 0; i < this.rows; i++) if (!(v[i]! >= low && v[i]! <= high)) mask[i] = 0
    }
    if (this.whole)
      this.kinds.forEach((kind, i) => {
        if (kind === Kind.stopped) mask[i] = 0
      })
    for (const t of this.hidden) if (this.row(t) >= 0) mask[this.row(t)] = 0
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

  // compareAt lets the views compare all trials at the last step that all have reached, or again by their best values.
  async compareAt(same: boolean): Promise<void> {
    if (same === (this.level !== null)) return
    const steps = this.lastStep?.values.subarray(0, this.rows).filter((v) => v >= 0)
    if (same && !steps?.length) return
    if (this.level) {
      this.columns.splice(this.columns.indexOf(this.level), 1)
      this.byName.delete(this.level.name)
      this.brush(this.level.name, null)
      this.level = null
    }
    if (same) {
      const { header, data } = await numbers<Header>(
        `${sweepPath(this.sweep)}/columns${query({ step: Math.min(...steps!) })}`,
      )
      const c: Column = {
        ...header.columns[0]!,
        label: `${called(this.objective)} at ${stepName()} ${Math.min(...steps!)}`,
        factor: factorOf(this.objective),
        values: data,
        goal: this.maximize ? 'maximize' : 'minimize',
        worst: this.maximize ? 'low' : 'high',
      }
      if (header.rows !== this.rows) return // the sweep goes on
      this.columns.push((this.level = c))
      this.byName.set(c.name, c)
    }
    this.tell('data')
  }

  // leaveStopped says whether the views leave out trials that were stopped early.
  leaveStopped(out: boolean): void {
    if (out === this.whole) return
    this.whole = out
    this.refilter()
  }

  // expression returns the whole filter, with its brushes and the hidden trials, in the language of the command line.
  expression(where: string): string {
    const parts = where.trim()
      ? [this.brushes.size + this.hidden.size + Number(this.whole) ? `(${where.trim()})` : where.trim()]
      : []
    if (this.whole) parts.push('not (class == "stopped")')
    for (const [name, range] of this.brushes) parts.push(this.rangeText(name, range))
    const hidden = new Map<string, number[]>()
    for (const t of this.hidden) {
      const { sweep, index } = trialOf(this.sweep, t)
      hidden.set(sweep, [...(hidden.get(sweep) ?? []), index])
    }
    for (const [sweep, list] of hidden)
      parts.push(
        `not (${isJoint(this.sweep) ? `sweep == ${JSON.stringify(sweep)} && ` : ''}index in [${list.join(', ')}])`,
      )
    return parts.join(' && ')
  }

  rangeText(name: string, { low, high }: Range): string {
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
    const least = (v = Number(low.toPrecision(6))) => (v <= low ? v : low)
    const most = (v = Number(high.toPrecision(6))) => (v >= high ? v : high)
    if (low === high) return `${name} == ${low}`
    if (low === -Infinity) return `${name} <= ${most()}`
    if (high === Infinity) return `${name} >= ${least()}`
    return `${name} >= ${least()} && ${name} <= ${most()}`
  }

  colorBy(name: string): void {
    if (name === this.color) return
    this.color = name
    this.shades = null
    this.tell('filter')
  }

  setHover(row: number): void {
    if (row === this.hover) return
    this.hover = row
    this.tell('hover')
  }

  toggle(row: number): void {
    const index = this.index(row)
    if (!this.selected.delete(index)) this.selected.add(index)
    this.tell('select')
  }

  select(indices: number[]): void {
    this.selected = new Set(indices)
    this.tell('select')
  }

  // update replaces or adds rows. It returns false if a row has a metric without a column, or ended with values that only the coordinator
  // knows. Then the columns have to be loaded again.
  update(rows: Row[]): boolean {
    if (rows.length === 0) return true
    let whole = this.columns.length > 0
    for (const r of rows) whole = this.put(r) && whole
    this.ends = null
    this.sift()
    this.tell('data')
    return whole
  }

  private put(r: Row): boolean {
    let at = this.row(r.index)
    if (at < 0) {
      at = this.rows++
      if (!this.rowOf && at !== r.index) this.rowOf = this.numbered()
      this.rowOf?.set(r.index, at)
      for (const c of this.columns) {
        if (c.values.length >= this.rows) continue
        const longer = new Float64Array(Math.max(64, this.rows * 1.5)).fill(NaN)
        longer.set(c.values)
        c.values = longer
      }
    }
    const params = new Map(flat(r.params))
    let whole = true
    const trial: Record<string, unknown> = { ...r }
    for (const c of this.columns) {
      let v: unknown
      if (c.of === 'parameter') v = params.get(c.label)
      else if (c.of === 'metric') v = known(r.metrics[c.label])
      else if (c.of === 'best') v = known(r.best[c.label])
      else if (c.of === 'at_best') {
        whole &&= !isOver(r.state) || !(c.label in r.metrics) // only the coordinator knows the value
        continue
      } else if (c === this.limits) v = (r.breaks ?? []).join(', ')
      else if (c.of === 'last_step' || c.of === 'start') v = r[c.of]
      else if (c.name in trial) v = trial[c.name]
      else continue
      c.values[at] = place(c, v)
    }
    return whole && Object.keys(r.metrics).every((m) => this.columns.some((c) => c.of === 'metric' && c.label === m))
  }

  // ended counts the trials that have ended. If the coordinator has another count, the page has missed an update.
  ended(): number {
    const c = this.column('state')
    const over = (c.texts ?? []).map((t) => Number(isOver(t)))
    let n = 0
    for (let i = 0; i < this.rows; i++) n += over[c.values[i]!] ?? 0
    return n
  }
}

// configurationsOf numbers the configurations of the trials.
const configurationsOf = once((_: Column, rows: number, m): Int32Array => {
  const others = (m as Model).configuring
  const known = new Map<string, number>()
  return Int32Array.from({ length: rows }, (_, r) => {
    const key = others.map((p) => p.values[r]).join()
    if (!known.has(key)) known.set(key, known.size)
    return known.get(key)!
  })
})

// seedsOf returns how many of the trials that count have the configuration of a trial.
export function seedsOf(model: Model, counts: (row: number) => boolean): (row: number) => number {
  const seed = model.averaged[0]
  if (!seed) return () => 1
  const settings = configurationsOf(model, seed)
  const seeds = new Int32Array(model.rows)
  for (const r of model.shown) if (counts(r)) seeds[settings[r]!]!++
  return (row) => seeds[settings[row]!]!
}

const known = (v: Num | undefined): number | undefined => (v === undefined ? undefined : plainNumber(v))

// place converts a value to the number that a column stores.
function place(c: Column, v: unknown): number {
  if (v === undefined || (v === null && !(c.texts && c.of === 'parameter'))) return NaN
  if (!c.texts) return typeof v === 'number' ? v : NaN
  const text = typeof v === 'string' ? v : JSON.stringify(v)
  const i = c.texts.indexOf(text)
  return i >= 0 ? i : c.texts.push(text) - 1
}
