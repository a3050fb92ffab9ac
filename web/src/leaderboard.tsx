// A short list of the best configurations beside the curves, which is also their legend.

import { trialName, trialPath } from './api'
import { type Column, byImportance, nameOf } from './column'
import { number, plural } from './format'
import { called } from './labels'
import { Link } from './link'
import { Kind, type Model } from './model'
import { painterOf } from './paint'
import { useChanges, useTheme } from './parts'
import { type Standing, standingsOf } from './standings'

const listed = () => (innerWidth < 600 ? 8 : 13)

export function Leaderboard({ model, important }: { model: Model; important: string[] }) {
  useChanges(model, ['data', 'filter', 'hover', 'select'])
  useTheme()
  const ranked = model.ranked()
  const { kinds, best, budget, tuned, baselineResult, multiObjective } = model
  const results = multiObjective ? model.objectives : model.judged ? [best] : []
  const parameters = byImportance(
    tuned.filter((c) => model.configuring.includes(c)),
    important,
  )
  const list = standingsOf(model, listed())
  const unlisted = model.fronts
    .flat()
    .filter((s) => model.mask[model.row(s.best_trial!)] && !list.some((x) => x.setting === s)).length
  const means = list.some((s) => s.count > 1)
  const meanOf = (s: Standing) => s.setting?.mean ?? s.mean * (best.factor ?? 1) // the summary has applied the factor
  const ci = list[0]?.setting?.ci
  const places = ci ? Math.min(9, Math.max(0, 1 - Math.floor(Math.log10(ci)))) : null
  const valueOf = (s: Standing, c: Column) => {
    const mean = multiObjective ? s.setting?.goals?.[c.label] : meanOf(s)
    if (mean === undefined || !Number.isFinite(mean)) return model.text(c, s.row)
    return places === null || multiObjective ? model.format(c, mean / (c.factor ?? 1)) : mean.toFixed(places)
  }
  // With one seed each, all configurations are contenders, and shading them would say nothing.
  const isContender = (s: Standing) => !multiObjective && means && s.setting?.rival
  const color = painterOf(model)
  const status = (row: number) => {
    if (kinds[row] === Kind.stopped) return 'stopped'
    if (kinds[row] === Kind.diverged) return 'diverged'
    if (model.state(row) !== 'finished') return model.state(row)
    if (model.isBaseline(row)) return 'baseline'
    if (model.breaks(row)) return 'infeasible'
    if (budget) return `${nameOf(budget)} ${model.text(budget, row)}`
    const text = (c: Column) => (c.texts || c.choices ? model.text(c, row) : number(c.values[row]!, 3))
    return parameters
      .filter((c) => text(c) !== '–')
      .map((c) => (
        <span key={c.name}>
          {nameOf(c)}={text(c)}
        </span>
      ))
  }
  const gain = (s: Standing) =>
    model.isBaseline(s.row) || model.levelled ? NaN : meanOf(s) / (best.factor ?? 1) - baselineResult
  return (
    <section class="figure leaderboard" aria-label="Leaderboard">
      <header>
        <h2>Leaderboard</h2>
        {results.length > 0 && (
          <small class="quiet">
            {results.map((c) => (means ? `mean ${called(c.label)}` : nameOf(c))).join(', ')}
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
              model.selected.has(model.index(s.row)) && 'selected',
              isContender(s) && 'contender',
            ]
              .filter(Boolean)
              .join(' ')}
            title={parameters.map((p) => `${nameOf(p)} ${model.text(p, s.row)}`).join('\n')}
            onPointerEnter={() => model.setHover(s.row)}
          >
            <i class={model.isBaseline(s.row) ? 'line dashed' : 'line'} style={{ color: color(s.row) }} />
            <Link
              to={trialPath(model.sweep, model.index(s.row))}
              {...(s.count > 1 && { title: `The best of this configuration's ${plural(s.count, 'trial')}` })}
            >
              {trialName(model.sweep, model.index(s.row))}
              {s.count > 1 && ` +${s.count - 1}`}
            </Link>
            <small>
              {(s.setting?.unchecked || s.setting?.undecided) && (
                <span>
                  <em>{s.setting.unchecked ? 'fewer seeds' : 'distant'}</em>
                </span>
              )}
              {status(s.row)}
            </small>
            {results.map((c) => (
              <span key={c.name} class="number">
                {valueOf(s, c)}
              </span>
            ))}
            {places !== null && !multiObjective && (
              <small class="interval">{s.setting?.ci ? `± ${s.setting.ci.toFixed(places)}` : ''}</small>
            )}
            {Number.isFinite(baselineResult) && (
              <small class="number gain">
                {Number.isFinite(gain(s)) && (gain(s) > 0 ? '+' : '') + model.format(best, gain(s))}
              </small>
            )}
          </li>
        ))}
      </ol>
      {list.some(isContender) && <p class="note">Shaded: contenders, which may be as good as the best.</p>}
      {unlisted > 0 && <p class="quiet">{plural(unlisted, 'more configuration')} on the Pareto front</p>}
      {ranked.length > list.length && (
        <button class="quiet" onClick={() => document.getElementById('trials')?.scrollIntoView({ block: 'center' })}>
          Show all {plural(ranked.length, 'trial')}
        </button>
      )}
    </section>
  )
}
