// What all views of a page share: the trials, seen through the filter and the colors in the address, with the
// coordinator's ranking. A model never changes. Each update of one of these makes a new one.

import { isMultiSweep } from '../api/paths'
import { type Standing, type Standings } from '../api/results'
import { type Column } from './column'
import { type TrialData } from './data'
import { type ShownTrials } from './filter'
import { Lazy } from './memoize'
import { type TrialSelection } from './selection'
import { TrialKind, Trials } from './trials'

// The colors of trials that are no column's, by names that no column has.
export const byObjective = '-'
export const byRank = '-rank'
export const byBest = '-best' // only the best configurations, or those on the Pareto front

export const highlightCount = 5

export interface View {
  shown: ShownTrials
  color: string // empty for the default
  standings: Standings | undefined
  importanceOrder: string[] // names of parameters
  selection: TrialSelection
}

export class SweepModel extends Trials {
  readonly mask: Uint8Array
  readonly shown: Int32Array
  readonly selection: TrialSelection
  readonly color: string
  readonly baseline: Set<number>
  readonly baselineResult: number // NaN if there is none, or one for each dataset
  private viewed = new Lazy()

  constructor(
    data: TrialData,
    readonly view: View,
  ) {
    super(data)
    this.mask = view.shown.mask
    this.shown = view.shown.rows
    this.selection = view.selection
    this.color = view.color || this.defaultColor
    this.baseline = new Set(view.standings?.baseline_trials)
    this.baselineResult = view.standings?.baseline_mean ?? NaN
  }

  // Among thousands of trials, five would be lost, so they get a scale.
  get defaultColor(): string {
    if (isMultiSweep(this.sweep)) return 'sweep'
    return this.multiObjective || (this.isRankable && this.rows <= 1000) ? byBest : byObjective
  }

  get shownCount(): number {
    return this.shown.length
  }

  isBaseline(row: number): boolean {
    return this.baseline.size > 0 && this.baseline.has(this.trialNumber(row))
  }

  // markedRows has the selected trials, and then the one under the pointer.
  get markedRows(): number[] {
    const { trials, hover } = this.selection
    return [...[...trials].map((t) => this.rowOfTrial(t)), hover].filter((row) => row >= 0)
  }

  // leaders has the ranked configurations whose best trial passes. The ranking compares results, not the values at one
  // step.
  get leaders(): Standing[] {
    const all = this.comparesAtCommonStep ? [] : (this.view.standings?.leaders ?? [])
    return all.filter((s) => this.mask[this.rowOfTrial(s.best_trial)])
  }

  // leadingRows has the best trials of the leaders. The parts take turns, so that each winner precedes any runner-up.
  get leadingRows(): number[] {
    return this.leaders.sort((a, b) => a.place - b.place).map((s) => this.rowOfTrial(s.best_trial))
  }

  // byImportance puts first the parameters without which a result means nothing, then the important ones, and seeds
  // last.
  byImportance<T extends Pick<Column, 'label' | 'role'>>(parameters: T[]): T[] {
    const order = [...this.view.importanceOrder, ...parameters.map((c) => c.label)]
    const rank = ({ label, role }: T) =>
      role === 'separate' || role === 'compare' ? -1 : role === 'average' ? order.length : order.indexOf(label)
    return [...parameters].sort((a, b) => rank(a) - rank(b))
  }

  // sortedRows returns the rows that pass, in the order of sortAllRows.
  sortedRows(column?: Column, descending = false): Int32Array {
    return this.viewed.get(`order ${descending} ${column?.name}`, () => {
      const rows = new Int32Array(this.shownCount)
      let count = 0
      for (const row of this.sortAllRows(column, descending)) if (this.mask[row]) rows[count++] = row
      return rows
    })
  }

  // highlightRanks has the rank of each trial's configuration among those with a color, from 0; -1 for all others. The
  // leaders come first, so that the colors agree with the summary. If they are too few, the best other trials follow.
  get highlightRanks(): Int8Array {
    return this.viewed.get('highlightRanks', () => {
      const { configurations, eligible, best } = this
      const ranks = new Map<number, number>()
      const add = (row: number, rank = ranks.size) =>
        ranks.set(configurations[row]!, ranks.get(configurations[row]!) ?? rank)
      if (this.multiObjective) {
        // No configuration on the front is better than another, so all have one color.
        for (const s of this.leaders) if (s.front) add(this.rowOfTrial(s.best_trial), 0)
      } else {
        for (const row of this.leadingRows.slice(0, highlightCount)) add(row)
        for (const row of this.sortedRows()) {
          if (ranks.size === highlightCount) break
          if (eligible[row] && Number.isFinite(best.values[row])) add(row)
        }
      }
      return new Int8Array(this.rows).map((_, row) => ranks.get(configurations[row]!) ?? -1)
    })
  }

  // hasFullResult reports whether a trial counts in means. The others ended badly, or have trained for less long.
  hasFullResult(row: number): boolean {
    const kind = this.kinds[row]
    const isShorter = kind === TrialKind.stopped || kind === TrialKind.short
    const hasTrained = kind === TrialKind.finished || (isShorter && this.comparesAtCommonStep)
    return hasTrained && this.eligible[row] === 1 && Number.isFinite(this.best.values[row])
  }

  // meanOverSeeds averages the trials that pass and share the configuration of one.
  meanOverSeeds(row: number): { mean: number; count: number } {
    const means = this.viewed.get('means', () => {
      const all = new Map<number, { mean: number; count: number }>()
      for (const r of this.averagedParameters.length > 0 ? this.shown.filter((r) => this.hasFullResult(r)) : []) {
        const { mean, count } = all.get(this.configurations[r]!) ?? { mean: 0, count: 0 }
        all.set(this.configurations[r]!, { mean: mean + (this.best.values[r]! - mean) / (count + 1), count: count + 1 })
      }
      return all
    })
    return means.get(this.configurations[row]!) ?? { mean: this.best.values[row]!, count: 1 }
  }
}

// stateOf says how a trial has ended, or what sets it apart from the other finished ones.
export function stateOf(model: SweepModel, row: number): string {
  const kind = model.kinds[row]!
  if (kind === TrialKind.pending) return model.textOf(model.column('state'), row) // it may be waiting on a worker
  if (kind !== TrialKind.finished && kind !== TrialKind.short) return model.kindNames[kind]!
  return model.isBaseline(row) ? 'baseline' : model.isInfeasible(row) ? 'infeasible' : 'finished'
}
