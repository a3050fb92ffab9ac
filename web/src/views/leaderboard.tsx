// A short list of the best configurations beside the curves, which is also their legend.

import { useMemo } from 'preact/hooks'
import { isMultiSweep, trialLabel, trialPagePath } from '../api/paths'
import { rowColorLookup } from '../draw/paint'
import { type Column, columnTitle } from '../trials/column'
import { useSelection } from '../trials/hooks'
import { labelOf } from '../trials/labels'
import { type LeaderboardEntry, leaderboardEntries } from '../trials/leaderboardentries'
import { type SweepModel, stateOf } from '../trials/model'
import { TrialKind } from '../trials/trials'
import { memo, useRerenderOnTheme } from '../ui/components'
import { decimalsOfMeans, formatCount, formatMetricValue, formatNumber } from '../ui/format'
import { Link } from '../ui/link'

const maxParameters = 4 // of a row; its tooltip has all of them
const maxInlineCharacters = 20 // in a narrow card, a longer description has a line of its own

// Rows with many parameters take several lines.
const maxEntriesForScreen = (parameters: number): number => (innerWidth < 600 || parameters >= maxParameters ? 8 : 13)

export const Leaderboard = memo(function Leaderboard({ model }: { model: SweepModel }) {
  const selection = useSelection(model)
  useRerenderOnTheme()
  const { kinds, best, budget, baselineResult, multiObjective } = model
  const results = multiObjective ? model.objectives : model.isRankable ? [best] : []
  const isInLink = (c: Column) => isMultiSweep(model.sweep) && c.name === 'sweep'
  const parameters = model.byImportance(model.configurationParameters).filter((c) => !isInLink(c))
  const list = useMemo(
    () => leaderboardEntries(model, maxEntriesForScreen(parameters.length)),
    [model, parameters.length],
  )
  const unlisted = model.leaders.filter((s) => s.front && !list.some((entry) => entry.standing === s)).length
  const means = list.some((s) => s.count > 1)
  const hasGroups = list.some((s) => s.group !== list[0]!.group)
  const factor = best.factor ?? 1
  // The digits must tell the ranked means apart.
  const ci = list.map(({ standing }) => standing?.ranking_ci || standing?.score.ci).find(Boolean)
  const scores = list.map((entry) => (entry.mean ?? NaN) * factor)
  const places = ci && results.length > 0 ? decimalsOfMeans(scores, ci * factor) : null
  const formatResult = (entry: LeaderboardEntry, column: Column) => {
    const mean = multiObjective ? entry.standing?.goals?.[column.label] : entry.mean
    if (mean === undefined || !Number.isFinite(mean)) return model.formatCell(column, entry.row)
    return places === null || multiObjective ? model.format(column, mean) : (mean * factor).toFixed(places)
  }
  // With one seed each, all configurations are contenders, and shading them would say nothing.
  const isContender = ({ standing, group }: LeaderboardEntry) =>
    !multiObjective && standing?.rival && list.some((s) => s.group === group && s.count > 1)
  const color = rowColorLookup(model)
  const stateLabel = (row: number) => {
    if (kinds[row] === TrialKind.stopped) return 'stopped'
    if (stateOf(model, row) !== 'finished') return stateOf(model, row)
    return budget ? `${columnTitle(budget)} ${model.formatCell(budget, row)}` : ''
  }
  const describeTrial = (row: number) => {
    const text = (column: Column) =>
      column.texts || column.choices ? model.formatCell(column, row) : formatNumber(column.values[row]!, 3)
    const values = parameters.filter((c) => text(c) !== '–').map((c) => `${columnTitle(c)}=${text(c)}`)
    const omitted = values.length - maxParameters
    return [stateLabel(row), ...values.slice(0, maxParameters), omitted > 0 ? `+${omitted} more` : ''].filter(Boolean)
  }
  const isLong = (s: LeaderboardEntry) =>
    [s.standing?.remark, ...describeTrial(s.row)].join(' ').length > maxInlineCharacters
  const gainOverBaseline = (entry: LeaderboardEntry) =>
    model.isBaseline(entry.row) || model.comparesAtCommonStep ? NaN : entry.mean - baselineResult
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
      <ol class={list.some(isLong) ? 'long' : undefined} onPointerLeave={() => selection.setHover(-1)}>
        {list.map((s, i) => (
          <li
            key={s.row}
            data-group={hasGroups && s.group && s.group !== list[i - 1]?.group ? s.group : undefined}
            class={[
              s.row === selection.hover && 'hover',
              selection.trials.has(model.trialNumber(s.row)) && 'selected',
              isContender(s) && 'contender',
            ]
              .filter(Boolean)
              .join(' ')}
            title={parameters.map((p) => `${columnTitle(p)} ${model.formatCell(p, s.row)}`).join('\n')}
            onPointerEnter={() => selection.setHover(s.row)}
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
              {s.standing?.remark && (
                <span>
                  <em>{s.standing.remark}</em>
                </span>
              )}
              {describeTrial(s.row).map((part) => (
                <span key={part}>{part}</span>
              ))}
            </small>
            {results.map((c) => (
              <span key={c.name} class="number">
                {formatResult(s, c)}
              </span>
            ))}
            {s.standing?.metric && <span class="number">{formatMetricValue(s.standing.metric, s.mean)}</span>}
            {places !== null && !multiObjective && (
              <small class="interval">
                {s.standing?.score.ci ? `± ${(s.standing.score.ci * factor).toFixed(places)}` : ''}
              </small>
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
      {model.shownCount > list.length && (
        <button class="quiet" onClick={() => document.getElementById('trials')?.scrollIntoView({ block: 'center' })}>
          Show all {formatCount(model.shownCount, 'trial')}
        </button>
      )}
    </section>
  )
})
