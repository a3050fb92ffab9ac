// The page of several sweeps: the winner of each, and the views of all their trials together.

import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { useEventStream } from '../api/events'
import { sweepApiPath, trialPagePath } from '../api/paths'
import { getJsonWhenOnline, userMayChangeSweepOf } from '../api/requests'
import { type Winner } from '../api/results'
import { type Home, type Sweep, type SweepDetails, type Warning } from '../api/sweeps'
import { Throttle } from '../api/throttle'
import { columnTitle } from '../trials/column'
import { setLabels } from '../trials/labels'
import { SweepModel } from '../trials/model'
import { ErrorMessage, useRerenderOnChange } from '../ui/components'
import { Link } from '../ui/link'
import { Page } from '../ui/page'
import { ProgressBar, SweepState } from '../ui/sweepstate'
import { ShowsUsers } from '../ui/users'
import { ResultWarnings } from '../ui/warnings'
import { restoreViewFromUrl } from '../views/filter'
import { TrialViews } from '../views/trialviews'
import { describeMean } from '../views/winner'

const reloadInterval = 5000 // milliseconds between the requests for new points while a trial runs

export function MultiSweepPage({ names }: { names: string }) {
  const [sweeps, setSweeps] = useState<Sweep[]>([])
  const [warnings, setWarnings] = useState<Warning[]>([])
  const [model, setModel] = useState<SweepModel | null>(null)
  const [error, setError] = useState('')
  const reload = useRef<Throttle | null>(null)
  useEffect(() => {
    let unmounted = false
    Promise.all([...new Set(names.split(','))].map((name) => getJsonWhenOnline<SweepDetails>(sweepApiPath(name))))
      .then(async (list) => {
        const [first] = list
        // Trials of different sweeps are comparable only if they share the objective.
        const shared = list.every((s) => s.metric === first!.metric && s.goal === first!.goal)
        setLabels(Object.assign({}, ...list.map((s) => s.labels)), list)
        const m = new SweepModel(
          list.map((s) => s.name).join(),
          shared ? (first!.metric ?? '') : '',
          first!.goal === 'maximize',
          list.flatMap((s) => s.parameters),
        )
        reload.current = new Throttle(
          () =>
            m.load().then(
              () => setError(''),
              (e: Error) => setError(e.message),
            ),
          1000,
        )
        await reload.current.run()
        restoreViewFromUrl(m)
        if (unmounted) return
        setSweeps(list)
        setWarnings(list.flatMap((s) => s.warnings.map((w) => ({ ...w, message: `${s.name}: ${w.message}` }))))
        setModel(m)
      })
      .catch((e: Error) => setError(e.message))
    return () => {
      unmounted = true
      reload.current?.stop()
    }
  }, [names])
  const connection = useEventStream('/api/events', {
    again: () => reload.current?.schedule(),
    home: (data) => {
      const updated = new Map((data as Home).sweeps.map((s) => [s.id, s]))
      setSweeps((old) => {
        const now = old.map((s) => updated.get(s.id) ?? s)
        if (JSON.stringify(now.map(trialCounts)) !== JSON.stringify(old.map(trialCounts))) reload.current?.schedule()
        return now
      })
    },
  })
  const running = sweeps.some((s) => s.running > 0)
  useEffect(() => {
    if (!running) return
    const timer = setInterval(() => document.hidden || reload.current?.schedule(), reloadInterval)
    return () => clearInterval(timer)
  }, [running])

  const path: [string, string][] = [[names.replaceAll(',', ', '), `/sweep/${encodeURIComponent(names)}`]]
  return (
    <Page breadcrumbs={path} connection={connection}>
      {error && <ErrorMessage error={error} />}
      <ResultWarnings warnings={warnings} />
      {model ? (
        <MultiSweepResults
          model={model}
          sweeps={sweeps}
          alive={connection.state === 'live'}
          editable={connection.editable}
          running={running}
        />
      ) : (
        !error && <p class="empty">Loading…</p>
      )}
    </Page>
  )
}

const trialCounts = (sweep: Sweep): [running: number, finished: number, failed: number, cancelled: number] => [
  sweep.running,
  sweep.finished,
  sweep.failed,
  sweep.cancelled,
]

function MultiSweepResults({
  model,
  sweeps,
  alive,
  editable,
  running,
}: {
  model: SweepModel
  sweeps: Sweep[]
  alive: boolean
  editable: boolean
  running: boolean
}) {
  useRerenderOnChange(model, ['data', 'filter'])
  const showOwner = useContext(ShowsUsers)
  const [best, setBest] = useState(new Map<string, Winner | undefined>()) // by the id of the sweep
  useEffect(() => {
    let unmounted = false
    // Errors are ignored, because the page reports a lost connection.
    Promise.all(
      sweeps.map(
        async (s) =>
          [
            s.id,
            (await getJsonWhenOnline<Winner[]>(sweepApiPath(s.id) + '/best')).slice(0, 1).find((w) => w.feasible),
          ] as const,
      ),
    ).then(
      (list) => {
        if (!unmounted) setBest(new Map(list))
      },
      () => undefined,
    )
    return () => {
      unmounted = true
    }
  }, [model.dataVersion])
  const bestMeanOf = (sweep: Sweep) => best.get(sweep.id)?.score.value ?? NaN
  const sorted = [...sweeps].sort(
    (a, b) => (model.maximize ? bestMeanOf(b) - bestMeanOf(a) : bestMeanOf(a) - bestMeanOf(b)) || 0,
  )
  return (
    <>
      <section aria-label="Sweeps">
        <header class="head">
          <h1>{sweeps.length} sweeps</h1>
          {!model.isRankable && <span class="quiet">They have different objectives, so no trial is the best.</span>}
        </header>
        <div class="scroll">
          <table class="list">
            <thead>
              <tr>
                <th>name</th>
                {showOwner && <th>owner</th>}
                <th>state</th>
                <th>trials</th>
                {model.isRankable && <th>{columnTitle(model.result)}</th>}
                {model.isRankable && <th>trial</th>}
              </tr>
            </thead>
            <tbody>
              {sorted.map((s) => {
                const winner = best.get(s.id)
                return (
                  <tr key={s.id}>
                    <td>
                      <Link to={`/sweep/${encodeURIComponent(s.name)}`}>{s.name}</Link>
                    </td>
                    {showOwner && <td class="owner">{s.by}</td>}
                    <td>
                      <SweepState sweep={s} alive={alive} />
                    </td>
                    <td>
                      <ProgressBar sweep={s} />
                    </td>
                    {model.isRankable && (
                      <td>
                        {winner && (
                          <>
                            <b>{model.format(model.result, bestMeanOf(s))}</b>
                            <span class="quiet"> {describeMean(winner.score)}</span>
                          </>
                        )}
                      </td>
                    )}
                    {model.isRankable && (
                      <td>
                        {winner && <Link to={trialPagePath(s.name, winner.best_trial)}>{winner.best_trial}</Link>}
                      </td>
                    )}
                  </tr>
                )
              })}
            </tbody>
          </table>
        </div>
      </section>
      <TrialViews
        model={model}
        importanceOrder={['sweep']}
        running={running}
        editable={editable && sweeps.every((s) => userMayChangeSweepOf(s.by))}
      />
    </>
  )
}
