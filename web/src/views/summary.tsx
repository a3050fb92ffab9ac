// The summary of a sweep: its best configuration, how certain that is, and the effect of each parameter. The
// coordinator computes it.

import { type ComponentChildren, Fragment } from 'preact'
import { useState } from 'preact/hooks'
import { isOffline } from '../api/offline'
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
import { labelOf } from '../trials/labels'
import { type SweepModel } from '../trials/model'
import { memo } from '../ui/components'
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
import { EffectCard } from './effects'
import { ParetoFrontTable } from './front'
import { ImportanceChart } from './importance'
import { OtherMetrics } from './othermetrics'
import { PartWinnersTable } from './partstable'
import { SearchProgress } from './progress'
import { AddSeedsButtons } from './seeds'
import { ConfigurationYaml, ModelDownload } from './winner'

// titleOf says among which trials a configuration is the best.
function titleOf(model: SweepModel, conclusion: Conclusion | undefined, baseTitle = 'Best configuration'): string {
  const among = model.view.shown.expression && ` among ${formatCount(model.shownCount, 'matching trial')}`
  return baseTitle + (conclusion?.label ? ` for ${conclusion.label}` : '') + among
}

// rankedConfigurations returns the configurations that have a result, the best first. It is empty if none can be called
// the best.
function rankedConfigurations(conclusion: Conclusion | undefined): Configuration[] {
  if (!conclusion?.goal || conclusion.tied || conclusion.tradeoffs || conclusion.parts) return []
  return conclusion.settings.filter((s) => s.mean !== null && !s.over)
}

interface SummaryProps {
  model: SweepModel
  sweep: SweepDetails
  conclusion: Conclusion | undefined
  winners: Winner[] | undefined
}

// Ambiguity about a recorded curve is only a warning.
const isMetricTooAmbiguousForWinner = (sweep: SweepDetails): boolean => sweep.in_doubt && !sweep.may_be?.[0]?.curve

// Summary is the card with the main result.
export const Summary = memo(function Summary({ isLoading, ...p }: SummaryProps & { isLoading: boolean }) {
  // The winner for another filter must not pass for that of this one.
  if (!isLoading) return <SummaryCard {...p} />
  return (
    <section aria-busy={!isOffline()}>
      <h2>Best configuration</h2>
      <p>
        {isOffline() && p.model.view.shown.expression ? (
          <TextWithCode text="swath has exited. To rank the matching trials, run `swath ui`." />
        ) : (
          'Loading…'
        )}
      </p>
    </section>
  )
})

function SummaryCard({ model, sweep, conclusion, winners = [] }: SummaryProps) {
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
        title={titleOf(
          model,
          undefined,
          conclusion.table.compared.length > 0 ? 'Comparison after tuning' : 'Best configurations',
        )}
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
        <p>The results are below, for {conclusion.parts.map((part) => part.label).join('; ')}.</p>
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
          {titleOf(model, conclusion, 'Pareto front')}
          <span>
            {formatWithCommas(conclusion.tradeoffs.length)} of {formatCount(conclusion.count, 'configuration')}
          </span>
        </h2>
        <ParetoFrontTable model={model} conclusion={conclusion} title={titleOf(model, conclusion, 'Pareto front')} />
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
        winner={winners.find((w) => w.best_trial === configurations[0]!.best_trial)}
      />
    )
  return (
    <section>
      <h2>{titleOf(model, conclusion)}</h2>
      {conclusion?.answer || conclusion?.for ? (
        <p>{conclusion.answer || 'No trial has a result yet.'}</p>
      ) : (
        <BestTrialSoFar model={model} winner={winners[0]} />
      )}
    </section>
  )
}

// SummaryDetails has the cards below the summary: the progress of a search, and the effects of the parameters.
export const SummaryDetails = memo(DetailCards)

function DetailCards({ importances, ...p }: SummaryProps & { importances: Importances | undefined }) {
  const { model, sweep, conclusion } = p
  if (!conclusion || sweep.mixed_results || isMetricTooAmbiguousForWinner(sweep)) return null
  if (conclusion.parts) {
    const parts = conclusion.parts.map((part) => (
      <DetailCards key={part.for} {...p} conclusion={part} importances={undefined} />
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
    <EffectCard
      key={e.parameter}
      model={model}
      effect={e}
      name={short.get(e.parameter) ?? e.parameter}
      part={conclusion.label}
    />
  )
  // The importances have a test of their own, which may prove an effect that no pair of values shows.
  const isProven = (name: string) => importances?.parameters.some((p) => p.parameter === name && p.low > 0)
  const hasEffectCards = !conclusion.adaptive && configurations.length > 0
  const unclear = hasEffectCards ? (conclusion.unclear ?? []).filter((name) => !isProven(name)) : []
  const [main, rest] = [effects.slice(0, initialEffectCards), effects.slice(initialEffectCards)]
  return (
    <>
      <div class="answer cards">
        {conclusion.for && <SummaryCard {...p} />}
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
      {hasEffectCards &&
        conclusion.effect_notes?.map((note) => (
          <p key={note} class="quiet unclear">
            {note}.
          </p>
        ))}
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
        {model.shownCount === 0 && model.rows > 0
          ? 'No trial matches the filter.'
          : winner && !winner.feasible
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
  winner,
}: {
  model: SweepModel
  sweep: SweepDetails
  conclusion: Conclusion
  configurations: Configuration[]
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
  const chips = model.byImportance(values.map(([label, v]) => ({ label, v })))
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
      <h2>{titleOf(model, conclusion)}</h2>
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

const initialEffectCards = 2 // until the user asks for all
