// A short list of the trials of the best configurations beside the curves, which is also their legend.
// Running trials and the baseline are always listed.

import { trialName, trialPath } from './api'
import { type Column, byImportance, nameOf } from './column'
import { number, plural, whole } from './format'
import { Link } from './link'
import { Kind, type Model } from './model'
import { painterOf } from './paint'
import { useChanges, useTheme } from './parts'

const listed = () => (innerWidth < 600 ? 8 : 13)
const mostRunning = 5

export function Leaderboard({ model, important }: { model: Model; important: string[] }) {
  useChanges(model, ['data', 'filter', 'hover', 'select'])
  useTheme()
  const ranked = model.ranked()
  const { kinds, best, budget, tuned, baselineResult, multiObjective } = model
  const results = multiObjective ? model.objectives : model.judged ? [best] : []
  const parameters = byImportance(tuned, [...model.dividing.map((c) => c.label), ...important])
  const pinned = model.counts[Kind.running] ? [...ranked.filter((r) => kinds[r] === Kind.running).subarray(0, mostRunning)] : []
  const baseline = model.baseline.size > 0 ? ranked.find((r) => model.isBaseline(r)) : undefined
  const rows = new Set(baseline === undefined ? pinned : [baseline, ...pinned])
  // A multi-fidelity search trains a configuration several times. Only its best run is listed.
  const repeats = (row: number) => budget !== undefined && [...rows].some((r) => kinds[r] !== Kind.running && tuned.every((c) => Object.is(c.values[r], c.values[row])))
  // A lucky seed must not head the list, so the summary's ranking comes first, and the other trials follow by their values.
  const leaders = model.leaders(listed())
  for (const list of [leaders, ranked]) for (let i = 0; i < list.length && rows.size < listed(); i++) if (!repeats(list[i]!)) rows.add(list[i]!)
  const rankOf = (row: number) => (leaders.includes(row) ? leaders.indexOf(row) : leaders.length + ranked.indexOf(row))
  const unlisted = model.fronts.flat().filter((s) => model.mask[model.row(s.best_trial!)] && !rows.has(model.row(s.best_trial!))).length
  const color = painterOf(model)
  const status = (row: number) => {
    if (kinds[row] === Kind.stopped) return 'stopped'
    if (kinds[row] === Kind.diverged) return 'diverged'
    if (model.state(row) !== 'finished') return model.state(row)
    if (model.isBaseline(row)) return 'baseline'
    if (model.breaks(row)) return 'infeasible'
    if (budget) return `${nameOf(budget)} ${model.text(budget, row)}`
    const text = (c: Column) => (c.texts || c.choices ? model.text(c, row) : number(c.values[row]!, 3))
    return parameters.filter((c) => text(c) !== '–').map((c) => <span key={c.name}>{nameOf(c)}={text(c)}</span>)
  }
  const gain = (row: number) => (model.isBaseline(row) || model.levelled ? NaN : best.values[row]! - baselineResult)
  return (
    <section class="figure leaderboard" aria-label="Leaderboard">
      <header><h2>Leaderboard</h2>{results.length > 0 && <small class="quiet">{results.map(nameOf).join(', ')}{Number.isFinite(baselineResult) && ', vs. baseline'}</small>}</header>
      <ol onPointerLeave={() => model.setHover(-1)}>
        {[...rows].map((row) => ({ row, rank: rankOf(row) })).sort((a, b) => a.rank - b.rank).map(({ row }) => (
          <li
            key={row}
            class={(row === model.hover ? 'hover ' : '') + (model.selected.has(model.index(row)) ? 'selected' : '')}
            title={model.parameters.map((p) => `${nameOf(p)} ${model.text(p, row)}`).join('\n')}
            onPointerEnter={() => model.setHover(row)}
          >
            <i class={model.isBaseline(row) ? 'line dashed' : 'line'} style={{ color: color(row) }} />
            <Link to={trialPath(model.sweep, model.index(row))}>{trialName(model.sweep, model.index(row))}</Link>
            <small>{status(row)}</small>
            {results.map((c) => <span key={c.name} class="number">{model.text(c, row)}</span>)}
            {Number.isFinite(baselineResult) && <small class="number gain">{Number.isFinite(gain(row)) && (gain(row) > 0 ? '+' : '') + model.format(best, gain(row))}</small>}
          </li>
        ))}
      </ol>
      {unlisted > 0 && <p class="quiet">{plural(unlisted, 'more configuration')} on the Pareto front</p>}
      {ranked.length > rows.size && <button class="quiet" onClick={() => document.getElementById('trials')?.scrollIntoView({ block: 'center' })}>Show all {whole(ranked.length)}</button>}
    </section>
  )
}
