// The summary of a sweep: its best configuration, how certain that is, and the effect of each parameter. The coordinator computes it.

import { type ComponentChildren, Fragment } from 'preact'
import {
  type Answer,
  type Effect,
  type Importances,
  type Line,
  type Setting,
  type SweepDetails,
  type Winner,
  trialPath,
} from './api'
import { byImportance } from './column'
import { apart, flat, number, plural, shortNames, telling, value, whole, within } from './format'
import { ImportanceChart } from './importance'
import { called, factorOf } from './labels'
import { Link } from './link'
import { type Model } from './model'
import { OtherMetrics } from './others'
import { useChanges, useTheme } from './parts'
import { Parts } from './partstable'
import { SearchProgress } from './progress'
import { Prose } from './prose'
import { linear } from './scale'
import { Scatter } from './scatter'
import { SeedButtons } from './seeds'
import { Configuration, ModelDownload } from './winner'

const title = (found: Answer | null, text = 'Best configuration') =>
  found?.label ? `${text} for ${found.label}` : text

// ranking returns the configurations that have a result, the best first. It is empty if none can be called the best.
function ranking(found: Answer | null): Setting[] {
  const settings = (found?.settings ?? []).filter((s) => s.mean !== null && !s.over)
  const same = settings.length > 1 && settings.every((s) => s.mean === settings[0]!.mean)
  return !found?.goal || same || found.tradeoffs || found.parts ? [] : settings
}

interface Props {
  model: Model
  sweep: SweepDetails
  found: Answer | null
  winners: Winner[]
  important: string[]
}

// A doubt about a recorded curve is only a warning.
const withholdsWinner = (sweep: SweepDetails): boolean => sweep.in_doubt && !sweep.may_be?.[0]?.curve

// Summary is the card with the main result.
export function Summary({ model, sweep, found, winners, important }: Props) {
  useChanges(model, ['data', 'filter'])
  const settings = ranking(found)
  if (withholdsWinner(sweep)) {
    return (
      <section>
        <h2>Best configuration</h2>
        <p>
          The metric is ambiguous: several printed numbers could be {sweep.metric}. The command{' '}
          <code>swath results {sweep.name}</code> lists the candidates.
        </p>
      </section>
    )
  }
  if (found?.table)
    return (
      <Parts sweep={model.sweep} table={found.table} metric={found.metric} notes={found.own_notes}>
        <SeedButtons sweep={sweep} found={found} />
      </Parts>
    )
  if (found?.parts)
    return (
      <section>
        <h2>Best configurations</h2>
        <p>The results for each value of the separate parameters are below.</p>
        {found.own_notes?.map((note) => (
          <p key={note} class="quiet">
            <Prose text={note} />
          </p>
        ))}
      </section>
    )
  if (found?.tradeoffs) {
    return (
      <section>
        <h2>
          {title(found, 'Pareto front')}
          <span>
            {whole(found.tradeoffs.length)} of {plural(found.count, 'configuration')}
          </span>
        </h2>
        <Tradeoffs model={model} found={found} />
      </section>
    )
  }
  if (found && settings.length > 0)
    return (
      <Best
        model={model}
        sweep={sweep}
        found={found}
        settings={settings}
        important={important}
        winner={winners.find((w) => w.best_trial === settings[0]!.best_trial)}
      />
    )
  return (
    <section>
      <h2>{title(found)}</h2>
      {found?.answer || found?.for ? (
        <p>{found.answer || 'No trial has a result yet.'}</p>
      ) : (
        <SoFar model={model} winner={winners[0]} />
      )}
    </section>
  )
}

// Details has the cards below the summary: the progress of a search, and the effects of the parameters.
export function Details({
  model,
  sweep,
  found,
  winners,
  important,
  importances,
}: Props & { importances: Importances | null }) {
  useChanges(model, ['data', 'filter'])
  useTheme()
  if (!found || withholdsWinner(sweep)) return null
  if (found.parts) {
    const parts = found.parts.map((part) => (
      <Details
        key={part.for}
        model={model}
        sweep={sweep}
        found={part}
        winners={winners}
        important={important}
        importances={null}
      />
    ))
    return (
      <>
        <div class="answer cards">
          <ImportanceChart found={importances} />
        </div>
        {parts}
      </>
    )
  }
  const settings = ranking(found)
  const effects = settings.length > 0 || found.tradeoffs ? found.effects.filter((e) => e.sentence) : []
  const short = shortNames(found.names)
  const card = (e: Effect) => (
    <EffectCard key={e.parameter} model={model} effect={e} name={short.get(e.parameter) ?? e.parameter} />
  )
  const [main, rest] = [effects.slice(0, strips), effects.slice(strips)]
  return (
    <>
      <div class="answer cards">
        {found.for && <Summary model={model} sweep={sweep} found={found} winners={winners} important={important} />}
        {found.tradeoffs && <Scatter model={model} important={[]} />}
        {settings.length > 0 && sweep.method !== 'grid' && !found.for && model.rows > 2 && !model.singleValued && (
          <SearchProgress model={model} />
        )}
        {settings.length > 0 && <ImportanceChart found={importances} />}
        {!found.adaptive && main.map(card)}
      </div>
      {!found.adaptive && rest.length > 0 && (
        <details class="more">
          <summary>
            {plural(rest.length, 'other parameter')}:{' '}
            {rest.map((e) => short.get(e.parameter) ?? e.parameter).join(', ')}
          </summary>
          <div class="answer cards">{rest.map(card)}</div>
        </details>
      )}
      {!found.adaptive && settings.length > 0 && found.unclear?.length ? (
        <p class="quiet unclear">
          Too few trials to estimate the effect of {found.unclear.map((n) => short.get(n) ?? n).join(', ')}.
        </p>
      ) : null}
    </>
  )
}

// SoFar is the best trial before any setting has a result.
function SoFar({ model, winner }: { model: Model; winner: Winner | undefined }) {
  const row = winner?.feasible ? model.row(winner.best_trial) : -1
  if (row < 0) {
    return (
      <p class="quiet">
        {winner && !winner.feasible
          ? 'No trial meets the constraints yet.'
          : model.objective
            ? `No trial has a value of ${called(model.objective)} yet.`
            : 'The sweep file names no metric, so no configuration is the best.'}
      </p>
    )
  }
  return (
    <p class="headline">
      <b>{model.text(model.result, row)}</b> {called(model.objective)}{' '}
      <Link to={trialPath(model.sweep, model.index(row))}>trial {model.index(row)}</Link>{' '}
      <span class="quiet">so far</span>
    </p>
  )
}

function Best({
  model,
  sweep,
  found,
  settings,
  important,
  winner,
}: {
  model: Model
  sweep: SweepDetails
  found: Answer
  settings: Setting[]
  important: string[]
  winner: Winner | undefined
}) {
  const best = settings[0]!
  const fresh = found.settle?.value ?? null
  const stated =
    fresh === null
      ? best
      : { mean: fresh * factorOf(found.metric), ci: found.settle!.ci && found.settle!.ci * factorOf(found.metric) }
  const [mean, around] = within(stated.mean!, stated.ci ?? NaN).split(' ± ')
  const lost = [
    [best.diverged, 'diverged'],
    [best.failed, 'failed'],
    [best.stopped, 'stopped early'],
  ]
    .filter(([n]) => n)
    .map(([n, how]) => `${n} ${how}`)
  const trial = best.best_trial!
  const values = flat(best.params).filter(([name]) => found.names.includes(name))
  const chips = byImportance(
    values.map(([label, v]) => ({ label, v })),
    important,
  )
  const short = shortNames(values.map(([name]) => name))
  // shown is a value without what all values of the parameter have in common.
  const shown = (name: string, v: unknown) =>
    typeof v === 'number'
      ? number(v)
      : apart([...new Set([value(v), ...settings.map((s) => value(new Map(flat(s.params)).get(name)))])])[0]
  return (
    <section>
      <h2>{title(found)}</h2>
      <p class="headline">
        <b>{stated.ci === null ? telling(settings.slice(0, 10).map((s) => s.mean!))(stated.mean!) : mean}</b>
        {around && ` ± ${around}`} {called(found.metric)}
        {best.count === 1 ? (
          <Link to={trialPath(model.sweep, trial)}>trial {trial}</Link>
        ) : (
          <span class="quiet"> {fresh === null ? plural(best.count, 'trial') : 'fresh seeds'}</span>
        )}
      </p>
      <p class="chips">
        {chips.map(({ label: name, v }) => (
          <span key={name} title={`${name}=${value(v)}`}>
            {short.get(name)} <b>{shown(name, v)}</b>
          </span>
        ))}
      </p>
      <OtherMetrics others={found.others ?? []} />
      {lost.length > 0 && <p>Of its other trials, {lost.join(', ')}.</p>}
      {found.lines && <Lines lines={found.lines} />}
      <p class="buttons">
        <SeedButtons sweep={sweep} found={found} />
        <button onClick={() => void navigator.clipboard.writeText(JSON.stringify(best.params, null, 2))}>
          Copy parameters
        </button>
      </p>
      <ModelDownload sweep={sweep.id} index={trial} metric={sweep.metric} stamp={found} anySeed />
      {winner && <Configuration winner={winner} />}
      {best.count > 1 && (
        <p class="quiet">
          {around && '± is the 95% confidence interval of the mean.'}
          {model.row(trial) >= 0 && (
            <>
              {' '}
              Best trial: {model.text(model.result, model.row(trial))},{' '}
              <Link to={trialPath(model.sweep, trial)}>trial {trial}</Link>.
            </>
          )}
        </p>
      )}
    </section>
  )
}

// Lines shows the coordinator's sentences, so that the page and the terminal agree.
function Lines({ lines }: { lines: Line[] }) {
  return (
    <dl class="lines">
      {lines.map(({ label, text }, i) => (
        <Fragment key={i}>
          {label !== lines[i - 1]?.label && <dt>{label}</dt>}
          <dd>
            <Prose text={text} />
          </dd>
        </Fragment>
      ))}
    </dl>
  )
}

type Values = Map<string, unknown> // the parameters of a configuration

const varying = (names: string[], of: Values[]) => names.filter((n) => new Set(of.map((k) => value(k.get(n)))).size > 1)
const cellsOf = (name: string, of: Values[]) =>
  apart(of.map((k) => (typeof k.get(name) === 'number' ? number(k.get(name) as number, 3) : value(k.get(name)))))

const strips = 2 // until the user asks for all

// EffectCard shows what a parameter does.
function EffectCard({ model, effect: e, name }: { model: Model; effect: Effect; name: string }) {
  return (
    <section>
      <h2>{e.sentence.startsWith(e.parameter) ? e.sentence.replace(e.parameter, name) : e.sentence}</h2>
      {e.step ? (
        <p class="quiet">This measures early progress, not the final result.</p>
      ) : (
        e.interacts && <p class="quiet">Each value with its best configuration:</p>
      )}
      <Strip
        effect={e}
        ordered={model.parameters.some((p) => (p.label === e.parameter || called(p.label) === e.parameter) && !p.texts)}
      />
    </section>
  )
}

// Strip has the mean for each value of a parameter. If parameters interact, the mean misleads, so it has the best configuration of each value.
// A line joins the values only if they have an order.
function Strip({ effect, ordered }: { effect: Effect; ordered: boolean }) {
  const levels = effect.levels
    .map((l) => ({ ...l, mean: effect.interacts ? l.best : l.mean }))
    .filter((l) => l.mean !== null)
  const labels = apart(levels.map((l) => l.label))
  const means = levels.map((l) => l.mean!)
  const y = linear(Math.min(...means), Math.max(...means))
  const x = (i: number) => (100 * (i + 0.5)) / levels.length
  const up = (v: number) => 28 + 60 * y.at(v) // per cent of the height
  const text = within(0, effect.ci ?? NaN).split(' ± ')[1] // means have as many places as the interval
  const places = text?.includes('.') ? text.split('.')[1]!.length : -1
  return (
    <div class="levels">
      {ordered && (
        <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
          <path d={'M' + means.map((m, i) => `${x(i)} ${100 - up(m)}`).join('L')} />
        </svg>
      )}
      {levels.map((l, i) => [
        <b key={l.label} style={{ left: `${x(i)}%`, bottom: `${up(l.mean!)}%` }}>
          <span>{places < 0 ? number(l.mean!) : l.mean!.toFixed(places)}</span>
        </b>,
        <small key={`${l.label} name`} title={l.label} style={{ left: `${x(i)}%`, maxWidth: `${96 / levels.length}%` }}>
          {labels[i]}
        </small>,
      ])}
    </div>
  )
}

// Tradeoffs lists the whole Pareto front. A long table scrolls.
function Tradeoffs({ model, found }: { model: Model; found: Answer }): ComponentChildren {
  const front = found.tradeoffs!
  const known = front.map((s) => new Map(flat(s.params)))
  const goals = Object.keys(front[0]!.goals ?? {}).map((name) => ({
    name,
    text: telling(front.map((s) => s.goals![name]!)),
  }))
  const names = front.length > 1 ? varying(found.names, known) : found.names
  const cells = names.map((n) => cellsOf(n, known))
  const short = shortNames(found.names)
  return (
    <div class="scroll front" role="region" aria-label={title(found, 'Pareto front')} tabIndex={0}>
      <table class="intervals">
        <thead>
          <tr>
            <th>trial</th>
            {goals.map((g) => (
              <th key={g.name}>{called(g.name)}</th>
            ))}
            {names.map((n) => (
              <th key={n} title={n}>
                {short.get(n)}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {front.map((s, i) => (
            <tr key={i} title={s.label}>
              <td>
                <Link to={trialPath(model.sweep, s.best_trial!)}>trial {s.best_trial}</Link>
              </td>
              {goals.map((g) => (
                <td key={g.name} class="number">
                  {g.text(s.goals![g.name]!)}
                </td>
              ))}
              {names.map((n, k) => (
                <td key={n}>{cells[k]![i]}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
