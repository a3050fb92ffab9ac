// The page of several sweeps: the winners of each, and the views of all their trials together.

import { useContext, useState } from 'preact/hooks'
import { useResponse, useSettledText } from '../api/hooks'
import { queryString, sweepApiPath, trialPagePath } from '../api/paths'
import { getJsonWithRetries, userMayChangeSweepOf } from '../api/requests'
import { type Conclusion, type Winner } from '../api/results'
import { type Sweep } from '../api/sweeps'
import { useThrottledRequest } from '../api/throttle'
import { type FilteredTrials, useModel, useModelAfterFigures, useSweeps } from '../trials/hooks'
import { labelOf } from '../trials/labels'
import { Trials } from '../trials/trials'
import { ErrorMessage } from '../ui/components'
import { formatCount, formatMetricValue } from '../ui/format'
import { Link } from '../ui/link'
import { Page, loadingPage } from '../ui/page'
import { ProgressBar, SweepState } from '../ui/sweepstate'
import { ShowsUsers } from '../ui/users'
import { ResultWarnings } from '../ui/warnings'
import { TrialViews, WithFilter } from '../views/trialviews'
import { describeMean } from '../views/winner'

export function MultiSweepPage({ names }: { names: string }) {
  const { sweeps, data, error, connection, reload } = useSweeps(names)
  const path: [string, string][] = [[names.replaceAll(',', ', '), `/sweep/${encodeURIComponent(names)}`]]
  if (!data) return loadingPage({ breadcrumbs: path, connection }, error)
  const onTagged = connection.editable && sweeps.every((s) => userMayChangeSweepOf(s.by)) ? reload : undefined
  return (
    <Page breadcrumbs={path} connection={connection}>
      {error && <ErrorMessage error={error} />}
      <ResultWarnings
        warnings={sweeps.flatMap((s) => s.warnings.map((w) => ({ ...w, message: `${s.name}: ${w.message}` })))}
      />
      <SweepWinners trials={new Trials(data)} sweeps={sweeps} alive={connection.state === 'live'} />
      <WithFilter key={data.revision.settings} data={data}>
        {(trials) => <JointViews trials={trials} onTagged={onTagged} />}
      </WithFilter>
    </Page>
  )
}

function JointViews({ trials, onTagged }: { trials: FilteredTrials; onTagged: (() => void) | undefined }) {
  const { sweep, revision } = trials.data
  const path = `${sweepApiPath(sweep)}/answer${queryString({ where: useSettledText(trials.shown.expression) })}`
  const model = useModel(trials, useResponse<Conclusion>(path, revision, 2000)?.value?.standings, ['sweep'])
  return <TrialViews model={model} textModel={useModelAfterFigures(model)} onTagged={onTagged} />
}

function SweepWinners({ trials, sweeps, alive }: { trials: Trials; sweeps: Sweep[]; alive: boolean }) {
  const showOwner = useContext(ShowsUsers)
  const [winners, setWinners] = useState<Record<string, Winner[]>>({}) // by the id of the sweep
  const loadWinners = async ({ id }: Sweep) => [id, await getJsonWithRetries<Winner[]>(sweepApiPath(id) + '/best')]
  useThrottledRequest(
    async () => setWinners(Object.fromEntries(await Promise.all(sweeps.map(loadWinners))) as typeof winners),
    [trials.data.revision],
  )
  const comparability = useResponse<{ reasons: string[]; verdict?: string[] }>(
    `${sweepApiPath(trials.sweep)}/comparability`,
    trials.data.revision,
    2000,
  )?.value
  const winnersOf = (sweep: Sweep) => winners[sweep.id]?.filter((w) => w.feasible) ?? []
  const cost = (sweep: Sweep) => (trials.maximize ? -1 : 1) * (winnersOf(sweep)[0]?.score.value ?? NaN)
  const lacksWinner = (sweep: Sweep) => Number(Number.isNaN(cost(sweep)))
  const sorted = [...sweeps].sort(
    (a, b) => lacksWinner(a) - lacksWinner(b) || (trials.isRankable && cost(a) - cost(b)) || 0,
  )
  const heading = trials.isRankable ? labelOf(trials.result.label) : 'winner'
  const formatScore = ({ metric, score }: Winner) =>
    trials.isRankable && metric === trials.objective
      ? trials.format(trials.result, score.value ?? NaN)
      : formatMetricValue(metric, score.value ?? NaN)
  return (
    <section aria-label="Sweeps">
      <header class="head">
        <h1>{sweeps.length} sweeps</h1>
      </header>
      {comparability?.reasons.map((reason) => (
        <p class="about warning" key={reason}>
          <b>Not comparable:</b> {reason}
        </p>
      ))}
      {comparability?.verdict && <p class="about verdict">{comparability.verdict.join(' ')}</p>}
      <div class="scroll">
        <table class="list winners">
          <thead>
            <tr>
              <th>name</th>
              <th>{heading}</th>
              {showOwner && <th>owner</th>}
              <th>state</th>
              <th>trials</th>
            </tr>
          </thead>
          <tbody>
            {sorted.map((s) => (
              <tr key={s.id}>
                <td>
                  <Link to={`/sweep/${encodeURIComponent(s.name)}`}>{s.name}</Link>
                </td>
                <td class="winner" data-label={heading}>
                  {winnersOf(s).length === 0 && (
                    <span class="quiet">{winners[s.id]?.length ? 'no feasible trial' : 'no winner'}</span>
                  )}
                  {winnersOf(s).map((w) => (
                    <div key={w.best_trial}>
                      {w.front_size ? (
                        `${formatCount(w.front_size, 'configuration')} on the Pareto front`
                      ) : (
                        <>
                          <b>{formatScore(w)}</b>{' '}
                          <Link to={trialPagePath(s.name, w.best_trial)}>trial {w.best_trial}</Link>
                        </>
                      )}{' '}
                      <span class="quiet">
                        {[w.for && `for ${w.for}`, !w.front_size && describeMean(w.score)].filter(Boolean).join(', ')}
                      </span>
                    </div>
                  ))}
                </td>
                {showOwner && <td class="owner">{s.by}</td>}
                <td>
                  <SweepState sweep={s} alive={alive} />
                </td>
                <td>
                  <ProgressBar sweep={s} />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </section>
  )
}
