// The page of several sweeps: the winner of each, and the views of all their trials together.

import { useEffect, useRef, useState } from 'preact/hooks'
import {
  type Home,
  type Sweep,
  type SweepDetails,
  type Warning,
  type Winner,
  get,
  mayChange,
  sweepPath,
  trialPath,
} from './api'
import { restore } from './filter'
import { nameOf } from './column'
import { take } from './labels'
import { Link } from './link'
import { useLive } from './live'
import { Model } from './model'
import { Pace } from './pace'
import { Page, Problem, Progress, SweepState, useChanges } from './parts'
import { Figures } from './sweep'
import { ResultWarnings } from './warnings'

const every = 5000 // milliseconds between the requests for new points while a trial runs

export function SweepsPage({ names }: { names: string }) {
  const [sweeps, setSweeps] = useState<Sweep[]>([])
  const [warnings, setWarnings] = useState<Warning[]>([])
  const [model, setModel] = useState<Model | null>(null)
  const [error, setError] = useState('')
  const reload = useRef<Pace | null>(null)
  useEffect(() => {
    let gone = false
    Promise.all([...new Set(names.split(','))].map((name) => get<SweepDetails>(sweepPath(name))))
      .then(async (list) => {
        const [first] = list
        const shared = list.every((s) => s.metric === first!.metric && s.goal === first!.goal) // else no trial is better than one of another sweep
        take(
          Object.assign({}, ...list.map((s) => s.labels)),
          list.every((s) => s.epochs),
        )
        const m = new Model(
          list.map((s) => s.name).join(),
          shared ? (first!.metric ?? '') : '',
          first!.goal === 'maximize',
          list.flatMap((s) => s.parameters),
        )
        reload.current = new Pace(
          () =>
            m.load().then(
              () => setError(''),
              (e: Error) => setError(e.message),
            ),
          1000,
        )
        await reload.current.run()
        restore(m)
        if (gone) return
        setSweeps(list)
        setWarnings(list.flatMap((s) => s.warnings.map((w) => ({ ...w, message: `${s.name}: ${w.message}` }))))
        setModel(m)
      })
      .catch((e: Error) => setError(e.message))
    return () => {
      gone = true
      reload.current?.end()
    }
  }, [names])
  const live = useLive('/api/events', {
    again: () => reload.current?.wish(),
    home: (data) => {
      const news = new Map((data as Home).sweeps.map((s) => [s.id, s]))
      setSweeps((old) => {
        const now = old.map((s) => news.get(s.id) ?? s)
        if (JSON.stringify(now.map(counts)) !== JSON.stringify(old.map(counts))) reload.current?.wish()
        return now
      })
    },
  })
  const running = sweeps.some((s) => s.running > 0)
  useEffect(() => {
    if (!running) return
    const timer = setInterval(() => document.hidden || reload.current?.wish(), every)
    return () => clearInterval(timer)
  }, [running])

  const path: [string, string][] = [[names.replaceAll(',', ', '), `/sweep/${encodeURIComponent(names)}`]]
  return (
    <Page path={path} live={live}>
      {error && <Problem error={error} />}
      <ResultWarnings warnings={warnings} />
      {model ? (
        <Together
          model={model}
          sweeps={sweeps}
          alive={live.link === 'live'}
          editable={live.editable}
          running={running}
        />
      ) : (
        !error && <p class="empty">Loading…</p>
      )}
    </Page>
  )
}

const counts = (s: Sweep) => [s.running, s.finished, s.failed, s.cancelled]

function Together({
  model,
  sweeps,
  alive,
  editable,
  running,
}: {
  model: Model
  sweeps: Sweep[]
  alive: boolean
  editable: boolean
  running: boolean
}) {
  useChanges(model, ['data', 'filter'])
  const [best, setBest] = useState(new Map<string, Winner | undefined>()) // by the id of the sweep
  useEffect(() => {
    let gone = false
    Promise.all(
      sweeps.map(
        async (s) =>
          [s.id, (await get<Winner[]>(sweepPath(s.id) + '/best')).slice(0, 1).find((w) => w.feasible)] as const,
      ),
    ).then(
      (list) => {
        if (!gone) setBest(new Map(list))
      },
      () => undefined,
    ) // the page reports a lost connection
    return () => {
      gone = true
    }
  }, [model.dataVersion])
  const value = (s: Sweep) => best.get(s.id)?.fresh?.mean ?? best.get(s.id)?.mean ?? NaN
  const sorted = [...sweeps].sort((a, b) => (model.maximize ? value(b) - value(a) : value(a) - value(b)) || 0)
  return (
    <>
      <section aria-label="Sweeps">
        <header class="head">
          <h1>{sweeps.length} sweeps</h1>
          {!model.judged && <span class="quiet">They have different objectives, so no trial is the best.</span>}
        </header>
        <div class="scroll">
          <table class="list">
            <thead>
              <tr>
                <th>name</th>
                <th>state</th>
                <th>trials</th>
                {model.judged && <th>{nameOf(model.result)}</th>}
                {model.judged && <th>trial</th>}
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
                    <td>
                      <SweepState sweep={s} alive={alive} />
                    </td>
                    <td>
                      <Progress sweep={s} />
                    </td>
                    {model.judged && (
                      <td>
                        {winner && (
                          <>
                            <b>{model.format(model.result, value(s))}</b>
                            {winner.count > 1 && <span class="quiet"> mean of {winner.count} trials</span>}
                          </>
                        )}
                      </td>
                    )}
                    {model.judged && (
                      <td>{winner && <Link to={trialPath(s.name, winner.best_trial)}>{winner.best_trial}</Link>}</td>
                    )}
                  </tr>
                )
              })}
            </tbody>
          </table>
        </div>
      </section>
      <Figures model={model} important={['sweep']} running={running} alive={editable && mayChange()} />
    </>
  )
}
