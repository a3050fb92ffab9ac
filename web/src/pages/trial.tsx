// The page of a trial: its parameters, metrics, output, artifacts and attempts, and the reasons for its state.

import { useLayoutEffect, useState } from 'preact/hooks'
import { type ProgressUpdate, useEventStream } from '../api/events'
import { useFetchedJson } from '../api/hooks'
import { queryString, sweepApiPath } from '../api/paths'
import { RefusedError, getJsonWhenOnline, postAndDispatchChanged, userMayChangeSweepOf } from '../api/requests'
import { type SweepDetails } from '../api/sweeps'
import { delayBackgroundRequests, useThrottledRequest } from '../api/throttle'
import { type TrialDetails, type TrialRow, hasEnded, isMeasured, parseNumberOrNaN } from '../api/trials'
import { displayFactorOf, labelOf, setLabels } from '../trials/labels'
import { ErrorMessage, NameValueList, TrialStateBadge } from '../ui/components'
import { ConfirmButton } from '../ui/confirm'
import { copyText } from '../ui/copy'
import { flattenParameters, formatDuration, formatNumber, formatParameterValue } from '../ui/format'
import { Link } from '../ui/link'
import { Page } from '../ui/page'
import { RerunButton } from '../ui/rerun'
import { StarButton, TagsAndNoteForm } from '../ui/tags'
import { useUrlParam } from '../ui/url'
import { SweepOwner } from '../ui/users'
import { TrialArtifacts } from '../views/artifacts'
import { MetricCharts, SystemUsageCharts } from '../views/metrics'
import { ModelDownload } from '../views/winner'
import { TrialHistory } from './trialhistory'
import { type LogEvent, TrialOutput, noOutput, withLogEvent } from './trialoutput'

// useTrial follows a trial and the output of one of its attempts.
function useTrial(sweep: string, index: number, attempt: string) {
  const [{ trial, error }, setLoaded] = useState<{ trial?: TrialDetails | undefined; error?: Error }>({})
  const [output, setOutput] = useState(noOutput)
  const [latestEvent, setLatestEvent] = useState<unknown>() // that may have changed the trial
  const load = () =>
    getJsonWhenOnline<TrialDetails>(`${sweepApiPath(sweep)}/trials/${index}`).then(
      (trial) => {
        setLabels(trial.labels, [trial])
        setLoaded({ trial })
      },
      (error: Error) => setLoaded((old) => ({ trial: isNotFound(error) ? undefined : old.trial, error })),
    )
  useThrottledRequest(load, [latestEvent], 50, 'points')
  useLayoutEffect(() => setOutput(noOutput), [attempt])
  const followed = error && isNotFound(error) ? { quiet: 'true' } : { sweep, log: `${sweep}/${index}`, attempt }
  const connection = useEventStream('/api/events' + queryString(followed), {
    again: setLatestEvent,
    sweep: (data) => {
      const update = data as ProgressUpdate
      delayBackgroundRequests(update.rest, update.ended)
      setLatestEvent(update)
    },
    log: (data) => setOutput((old) => withLogEvent(old, data as LogEvent)),
    'log-error': (data) => {
      setOutput((old) => ({ ...old, error: (data as { error: string }).error }))
      setLatestEvent(data) // the sweep may have been removed
    },
  })
  return { trial, error, output, connection, load }
}

const isNotFound = (error: Error): boolean => error instanceof RefusedError && error.status === 404

function NoTrial({ error }: { error: Error | undefined }) {
  if (!error) return <p class="empty">Loading…</p>
  if (!isNotFound(error)) return <ErrorMessage error={error.message} />
  return (
    <p class="empty" role="alert">
      This trial does not exist, or its sweep was removed. <Link to="/">All sweeps</Link>
    </p>
  )
}

export function TrialPage({ sweep, index }: { sweep: string; index: number }) {
  const [attempt, setAttempt] = useUrlParam('attempt', '')
  const { trial, error, output, connection, load } = useTrial(sweep, index, attempt)
  const { by: owner, trainer } = useFetchedJson<SweepDetails>(sweepApiPath(sweep), connection.state) ?? {}
  const path: [string, string][] = [
    [sweep, `/sweep/${encodeURIComponent(sweep)}`],
    [`trial ${index}`, `/sweep/${encodeURIComponent(sweep)}/${index}`],
  ]
  if (!trial)
    return (
      <Page breadcrumbs={path} connection={connection}>
        <NoTrial error={error} />
      </Page>
    )
  const t = trial.trial
  const state = t?.state
  const objective = trial.metrics.find((m) => t && m.name in t.best)?.name
  const ended = state && hasEnded(state)
  const stopped = trial.state === 'stopped early'
  const measured = trial.metrics.filter(isMeasured)
  const settings = trial.metrics.filter((m) => m.kind === 'setting')
  // The curves of a trial that has ended are not loaded again for every event of its sweep.
  const curvesKey = ended ? JSON.stringify([trial.attempts, trial.metrics, trial.labels]) : trial
  const editable = connection.editable && userMayChangeSweepOf(owner)
  return (
    <Page
      breadcrumbs={path}
      connection={connection}
      actions={
        connection.state === 'live' && userMayChangeSweepOf(owner) && state && !ended ? (
          <ConfirmButton
            owner={owner}
            title="Stop"
            action="Stop"
            text={
              state === 'running'
                ? `Trial ${index} stops now, and keeps the metrics that it has reported. The sweep keeps running.`
                : `Trial ${index} has not started yet, and will not start unless you rerun it. The sweep keeps running.`
            }
            run={() => postAndDispatchChanged(`${sweepApiPath(sweep)}/stop`, { indices: [index] }).then(load)}
          />
        ) : (
          ended &&
          editable &&
          trainer !== 'imported' && (
            <RerunButton
              sweep={sweep}
              title="Rerun"
              text={`Trial ${index} runs again with the same parameters. The new results replace the old ones.`}
              run={() =>
                postAndDispatchChanged(`${sweepApiPath(sweep)}/rerun`, { indices: [index] })
                  .then(() => setAttempt(''))
                  .then(load)
              }
            />
          )
        )
      }
    >
      <section class="status">
        <h1>Trial {index}</h1>
        {t && (
          <StarButton
            sweep={sweep}
            index={index}
            tags={t.tags ?? []}
            onChange={editable ? () => void load() : undefined}
          />
        )}
        {t ? <TrialStateBadge state={trial.state} /> : <span class="quiet">{trial.state}</span>}
        {t && t.duration_s > 0 && <span>{formatDuration(t.duration_s)}</span>}
        <SweepOwner owner={owner} />
        {t?.worker && <span class="quiet">on {t.worker}</span>}
        {t && <code class="quiet">{t.trial}</code>}
        {stopped && !trial.error && <p class="about">{trial.attempts[0]?.message}</p>}
        {trial.error && (
          <p class={stopped ? 'about' : 'about bad'} title={trial.class}>
            {trial.error}
          </p>
        )}
        {t && <TagsAndNoteForm sweep={sweep} trial={t} reload={editable ? load : undefined} />}
      </section>
      <div class="answer two">
        {t && (
          <section>
            <h2>Parameters</h2>
            <NameValueList
              untruncated
              list={flattenParameters(t.params).map(([k, v]) => [labelOf(k), formatParameterValue(v)])}
            />
            {settings.length > 0 && (
              <p class="quiet">
                Printed settings:{' '}
                {settings.map((m) => `${m.name} ${formatNumber(parseNumberOrNaN(m.last))}`).join(', ')}
              </p>
            )}
          </section>
        )}
        {t && (measured.length > 0 || trial.checkpoints.length > 0) && (
          <section>
            <h2>Results</h2>
            <TrialResultsTable
              last={Object.fromEntries(measured.map((m) => [m.name, m.last]))}
              best={t.best}
              atBest={trial.at_best ?? {}}
              objective={objective ?? ''}
            />
            <ModelDownload
              sweep={sweep}
              index={index}
              metric={Object.keys(t.best).length === 1 ? objective : undefined}
              reloadKey={trial}
            />
          </section>
        )}
      </div>
      <MetricCharts
        sweep={sweep}
        metrics={measured.filter((m) => m.kind === 'curve').map((m) => m.name)}
        indices={[index]}
        reloadKey={curvesKey}
        initialCount={6}
      />
      <SystemUsageCharts sweep={sweep} series={trial.machine} indices={[index]} reloadKey={curvesKey} />
      <TrialArtifacts sweep={sweep} index={index} reloadKey={trial} />
      <TrialOutput
        sweep={sweep}
        index={index}
        details={trial}
        output={output}
        attempt={attempt}
        onAttemptChange={setAttempt}
      />
      {trial.command && (
        <section>
          <header class="head">
            <h2>Command line</h2>
            <button class="quiet" onClick={() => copyText(trial.command!)}>
              copy
            </button>
          </header>
          <pre>{trial.command}</pre>
        </section>
      )}
      <TrialHistory details={trial} />
      {error && <ErrorMessage error={error.message} />}
    </Page>
  )
}

// TrialResultsTable lists the last value of each metric, its best value if that is another one, and its value where the
// objective was best.
function TrialResultsTable({
  last,
  best,
  atBest,
  objective,
}: {
  last: TrialRow['metrics']
  best: TrialRow['best']
  atBest: TrialRow['best']
  objective: string
}) {
  const names = Object.keys(last)
  const columns = [
    { name: 'last', of: last },
    { name: 'best', of: Object.fromEntries(Object.entries(best).filter(([k, v]) => v !== last[k])) },
    { name: `at the best ${labelOf(objective)}`, of: atBest },
  ].filter((c) => Object.keys(c.of).length > 0)
  return (
    <div class="scroll">
      <table class="list results">
        <thead>
          <tr>
            <th />
            {columns.map((c) => (
              <th key={c.name} scope="col">
                {c.name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {names.map((m) => (
            <tr key={m}>
              <th scope="row" title={m}>
                {labelOf(m)}
              </th>
              {columns.map((c) => (
                <td key={c.name}>{m in c.of ? formatNumber(parseNumberOrNaN(c.of[m]) * displayFactorOf(m)) : ''}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
