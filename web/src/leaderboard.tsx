// A short list of the trials of the best configurations beside the curves, which is also their legend.
// Running trials and the baseline are always listed.

import { trialName, trialPath } from './api'
import { nameOf } from './column'
import { whole } from './format'
import { Link } from './link'
import { Kind, type Model } from './model'
import { painterOf } from './paint'
import { useChanges, useTheme } from './parts'

const listed = () => (innerWidth < 600 ? 8 : 13)
const mostRunning = 5

export function Leaderboard({ model }: { model: Model }) {
  useChanges(model, ['data', 'filter', 'hover', 'select'])
  useTheme()
  const ranked = model.ranked()
  const { kinds, best, budget, tuned, baselineResult } = model
  const pinned = model.counts[Kind.running] ? [...ranked.filter((r) => kinds[r] === Kind.running).subarray(0, mostRunning)] : []
  const baseline = model.baseline.size > 0 ? ranked.find((r) => model.isBaseline(r)) : undefined
  const rows = new Set(baseline === undefined ? pinned : [baseline, ...pinned])
  // A multi-fidelity search trains a configuration several times. Only its best run is listed.
  const repeats = (row: number) => budget !== undefined && [...rows].some((r) => kinds[r] !== Kind.running && tuned.every((c) => Object.is(c.values[r], c.values[row])))
  // A lucky seed must not head the list, so the summary's ranking comes first, and the other trials follow by their values.
  const leaders = model.leaders(listed())
  for (const list of [leaders, ranked]) for (let i = 0; i < list.length && rows.size < listed(); i++) if (!repeats(list[i]!)) rows.add(list[i]!)
  const rankOf = (row: number) => (leaders.includes(row) ? leaders.indexOf(row) : leaders.length + ranked.indexOf(row))
  const color = painterOf(model)
  const status = (row: number) => {
    if (kinds[row] === Kind.stopped) return 'stopped'
    if (kinds[row] === Kind.diverged) return 'diverged'
    if (model.state(row) !== 'finished') return model.state(row)
    if (model.isBaseline(row)) return 'baseline'
    if (model.breaks(row)) return 'infeasible'
    if (budget) return `${nameOf(budget)} ${model.text(budget, row)}`
    return tuned.length <= 2 ? tuned.map((c) => model.text(c, row)).join(', ') : ''
  }
  const gain = (row: number) => (model.isBaseline(row) || model.levelled ? NaN : best.values[row]! - baselineResult)
  return (
    <section class="figure leaderboard" aria-label="Leaderboard">
      <header><h2>Leaderboard</h2>{model.judged && <small class="quiet">{nameOf(best)}{Number.isFinite(baselineResult) && ', vs. baseline'}</small>}</header>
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
            {model.judged && <span class="number">{model.text(best, row)}</span>}
            {Number.isFinite(baselineResult) && <small class="number gain">{Number.isFinite(gain(row)) && (gain(row) > 0 ? '+' : '') + model.format(best, gain(row))}</small>}
          </li>
        ))}
      </ol>
      {ranked.length > rows.size && <button class="quiet" onClick={() => document.getElementById('trials')?.scrollIntoView({ block: 'center' })}>Show all {whole(ranked.length)}</button>}
    </section>
  )
}
