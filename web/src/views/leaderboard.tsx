// A short list of the best configurations beside the curves, which is also their legend.

import { trialLabel, trialPagePath } from '../api/paths'
import { rowColorLookup } from '../draw/paint'
import { type Column, columnTitle, sortByImportance } from '../trials/column'
import { labelOf } from '../trials/labels'
import { type LeaderboardEntry, leaderboardEntries } from '../trials/leaderboardentries'
import { type SweepModel, TrialKind } from '../trials/model'
import { useRerenderOnChange, useRerenderOnTheme } from '../ui/components'
import { formatCount, formatNumber } from '../ui/format'
import { Link } from '../ui/link'

const maxParameters = 4 // of a row; its tooltip has all of them

// Rows with many parameters take several lines.
const maxEntriesForScreen = (parameters: number): number => (innerWidth < 600 || parameters >= maxParameters ? 8 : 13)

// remarkOn explains why a row's number may not fit its place.
const remarkOn = ({ configuration: c }: LeaderboardEntry) =>
  c?.score?.basis === 'fresh seed' ? 'fresh seeds' : c?.unchecked ? 'fewer seeds' : c?.undecided && 'distant'

export function Leaderboard({ model, importanceOrder }: { model: SweepModel; importanceOrder: string[] }) {
  useRerenderOnChange(model, ['data', 'filter', 'hover', 'select'])
  useRerenderOnTheme()
  const ranked = model.sortedRows()
  const { kinds, best, budget, tunedParameters: tuned, baselineResult, multiObjective } = model
  const results = multiObjective ? model.objectives : model.isRankable ? [best] : []
  const parameters = sortByImportance(
    tuned.filter((c) => model.configurationParameters.includes(c)),
    importanceOrder,
  )
  const list = leaderboardEntries(model, maxEntriesForScreen(parameters.length))
  const unlisted = model.fronts
    .flat()
    .filter((s) => model.mask[model.rowOfTrial(s.best_trial!)] && !list.some((x) => x.configuration === s)).length
  const means = list.some((s) => s.count > 1)
  // The summary has applied the factor.
  const meanOf = ({ configuration: c, mean }: LeaderboardEntry) =>
    c?.score?.value ?? c?.mean ?? mean * (best.factor ?? 1)
  const ciOf = (entry?: LeaderboardEntry) => (entry?.configuration?.score ?? entry?.configuration)?.ci
  const ci = list[0]?.configuration?.ci || ciOf(list[0]) // the digits must tell the ranked means apart
  const places = ci ? Math.min(9, Math.max(0, 1 - Math.floor(Math.log10(ci)))) : null
  const formatResult = (entry: LeaderboardEntry, column: Column) => {
    const mean = multiObjective ? entry.configuration?.goals?.[column.label] : meanOf(entry)
    if (mean === undefined || !Number.isFinite(mean)) return model.formatCell(column, entry.row)
    return places === null || multiObjective ? model.format(column, mean / (column.factor ?? 1)) : mean.toFixed(places)
  }
  // With one seed each, all configurations are contenders, and shading them would say nothing.
  const isContender = (entry: LeaderboardEntry) => !multiObjective && means && entry.configuration?.rival
  const color = rowColorLookup(model)
  const stateLabel = (row: number) => {
    if (kinds[row] === TrialKind.stopped) return 'stopped'
    if (kinds[row] === TrialKind.diverged) return 'diverged'
    if (model.state(row) !== 'finished') return model.state(row)
    if (model.isBaseline(row)) return 'baseline'
    if (model.violatedConstraints(row)) return 'infeasible'
    return budget ? `${columnTitle(budget)} ${model.formatCell(budget, row)}` : ''
  }
  const describeTrial = (row: number) => {
    const text = (column: Column) =>
      column.texts || column.choices ? model.formatCell(column, row) : formatNumber(column.values[row]!, 3)
    const values = parameters.filter((c) => c !== budget && text(c) !== '–').map((c) => `${columnTitle(c)}=${text(c)}`)
    const omitted = values.length - maxParameters
    return [stateLabel(row), ...values.slice(0, maxParameters), omitted > 0 ? `+${omitted} more` : '']
      .filter(Boolean)
      .map((part) => <span key={part}>{part}</span>)
  }
  const gainOverBaseline = (entry: LeaderboardEntry) =>
    model.isBaseline(entry.row) || model.comparesAtCommonStep
      ? NaN
      : meanOf(entry) / (best.factor ?? 1) - baselineResult
  return (
    <section class="figure leaderboard" aria-label="Leaderboard">
      <header>
        <h2>Leaderboard</h2>
        {results.length > 0 && (
          <small class="quiet">
            {results.map((c) => (means ? `mean ${labelOf(c.label)}` : columnTitle(c))).join(', ')}
            {Number.isFinite(baselineResult) && ', vs. baseline'}
          </small>
        )}
      </header>
      <ol onPointerLeave={() => model.setHover(-1)}>
        {list.map((s) => (
          <li
            key={s.row}
            class={[
              s.row === model.hover && 'hover',
              model.selected.has(model.trialNumber(s.row)) && 'selected',
              isContender(s) && 'contender',
            ]
              .filter(Boolean)
              .join(' ')}
            title={parameters.map((p) => `${columnTitle(p)} ${model.formatCell(p, s.row)}`).join('\n')}
            onPointerEnter={() => model.setHover(s.row)}
          >
            <i class={model.isBaseline(s.row) ? 'line dashed' : 'line'} style={{ color: color(s.row) }} />
            <Link
              to={trialPagePath(model.sweep, model.trialNumber(s.row))}
              {...(s.count > 1 && { title: `The best of this configuration's ${formatCount(s.count, 'trial')}` })}
            >
              {trialLabel(model.sweep, model.trialNumber(s.row))}
              {s.count > 1 && ` +${s.count - 1}`}
            </Link>
            <small>
              {remarkOn(s) && (
                <span>
                  <em>{remarkOn(s)}</em>
                </span>
              )}
              {describeTrial(s.row)}
            </small>
            {results.map((c) => (
              <span key={c.name} class="number">
                {formatResult(s, c)}
              </span>
            ))}
            {places !== null && !multiObjective && (
              <small class="interval">{ciOf(s) ? `± ${ciOf(s)!.toFixed(places)}` : ''}</small>
            )}
            {Number.isFinite(baselineResult) && (
              <small class="number gain">
                {Number.isFinite(gainOverBaseline(s)) &&
                  (gainOverBaseline(s) > 0 ? '+' : '') + model.format(best, gainOverBaseline(s))}
              </small>
            )}
          </li>
        ))}
      </ol>
      {list.some(isContender) && <p class="note">Shaded: contenders, which may be as good as the best.</p>}
      {unlisted > 0 && <p class="quiet">{formatCount(unlisted, 'more configuration')} on the Pareto front</p>}
      {ranked.length > list.length && (
        <button class="quiet" onClick={() => document.getElementById('trials')?.scrollIntoView({ block: 'center' })}>
          Show all {formatCount(ranked.length, 'trial')}
        </button>
      )}
    </section>
  )
}
