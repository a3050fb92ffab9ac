// The summary of a sweep: its best configuration, how certain that is, and the effect of each parameter. The
// coordinator computes it.

import { type ComponentChildren, Fragment } from 'preact'
import { useState } from 'preact/hooks'
import { trialPagePath } from '../api/paths'
import {
  type Conclusion,
  type Configuration,
  type Effect,
  type Importances,
  type SummaryLine,
  type Winner,
} from '../api/results'
import { type SweepDetails } from '../api/sweeps'
import { linearScale } from '../draw/scale'
import { sortByImportance } from '../trials/column'
import { labelOf } from '../trials/labels'
import { type SweepModel } from '../trials/model'
import { useRerenderOnChange, useRerenderOnTheme } from '../ui/components'
import { copyText } from '../ui/copy'
import {
  distinguishingFormatter,
  elideCommonAffixes,
  flattenParameters,
  formatCount,
  formatMeanWithMargin,
  formatNumber,
  formatParameterValue,
  formatWithCommas,
  shortestUniqueNames,
} from '../ui/format'
import { Link } from '../ui/link'
import { TextWithCode } from '../ui/textwithcode'
import { ImportanceChart } from './importance'
import { OtherMetrics } from './othermetrics'
import { PartWinnersTable } from './partstable'
import { SearchProgress } from './progress'
import { Scatter } from './scatter'
import { AddSeedsButtons } from './seeds'
import { ConfigurationYaml, ModelDownload } from './winner'

const titleWithPartLabel = (conclusion: Conclusion | null, baseTitle = 'Best configuration'): string =>
  conclusion?.label ? `${baseTitle} for ${conclusion.label}` : baseTitle

// rankedConfigurations returns the configurations that have a result, the best first. It is empty if none can be called
// the best.
function rankedConfigurations(conclusion: Conclusion | null): Configuration[] {
  const configurations = (conclusion?.settings ?? []).filter((s) => s.mean !== null && !s.over)
  const same = configurations.length > 1 && configurations.every((s) => s.mean === configurations[0]!.mean)
  return !conclusion?.goal || same || conclusion.tradeoffs || conclusion.parts ? [] : configurations
}

interface SummaryProps {
  model: SweepModel
  sweep: SweepDetails
  conclusion: Conclusion | null
  winners: Winner[]
  importanceOrder: string[]
}

// Ambiguity about a recorded curve is only a warning.
const isMetricTooAmbiguousForWinner = (sweep: SweepDetails): boolean => sweep.in_doubt && !sweep.may_be?.[0]?.curve

// Summary is the card with the main result.
export function Summary({ model, sweep, conclusion, winners, importanceOrder }: SummaryProps) {
  useRerenderOnChange(model, ['data', 'filter'])
  const configurations = rankedConfigurations(conclusion)
  if (sweep.mixed_results) {
    return (
      <section>
        <h2>Best configuration</h2>
        <p>There is no winner until you rerun the outdated trials or accept the mix, as the warnings say.</p>
      </section>
    )
  }
  if (isMetricTooAmbiguousForWinner(sweep)) {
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
  if (conclusion?.table)
    return (
      <PartWinnersTable
        sweep={model.sweep}
        table={conclusion.table}
        metric={conclusion.metric}
        notes={conclusion.own_notes}
      >
        <AddSeedsButtons sweep={sweep} conclusion={conclusion} />
      </PartWinnersTable>
    )
  if (conclusion?.parts)
    return (
      <section>
        <h2>Best configurations</h2>
        <p>The results for each value of the separate parameters are below.</p>
        {conclusion.own_notes?.map((note) => (
          <p key={note} class="quiet">
            <TextWithCode text={note} />
          </p>
        ))}
      </section>
    )
  if (conclusion?.tradeoffs) {
    return (
      <section>
        <h2>
          {titleWithPartLabel(conclusion, 'Pareto front')}
          <span>
            {formatWithCommas(conclusion.tradeoffs.length)} of {formatCount(conclusion.count, 'configuration')}
          </span>
        </h2>
        <ParetoFrontTable model={model} conclusion={conclusion} />
      </section>
    )
  }
  if (conclusion && configurations.length > 0)
    return (
      <BestConfiguration
        model={model}
        sweep={sweep}
        conclusion={conclusion}
        configurations={configurations}
        importanceOrder={importanceOrder}
        winner={winners.find((w) => w.best_trial === configurations[0]!.best_trial)}
      />
    )
  return (
    <section>
      <h2>{titleWithPartLabel(conclusion)}</h2>
      {conclusion?.answer || conclusion?.for ? (
        <p>{conclusion.answer || 'No trial has a result yet.'}</p>
      ) : (
        <BestTrialSoFar model={model} winner={winners[0]} />
      )}
    </section>
  )
}

// SummaryDetails has the cards below the summary: the progress of a search, and the effects of the parameters.
export function SummaryDetails({
  model,
  sweep,
  conclusion,
  winners,
  importanceOrder,
  importances,
}: SummaryProps & { importances: Importances | null }) {
  useRerenderOnChange(model, ['data', 'filter'])
  useRerenderOnTheme()
  if (!conclusion || sweep.mixed_results || isMetricTooAmbiguousForWinner(sweep)) return null
  if (conclusion.parts) {
    const parts = conclusion.parts.map((part) => (
      <SummaryDetails
        key={part.for}
        model={model}
        sweep={sweep}
        conclusion={part}
        winners={winners}
        importanceOrder={importanceOrder}
        importances={null}
      />
    ))
    return (
      <>
        <div class="answer cards">
          <ImportanceChart importances={importances} />
        </div>
        {conclusion.table?.compared.length ? <FoldedParts>{parts}</FoldedParts> : parts}
      </>
    )
  }
  const configurations = rankedConfigurations(conclusion)
  const effects = configurations.length > 0 || conclusion.tradeoffs ? conclusion.effects.filter((e) => e.sentence) : []
  const short = shortestUniqueNames(conclusion.names)
  const renderCard = (e: Effect) => (
    <EffectCard key={e.parameter} model={model} effect={e} name={short.get(e.parameter) ?? e.parameter} />
  )
  // The importances have a test of their own, which may prove an effect that no pair of values shows.
  const isProven = (name: string) => importances?.parameters.some((p) => p.parameter === name && p.low > 0)
  const hasEffectCards = !conclusion.adaptive && configurations.length > 0
  const unclear = hasEffectCards ? (conclusion.unclear ?? []).filter((name) => !isProven(name)) : []
  const [main, rest] = [effects.slice(0, initialEffectCards), effects.slice(initialEffectCards)]
  return (
    <>
      <div class="answer cards">
        {conclusion.for && (
          <Summary
            model={model}
            sweep={sweep}
            conclusion={conclusion}
            winners={winners}
            importanceOrder={importanceOrder}
          />
        )}
        {conclusion.tradeoffs && <Scatter model={model} importanceOrder={[]} />}
        {configurations.length > 0 &&
          sweep.method !== 'grid' &&
          !conclusion.for &&
          model.rows > 2 &&
          !model.singleValued && <SearchProgress model={model} />}
        {configurations.length > 0 && <ImportanceChart importances={importances} unclear={unclear} />}
        {!conclusion.adaptive && main.map(renderCard)}
      </div>
      {!conclusion.adaptive && rest.length > 0 && (
        <details class="more">
          <summary>
            {formatCount(rest.length, 'other parameter')}:{' '}
            {rest.map((e) => short.get(e.parameter) ?? e.parameter).join(', ')}
          </summary>
          <div class="answer cards">{rest.map(renderCard)}</div>
        </details>
      )}
      {unclear.length > 0 && (
        <p class="quiet unclear">
          Too few trials to estimate the effect of {unclear.map((n) => short.get(n) ?? n).join(', ')}.
        </p>
      )}
    </>
  )
}

// FoldedParts has the cards of the compared values, which mostly repeat the summary's table. Each card sends requests,
// so they exist only while they are shown.
function FoldedParts({ children }: { children: ComponentChildren }) {
  const [isOpen, setOpen] = useState(false)
  return (
    <details class="more" onToggle={(e) => setOpen(e.currentTarget.open)}>
      <summary>Model, configuration and effects for each compared value</summary>
      {isOpen && children}
    </details>
  )
}

// BestTrialSoFar is the best trial before any configuration has a result.
function BestTrialSoFar({ model, winner }: { model: SweepModel; winner: Winner | undefined }) {
  const row = winner?.feasible ? model.rowOfTrial(winner.best_trial) : -1
  if (row < 0) {
    return (
      <p class="quiet">
        {winner && !winner.feasible
          ? 'No trial meets the constraints yet.'
          : model.objective
            ? `No trial has a value of ${labelOf(model.objective)} yet.`
            : 'The sweep file names no metric, so no configuration is the best.'}
      </p>
    )
  }
  return (
    <p class="headline">
      <b>{model.formatCell(model.result, row)}</b> {labelOf(model.objective)}{' '}
      <Link to={trialPagePath(model.sweep, model.trialNumber(row))}>trial {model.trialNumber(row)}</Link>{' '}
      <span class="quiet">so far</span>
    </p>
  )
}

function BestConfiguration({
  model,
  sweep,
  conclusion,
  configurations,
  importanceOrder,
  winner,
}: {
  model: SweepModel
  sweep: SweepDetails
  conclusion: Conclusion
  configurations: Configuration[]
  importanceOrder: string[]
  winner: Winner | undefined
}) {
  const best = configurations[0]!
  const score = conclusion.score!
  const [mean, margin] = formatMeanWithMargin(score.value!, score.ci ?? NaN).split(' ± ')
  const lost = [
    [best.diverged, 'diverged'],
    [best.failed, 'failed'],
    [best.stopped, 'stopped early'],
  ]
    .filter(([n]) => n)
    .map(([n, how]) => `${n} ${how}`)
  const trial = best.best_trial!
  const values = flattenParameters(best.params).filter(([name]) => conclusion.names.includes(name))
  const chips = sortByImportance(
    values.map(([label, v]) => ({ label, v })),
    importanceOrder,
  )
  const short = shortestUniqueNames(values.map(([name]) => name))
  // formatParameter is a value without what all values of the parameter have in common.
  const formatParameter = (name: string, v: unknown) =>
    typeof v === 'number'
      ? formatNumber(v)
      : elideCommonAffixes([
          ...new Set([
            formatParameterValue(v),
            ...configurations.map((s) => formatParameterValue(new Map(flattenParameters(s.params)).get(name))),
          ]),
        ])[0]
  return (
    <section>
      <h2>{titleWithPartLabel(conclusion)}</h2>
      <p class="headline">
        <b>
          {score.ci === null
            ? distinguishingFormatter(configurations.slice(0, 10).map((s) => s.mean!))(score.value!)
            : mean}
        </b>
        {margin && ` ± ${margin}`} {labelOf(conclusion.metric)}
        {best.count === 1 ? (
          <Link to={trialPagePath(model.sweep, trial)}>trial {trial}</Link>
        ) : (
          <span class="quiet"> {formatCount(score.count, score.basis)}</span>
        )}
      </p>
      <p class="chips">
        {chips.map(({ label: name, v }) => (
          <span key={name} title={`${name}=${formatParameterValue(v)}`}>
            {short.get(name)} <b>{formatParameter(name, v)}</b>
          </span>
        ))}
      </p>
      <OtherMetrics others={conclusion.others ?? []} />
      {lost.length > 0 && <p>Of its other trials, {lost.join(', ')}.</p>}
      {conclusion.lines && <SummaryLines lines={conclusion.lines} />}
      <p class="buttons">
        <AddSeedsButtons sweep={sweep} conclusion={conclusion} />
        <button onClick={() => copyText(JSON.stringify(best.params, null, 2))}>Copy parameters</button>
      </p>
      <ModelDownload sweep={sweep.id} index={trial} metric={sweep.metric} reloadKey={conclusion} anySeed />
      {winner && <ConfigurationYaml winner={winner} />}
      {best.count > 1 && (
        <p class="quiet">
          {margin && '± is the 95% confidence interval of the mean.'}
          {model.rowOfTrial(trial) >= 0 && (
            <>
              {' '}
              Best trial: {model.formatCell(model.result, model.rowOfTrial(trial))},{' '}
              <Link to={trialPagePath(model.sweep, trial)}>trial {trial}</Link>.
            </>
          )}
        </p>
      )}
    </section>
  )
}

// SummaryLines shows the coordinator's sentences, so that the page and the terminal agree.
function SummaryLines({ lines }: { lines: SummaryLine[] }) {
  return (
    <dl class="lines">
      {lines.map(({ label, text }, i) => (
        <Fragment key={i}>
          {label !== lines[i - 1]?.label && <dt>{label}</dt>}
          <dd>
            <TextWithCode text={text} />
          </dd>
        </Fragment>
      ))}
    </dl>
  )
}

type ParameterValues = Map<string, unknown> // the parameters of a configuration

const varyingParameters = (names: string[], configurations: ParameterValues[]): string[] =>
  names.filter((n) => new Set(configurations.map((k) => formatParameterValue(k.get(n)))).size > 1)
const formatParameterCells = (name: string, configurations: ParameterValues[]): string[] =>
  elideCommonAffixes(
    configurations.map((k) =>
      typeof k.get(name) === 'number' ? formatNumber(k.get(name) as number, 3) : formatParameterValue(k.get(name)),
    ),
  )

const initialEffectCards = 2 // until the user asks for all

// EffectCard shows what a parameter does.
function EffectCard({ model, effect: e, name }: { model: SweepModel; effect: Effect; name: string }) {
  return (
    <section>
      <h2>{e.sentence.startsWith(e.parameter) ? e.sentence.replace(e.parameter, name) : e.sentence}</h2>
      {e.step ? (
        <p class="quiet">This measures early progress, not the final result.</p>
      ) : (
        e.interacts && <p class="quiet">Each value with its best configuration:</p>
      )}
      <EffectChart
        effect={e}
        ordered={model.parameters.some(
          (p) => (p.label === e.parameter || labelOf(p.label) === e.parameter) && !p.texts,
        )}
      />
    </section>
  )
}

// EffectChart has the mean for each value of a parameter. If parameters interact, the mean misleads, so it has the best
// configuration of each value. A line joins the values only if they have an order.
function EffectChart({ effect, ordered }: { effect: Effect; ordered: boolean }) {
  const levels = effect.levels
    .map((l) => ({ ...l, mean: effect.interacts ? l.best : l.mean }))
    .filter((l) => l.mean !== null)
  const labels = elideCommonAffixes(levels.map((l) => l.label))
  const means = levels.map((l) => l.mean!)
  const y = linearScale(Math.min(...means), Math.max(...means))
  const x = (i: number) => (100 * (i + 0.5)) / levels.length
  const heightPercent = (v: number) => 28 + 60 * y.at(v) // per cent of the height
  const text = formatMeanWithMargin(0, effect.ci ?? NaN).split(' ± ')[1] // means have as many places as the interval
  const places = text?.includes('.') ? text.split('.')[1]!.length : -1
  return (
    <div class="levels">
      {ordered && (
        <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
          <path d={'M' + means.map((m, i) => `${x(i)} ${100 - heightPercent(m)}`).join('L')} />
        </svg>
      )}
      {levels.map((l, i) => [
        <b key={l.label} style={{ left: `${x(i)}%`, bottom: `${heightPercent(l.mean!)}%` }}>
          <span>{places < 0 ? formatNumber(l.mean!) : l.mean!.toFixed(places)}</span>
        </b>,
        <small key={`${l.label} name`} title={l.label} style={{ left: `${x(i)}%`, maxWidth: `${96 / levels.length}%` }}>
          {labels[i]}
        </small>,
      ])}
    </div>
  )
}

// ParetoFrontTable lists the whole Pareto front. A long table scrolls.
function ParetoFrontTable({ model, conclusion }: { model: SweepModel; conclusion: Conclusion }): ComponentChildren {
  const front = conclusion.tradeoffs!
  const frontParameters = front.map((s) => new Map(flattenParameters(s.params)))
  const goals = Object.keys(front[0]!.goals ?? {}).map((name) => ({
    name,
    text: distinguishingFormatter(front.map((s) => s.goals![name]!)),
  }))
  const names = front.length > 1 ? varyingParameters(conclusion.names, frontParameters) : conclusion.names
  const cells = names.map((n) => formatParameterCells(n, frontParameters))
  const short = shortestUniqueNames(conclusion.names)
  return (
    <div class="scroll front" role="region" aria-label={titleWithPartLabel(conclusion, 'Pareto front')} tabIndex={0}>
      <table class="intervals">
        <thead>
          <tr>
            <th>trial</th>
            {goals.map((g) => (
              <th key={g.name}>{labelOf(g.name)}</th>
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
                <Link to={trialPagePath(model.sweep, s.best_trial!)}>trial {s.best_trial}</Link>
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
