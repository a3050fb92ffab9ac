// What the trials of a page say, whatever the filter. The coordinator decides what they mean; this counts and sorts.

import { encodeTrialNumber, isMultiSweep } from '../api/paths'
import { isMeasured } from '../api/trials'
import { distinctValuesIfDiscrete } from '../draw/scale'
import { distinguishingFormatter, formatNumber, uniformFormatter } from '../ui/format'
import { type Column, shortCategoryLabels } from './column'
import { type TrialData } from './data'
import { multiplyAll } from './labels'
import { type Lazy, lazyValuesOf } from './memoize'
import { sortedIndices } from './order'

// TrialKind chooses a trial's mark in all views. The numbers are those of results/trialstate.go.
export const TrialKind = {
  finished: 0,
  stopped: 1,
  running: 2,
  diverged: 3,
  failed: 4,
  short: 5, // it finished with a smaller budget than others
  cancelled: 6,
  noResult: 7,
  pending: 8,
} as const

export class Trials {
  readonly sweep: string
  readonly rows: number
  readonly objective: string
  readonly maximize: boolean
  readonly columns: Column[]
  readonly byName: Map<string, Column>
  readonly parameters: Column[]
  readonly kinds: Float64Array
  readonly kindNames: string[]
  readonly eligible: Float64Array // 0 for a trial that is never among the best, whatever its value
  readonly configurations: Float64Array // equal for the trials of a configuration
  // result has the results of the trials. Without an objective it is the first metric, which ranks nothing.
  readonly result: Column
  readonly best: Column // ranks the trials in the views
  private derived: Lazy

  constructor(readonly data: TrialData) {
    const columnOf = (of: Column['of'], label?: string) =>
      data.columns.find((c) => c.of === of && (label === undefined || c.label === label))
    const facts = [columnOf('kind')!, columnOf('eligible')!, columnOf('configuration')!] as const
    this.sweep = data.sweep
    this.rows = data.rows
    this.objective = data.objective
    this.maximize = data.goal === 'maximize'
    this.columns = data.columns.filter((c) => !facts.includes(c)).concat(data.commonStepColumn ?? [])
    this.byName = new Map(this.columns.map((c) => [c.name, c]))
    this.parameters = this.columns.filter((c) => c.of === 'parameter')
    this.kinds = facts[0].values
    this.kindNames = facts[0].texts!
    this.eligible = facts[1].values
    this.configurations = facts[2].values
    this.result = columnOf('best', data.objective) ?? columnOf('metric') ?? this.column('index')
    this.best = data.commonStepColumn ?? this.result
    this.derived = lazyValuesOf(data)
  }

  // column returns one of the columns that every sweep has.
  column(name: 'index' | 'state' | 'attempts' | 'worker' | 'duration_s' | 'class' | 'error'): Column {
    return this.byName.get(name)!
  }

  // optionalColumn returns a column that some sweeps have. A parameter may have its name.
  optionalColumn(name: 'breaks' | 'tags' | 'note'): Column | undefined {
    return this.columns.find((c) => c.of === 'trial' && c.name === name)
  }

  textOf(column: Column | undefined, row: number): string {
    return column?.texts?.[column.values[row]!] ?? ''
  }

  get lastStep(): Column | undefined {
    return this.columns.find((c) => c.of === 'last_step')
  }

  get startTimes(): Float64Array {
    return this.columns.find((c) => c.of === 'start')!.values
  }

  get comparesAtCommonStep(): boolean {
    return this.best !== this.result
  }

  // objectives has the results that decide which trials are good: one column for each goal.
  get objectives(): Column[] {
    const goals = this.columns.filter((c) => c.goal)
    return goals.length > 1 && !this.comparesAtCommonStep ? goals : [this.best]
  }

  // multiObjective reports whether the best trials are those on a Pareto front. Several sweeps have no common front.
  get multiObjective(): boolean {
    return this.objectives.length > 1 && !isMultiSweep(this.sweep)
  }

  get isRankable(): boolean {
    return this.objective !== '' && this.hasResults
  }

  get hasResults(): boolean {
    return this.derived.get('hasResults', () => this.best.name !== 'index' && this.best.values.some(Number.isFinite))
  }

  get countsByKind(): number[] {
    return this.derived.get('countsByKind', () => {
      const counts = this.kindNames.map(() => 0)
      for (const kind of this.kinds) counts[kind]!++
      return counts
    })
  }

  // isInfeasible reports whether a trial has a result, but violates a metric constraint.
  isInfeasible(row: number): boolean {
    const kind = this.kinds[row]
    return (kind === TrialKind.finished || kind === TrialKind.short) && !this.eligible[row]
  }

  get infeasibleCount(): number {
    return this.derived.get('infeasibleCount', () =>
      this.kinds.reduce((count, _, row) => count + Number(this.isInfeasible(row)), 0),
    )
  }

  parametersWithRole(...roles: Column['role'][]): Column[] {
    return this.parameters.filter((c) => roles.includes(c.role))
  }

  // budget measures the progress of a multi-fidelity search, and is no hyperparameter.
  get budget(): Column | undefined {
    return this.parametersWithRole('budget')[0]
  }

  // averagedParameters has the sources of noise, such as seeds and folds.
  get averagedParameters(): Column[] {
    return this.parametersWithRole('average')
  }

  get configurationParameters(): Column[] {
    return this.parametersWithRole('tune', 'separate', 'compare')
  }

  // hasRepeatedSeeds reports whether several configurations each run with the same few seeds.
  get hasRepeatedSeeds(): boolean {
    const repeats = ({ values }: Column) => !values.includes(NaN) && 2 * new Set(values).size <= this.rows
    return this.configurationParameters.length > 0 && this.averagedParameters.some(repeats)
  }

  // axisParameters has the parameters that are worth an axis. The budget is not, nor is a seed that was drawn at
  // random.
  get axisParameters(): Column[] {
    const isWorthAnAxis = (c: Column) => c.role !== 'budget' && (c.role !== 'average' || distinctValuesIfDiscrete(c))
    return this.parameters.length > 1 ? this.parameters.filter(isWorthAnAxis) : this.parameters
  }

  // metrics has the objective, and then the other measured metrics by relevance.
  get metrics(): Column[] {
    const list = this.columns.filter((c) => c.of === 'metric' && isMeasured(c))
    const order = [this.objective, ...(this.data.metrics ?? []).map((m) => m.name), ...list.map((c) => c.label)]
    return list.sort((a, b) => order.indexOf(a.label) - order.indexOf(b.label))
  }

  // singleValued reports whether each trial has one value of the only objective, so that its curves would be dots.
  get singleValued(): boolean {
    const isScore = this.metrics.some((c) => c.label === this.objective && c.kind === 'score')
    const isPlainSearch = !this.multiObjective && this.parametersWithRole('budget', 'separate', 'compare').length === 0
    return isScore && isPlainSearch && this.rows > 2 && this.countsByKind[TrialKind.stopped] === 0
  }

  // trialNumbers has the number of each trial on this page, which is its index unless there are several sweeps.
  private get trialNumbers(): Float64Array {
    return this.derived.get('trialNumbers', () => {
      const [indices, names, sweep] = [this.column('index').values, this.sweep.split(','), this.byName.get('sweep')]
      if (!isMultiSweep(this.sweep)) return indices
      return indices.map((index, row) => encodeTrialNumber(names.indexOf(this.textOf(sweep, row)), index))
    })
  }

  trialNumber(row: number): number {
    return this.trialNumbers[row]!
  }

  // rowOfTrial returns -1 for a trial that the page does not have.
  rowOfTrial(trial: number): number {
    const { trialNumbers } = this
    if (trialNumbers[trial] === trial) return trial
    return this.derived.get('rows', () => new Map(Array.from(trialNumbers, (t, row) => [t, row]))).get(trial) ?? -1
  }

  // trialsOfSweepsWithMetric leaves out the trials of sweeps in which no trial has the metric.
  trialsOfSweepsWithMetric(metric: string, trials: number[]): number[] {
    if (!isMultiSweep(this.sweep)) return trials
    const sweeps = this.byName.get('sweep')!.values
    const values = this.columns.filter((c) => c.label === metric && (c.of === 'metric' || c.of === 'best'))
    const known = new Set(sweeps.filter((_, row) => values.some((c) => !Number.isNaN(c.values[row]))))
    return trials.filter((t) => known.has(sweeps[this.rowOfTrial(t)]!))
  }

  formatCell(column: Column, row: number): string {
    return this.format(column, column.values[row]!)
  }

  // format writes a recorded value in the unit of its label. Choices are written as in the sweep file, and results with
  // as many digits as tell the best ten trials apart.
  format(column: Column, v: number): string {
    if (column.texts) return shortCategoryLabels(column)![v] ?? '–'
    if (column.choices) return formatNumber(v, 6)
    const formatter = this.derived.get(`format ${column.name}`, () => {
      const shown = multiplyAll(column.values, column.factor)
      if (column.of !== 'metric' && column.of !== 'best') return uniformFormatter(shown)
      const leading = Array.from(this.sortAllRows().subarray(0, 10), (row) => shown[row]!)
      return distinguishingFormatter(shown, leading)
    })
    return formatter(v * (column.factor ?? 1))
  }

  // sortAllRows sorts the rows by a column. Without one, the best trials are first and ineligible trials last.
  sortAllRows(column?: Column, descending = false): Int32Array {
    return this.derived.get(`order ${descending} ${column?.name}`, () => {
      if (column) return sortedIndices(column.values, descending)
      if (this.objective === '') return Int32Array.from(this.kinds.keys())
      const { eligible } = this
      const rows = sortedIndices(this.best.values, this.maximize)
      const [first, last] = [rows.filter((row) => eligible[row]), rows.filter((row) => !eligible[row])]
      rows.set(first)
      rows.set(last, first.length)
      return rows
    })
  }
}
