// The page of a sweep: first the results, then the views of its trials.

import { useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { type Revision } from '../api/events'
import { useResponse, useSettledText } from '../api/hooks'
import { queryString, sweepApiPath } from '../api/paths'
import { userMayChangeSweepOf } from '../api/requests'
import { type Conclusion, type Importances, type Winner } from '../api/results'
import { type SweepDetails } from '../api/sweeps'
import { type FilteredTrials, useModel, useModelAfterFigures, useSweeps } from '../trials/hooks'
import { Trials } from '../trials/trials'
import { ErrorMessage } from '../ui/components'
import { formatWithCommas } from '../ui/format'
import { Page, loadingPage } from '../ui/page'
import { PageControls } from '../ui/textwithcode'
import { ResultWarnings } from '../ui/warnings'
import { FailureReasons } from '../views/failures'
import { Summary, SummaryDetails } from '../views/summary'
import { TrialViews, WithFilter } from '../views/trialviews'
import { SweepActions, sweepControls } from './sweepactions'
import { SweepFileEditor } from './sweepfile'
import { SweepStatus } from './sweepstatus'

export function SweepPage({ name }: { name: string }) {
  const { sweeps, data, isBehind, loadedFraction = 0, error, connection, reload } = useSweeps(name)
  const [shownProgress, setShownProgress] = useState<number>() // of the latest revision whose winner was shown
  const [stored] = sweeps
  const { state, editable } = connection
  const sweep = useMemo(
    () => stored && { ...stored, alive: stored.alive && state !== 'ended', editable },
    [stored, state, editable],
  )
  const path: [string, string][] = [[sweep?.name ?? name, `/sweep/${encodeURIComponent(name)}`]]
  if (!sweep) return loadingPage({ breadcrumbs: path, connection }, error)
  return (
    <Page
      breadcrumbs={path}
      connection={connection}
      actions={sweep.editable && userMayChangeSweepOf(sweep.by) && <SweepActions sweep={sweep} />}
    >
      <SweepStatus
        sweep={sweep}
        connection={connection}
        trials={data && new Trials(data)}
        hasResults={data !== undefined && !isBehind && shownProgress === data.revision.progress}
      />
      {error && <ErrorMessage error={error} />}
      {data ? (
        // Nothing that was loaded for an earlier version of the sweep file may stay.
        <WithFilter key={data.revision.settings} data={data}>
          {(trials) => <SweepResults trials={trials} sweep={sweep} onShown={setShownProgress} onTagged={reload} />}
        </WithFilter>
      ) : (
        <LoadingProgress trials={sweep.finished + sweep.failed + sweep.cancelled} loadedFraction={loadedFraction} />
      )}
      <SweepFileEditor sweep={sweep} onSaved={reload} />
    </Page>
  )
}

// LoadingProgress says how far the loading of a large sweep is.
function LoadingProgress({ trials, loadedFraction }: { trials: number; loadedFraction: number }) {
  const now =
    loadedFraction === 0
      ? 'the coordinator is collecting them'
      : loadedFraction < 1
        ? `${Math.round(loadedFraction * 100)} % received`
        : 'drawing'
  return (
    <p class="empty" role="status">
      Loading {trials < 100_000 ? 'the trials…' : `${formatWithCommas(trials)} trials: ${now}`}
    </p>
  )
}

interface SweepResultsProps {
  trials: FilteredTrials
  sweep: SweepDetails
  onShown(progress: number): void
  onTagged(): void
}

function SweepResults({ trials, sweep, onShown, onTagged }: SweepResultsProps) {
  const { revision, objective } = trials.data
  const { expression } = trials.shown
  const where = useSettledText(expression)
  const hasGoal = Object.keys(sweep.goals).length > 0
  const pathOf = (call: string, filter: string, labelled = '') =>
    hasGoal ? `${sweepApiPath(sweep.id)}/${call}${queryString({ where: filter, labelled })}` : ''
  const overallAnswer = useResponse<Conclusion, Revision>(pathOf('answer', '', 'true'), revision, 2000)
  const filteredAnswer = useResponse<Conclusion, Revision>(where && pathOf('answer', where, 'true'), revision, 2000)
  const answer = where ? filteredAnswer : overallAnswer
  const conclusion = answer?.value
  const overallImportances = useResponse<Importances>(objective && pathOf('importance', ''), revision.progress, 2000)
  const importances = useResponse<Importances>(
    objective && where && pathOf('importance', where),
    revision.progress,
    2000,
  )
  // Before the first result, running trials change the leader without changing the summary.
  const winners = useResponse<Winner[]>(pathOf('best', where), conclusion?.answer ? conclusion : trials.data)

  // The order of the parameters ignores the filter, so that an axis stays in its place when the user drags along it.
  // The effects decide it until the importances arrive, and in a sweep that has no single objective.
  const important = [...(overallImportances?.value?.parameters ?? []), ...(overallAnswer?.value?.effects ?? [])]
  const model = useModel(trials, conclusion?.standings, [...new Set(important.map((p) => p.parameter))])
  const textModel = useModelAfterFigures(model)

  // The panels load separately. The page calls the sweep finished only when they agree.
  const isLoading = hasGoal && answer?.path !== pathOf('answer', expression, 'true')
  const hasWinners = !conclusion?.answer || winners?.reloadKey === conclusion
  const isComplete = !hasGoal || (answer?.reloadKey.progress === revision.progress && hasWinners)
  useLayoutEffect(() => {
    if (isComplete) onShown(revision.progress)
  }, [isComplete, revision.progress, onShown])

  const mayChange = sweep.editable === true && userMayChangeSweepOf(sweep.by)
  const summary = { model: textModel, sweep, conclusion, winners: winners?.value }
  return (
    <TrialViews
      model={model}
      textModel={textModel}
      failures={<FailureReasons model={textModel} />}
      warnings={
        <PageControls.Provider value={sweepControls(sweep, mayChange)}>
          {/* The summary already reports an ambiguous metric. */}
          <ResultWarnings warnings={sweep.warnings.filter((w) => !(w.kind === 'ambiguous' && sweep.in_doubt))} />
        </PageControls.Provider>
      }
      onTagged={mayChange ? onTagged : undefined}
      canRerun={mayChange && sweep.trainer !== 'imported' && sweep.state !== 'cancelling'}
      showsTradeoffs={Boolean(conclusion?.tradeoffs ?? conclusion?.parts?.[0]?.tradeoffs)}
      isBuiltIn={Boolean(sweep.trainer)}
      summary={<Summary {...summary} isLoading={isLoading} />}
    >
      <SummaryDetails {...summary} importances={(where ? importances : overallImportances)?.value} />
    </TrialViews>
  )
}
