// The page of a sweep: first the results, then the views of its trials.

import { type ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import {
  type Answer,
  type Edited,
  type Progress as Message,
  Refused,
  type Row,
  type SweepDetails,
  type Warning,
  get,
  isJoint,
  mayChange,
  post,
  query,
  remove,
  sweepPath,
} from './api'
import { Details, Summary } from './answer'
import { Curves } from './curves'
import { Filter, restore } from './filter'
import { plural, whole } from './format'
import { HeatMap } from './heatmap'
import { useImportances } from './importance'
import { take } from './labels'
import { Leaderboard } from './leaderboard'
import { Link } from './link'
import { useLive } from './live'
import { SweepMetrics } from './metrics'
import { Kind, Model } from './model'
import { Parallel, parallelAxes } from './parallel'
import { Pace, rest, usePaced } from './pace'
import { Ask, Page, Problem, Progress, SweepState, took, useChanges, useClock } from './parts'
import { Rerun } from './rerun'
import { SweepGallery } from './pictures'
import { SearchProgress } from './progress'
import { Prose } from './prose'
import { Scatter } from './scatter'
import { Slices } from './slices'
import { Table } from './table'
import { Timeline } from './timeline'
import { go, useView, view } from './view'
import { ResultWarnings, StatusWarnings } from './warnings'
import { useWinners } from './winner'

// gone removes the fields that a sweep no longer has when it runs again: updates do not mention them.
const gone: Partial<SweepDetails> = { ended: undefined, out_of_time: undefined, reason: undefined, why: undefined }

export function SweepPage({ name }: { name: string }) {
  const [stored, setSweep] = useState<SweepDetails | null>(null)
  const [model, setModel] = useState<Model | null>(null)
  const [found, setFound] = useState<Answer | null>(null)
  const [come, setCome] = useState(0) // the part of the trials that has been received, from 0 to 1
  const [error, setError] = useState('')
  const [, redraw] = useState(0)
  const [attempt, again] = useState(0) // to load the page again if it found no coordinator

  // news has the latest update of the stream, which is newer than the answer of any request.
  const news = useRef<Partial<SweepDetails>>({})
  const running = useRef<Row[]>([]) // the running trials of that update
  const details = () =>
    get<SweepDetails>(sweepPath(name)).then((s) => {
      take(s.labels, s.epochs)
      setSweep({ ...s, ...news.current })
      return s
    })
  const refused = (e: Error) => {
    if (e instanceof Refused) setError(e.message)
  } // for example, the sweep was removed
  const shown = useRef(stored)
  shown.current = stored
  const loaded = useRef<string | undefined>(undefined) // the time when the sweep ended, as of the loaded trials
  const reload = useRef<Pace | null>(null) // loads the columns again if they are incomplete
  useEffect(() => {
    let gone = false
    let pace: Pace | undefined
    details()
      .then(async (s) => {
        const m = new Model(s.name, s.metric ?? '', s.goal === 'maximize', s.parameters)
        // The views show important parameters first.
        const matters =
          hasGoal(s) &&
          get<Answer>(sweepPath(name) + '/answer?labelled=true').then(
            (a) => {
              if (!gone) setFound(a)
            },
            () => undefined,
          )
        // The columns may be a moment old. If trials are missing that the stream has reported, the columns are loaded again.
        const load = async () => {
          const { ended } = shown.current ?? s
          await m.load(current.current ? undefined : setCome).then(
            () => {
              loaded.current = ended
              setError('')
            },
            (e: Error) => setError(e.message),
          )
          const { finished, failed, cancelled } = news.current
          if (finished !== undefined && m.ended() < finished + failed! + cancelled!) reload.current?.wish()
          // Old columns also undo the updates of running trials, which the stream may not repeat for a minute.
          if (!news.current.running) return
          for (const row of running.current) if (!moved.current.has(row.index)) moved.current.set(row.index, row)
          update.current.wish()
        }
        pace = reload.current = new Pace(load, 500)
        await pace.run()
        await Promise.race([matters, new Promise((r) => setTimeout(r, 150))]) // a very large sweep takes longer, and its views start without the answer
        restore(m)
        if (!gone) setModel(m)
      })
      .catch((e: Error) => setError(e.message))
    return () => {
      gone = true
      pace?.end()
    }
  }, [name, attempt])

  const live = useLive('/api/events' + query({ sweep: name }), {
    // The page has missed updates, so it loads the trials again. Only if the sweep had already ended when they were loaded, and has
    // not run since, are they still complete.
    again: () => {
      if (!current.current) return again((n) => n + 1)
      news.current = {}
      details().then((s) => {
        if (!s.ended || s.ended !== loaded.current) reload.current?.wish()
      }, refused)
    },
    end: () => {
      news.current = {}
      moved.current.clear()
      details().then(() => reload.current?.wish(), refused)
    },
    sweep: (data) => {
      const p = data as Message
      rest(p.rest, p.ended)
      news.current = { ...gone, ...p.sweep, warnings: p.warnings }
      setSweep((old) => old && { ...old, ...news.current })
      for (const row of [...p.running, ...(p.ended ?? [])])
        moved.current.set(row.index, { ...row, ...p.more?.[row.index] })
      running.current = p.running.map((row) => moved.current.get(row.index)!)
      if (!current.current) return
      if (!p.ended) reload.current?.wish()
      update.current.wish()
    },
  })
  const sweep = stored && { ...stored, alive: stored.alive && live.link !== 'ended', editable: live.editable }
  // Drawing an update of a very large sweep takes long. Then the page pauses before it draws the next update.
  const moved = useRef(new Map<number, Row>())
  const update = useRef(
    new Pace(
      async () => {
        const m = current.current
        if (!m) return
        const whole = m.update([...moved.current.values()])
        moved.current.clear()
        const s = news.current
        if (!whole || (s.finished !== undefined && m.ended() !== s.finished + s.failed! + s.cancelled!))
          reload.current?.wish()
        await new Promise(requestAnimationFrame)
      },
      0,
      'user',
    ),
  )
  useEffect(() => () => update.current.end(), [])
  useEffect(() => {
    if (model && moved.current.size > 0) update.current.wish()
  }, [model]) // what came while the trials were loaded, and may be newer
  const current = useRef<Model | null>(null)
  current.current = model
  useEffect(() => {
    if (live.link !== 'live') news.current = {}
  }, [live.link])
  // Load details that the stream does not send, such as why the next trial waits.
  usePaced(
    async () => {
      if (sweep && live.link !== 'gone') await details().catch(refused)
    },
    [sweep?.state, sweep?.running === 0, sweep?.finished === 0, live.link],
    1000,
    'user',
  )
  useEffect(
    () =>
      model?.on((what) => {
        if (what === 'data') redraw((n) => n + 1)
      }),
    [model],
  )

  const early = model?.counts[Kind.stopped] ?? 0
  const path: [string, string][] = [[sweep?.name ?? name, `/sweep/${encodeURIComponent(name)}`]]
  if (!sweep)
    return (
      <Page path={path} live={live}>
        {error ? (
          <>
            <Problem error={error} />
            <p>
              <Link to="/">All sweeps</Link>
            </p>
          </>
        ) : (
          <p class="empty">Loading…</p>
        )}
      </Page>
    )
  return (
    <Page path={path} live={live} actions={sweep.editable && mayChange() && <Actions sweep={sweep} />}>
      <section class="status">
        <h1 title={sweep.name}>{sweep.name}</h1>
        <SweepState sweep={sweep} alive={sweep.alive} />
        <Progress sweep={sweep} />
        {sweep.running > 0 && <span>{sweep.running} running</span>}
        {sweep.failed > 0 && <span class="bad">{sweep.failed} failed</span>}
        {early > 0 && <span>{whole(early)} stopped early</span>}
        {sweep.reused > 0 && <span>{sweep.reused} reused</span>}
        <Time sweep={sweep} known={live.link === 'gone' ? live.since : undefined} />
        {sweep.description && <p class="about">{sweep.description}</p>}
        {sweep.reason && <p class="about">{sweep.reason}</p>}
        {sweep.read_from && <Origin from={sweep.read_from} sweep={sweep} />}
        <StatusWarnings warnings={sweep.warnings} />
        {!sweep.alive && sweep.state === 'running' && (
          <p class="about">
            To continue the sweep, run <code>swath resume {sweep.name}</code>.
          </p>
        )}
        {sweep.alive && sweep.running === 0 && sweep.state === 'running' && sweep.next.length > 0 && (
          <p class="about">The next trial is waiting: {sweep.next.join('; ')}</p>
        )}
      </section>
      {error && <Problem error={error} />}
      {!model ? (
        <Loading trials={sweep.finished + sweep.failed + sweep.cancelled} come={come} />
      ) : (
        <Views model={model} sweep={sweep} first={found} />
      )}
      <Source sweep={sweep} changed={() => void details()} />
    </Page>
  )
}

// Origin says where the objective is read. It is folded away after a few trials, unless it is in doubt.
function Origin({ from, sweep }: { from: NonNullable<SweepDetails['read_from']>; sweep: SweepDetails }) {
  const best = sweep.best_line
  const trial = (index: number) => <Link to={`/sweep/${encodeURIComponent(sweep.name)}/${index}`}>trial {index}</Link>
  return (
    <details class="origin" open={sweep.finished < 3 || sweep.in_doubt}>
      <summary>where {from.metric} comes from</summary>
      <p>
        {from.metric}{' '}
        {from.line ? (
          <>
            is read from lines such as <code>{best?.line ?? from.line}</code>
            {best && <>, which has the best result, that of {trial(best.index)}</>}
          </>
        ) : from.logger ? (
          `comes from ${from.logger}, not from the script's output`
        ) : (
          'is reported by the script, not read from its output'
        )}{' '}
        ({plural(from.values, 'value')} in {trial(from.index)})
      </p>
    </details>
  )
}

// Loading says how far the loading of a large sweep is.
function Loading({ trials, come }: { trials: number; come: number }) {
  const now =
    come === 0 ? 'the coordinator is collecting them' : come < 1 ? `${Math.round(come * 100)} % received` : 'drawing'
  return (
    <p class="empty" role="status">
      Loading {trials < 100_000 ? 'the trials…' : `${whole(trials)} trials: ${now}`}
    </p>
  )
}

// Time shows how long the sweep has been running. If the coordinator is gone, the time stops at its last message.
function Time({ sweep, known }: { sweep: SweepDetails; known: number | undefined }) {
  useClock()
  return <span class="quiet">{took(sweep, sweep.alive, known)}</span>
}

function Views({ model, sweep, first }: { model: Model; sweep: SweepDetails; first: Answer | null }) {
  const [found, setFound] = useState(first)
  const [where, setWhere] = useState('')
  const [typed] = useView('where', '')
  useEffect(() => {
    let timer = 0
    const soon = () => {
      clearTimeout(timer)
      timer = window.setTimeout(() => setWhere(model.expression(typed)), 200)
    }
    soon()
    const off = model.on((what) => {
      if (what === 'filter') soon()
    })
    return () => {
      off()
      clearTimeout(timer)
    }
  }, [model, typed])
  // The summary of a running sweep may be out of date, so it is loaded again at the end, even if the last trial did not finish.
  const progress = `${sweep.finished} ${sweep.ended}`
  const begun = useRef(progress)
  const ask = async () => {
    if (!hasGoal(sweep) || (first && where === '' && progress === begun.current && found === first)) return // it was loaded with the page
    // If the coordinator does not answer, the previous answer stays.
    setFound(
      await get<Answer>(sweepPath(model.sweep) + '/answer' + query({ where, labelled: 'true' })).catch((e: Error) => {
        if (e instanceof Refused) return null
        throw e
      }),
    )
  }
  usePaced(ask, [progress, where], 2000)
  // The order of the parameters ignores the filter, so that an axis stays in its place when the user drags along it.
  const overall = useImportances(sweep, '', progress)
  const filtered = useImportances(sweep, where || null, progress)
  const effects = useRef(first?.effects)
  if (where === '') effects.current = found?.effects
  // The effects order the parameters until the importances arrive, and in a sweep that has no single objective.
  const important = [...(overall?.parameters ?? []), ...(effects.current ?? [])].map((p) => p.parameter)
  // Before the first result, running trials change the leader without changing the summary.
  const winners = useWinners(hasGoal(sweep) ? sweep.id : '', found?.answer ? found : model.dataVersion, where)
  useLayoutEffect(() => model.summarize(found), [model, found])
  const warnings = sweep.warnings.filter((w) => !(w.kind === 'ambiguous' && sweep.in_doubt)) // the summary says that itself
  return (
    <Figures
      model={model}
      failures={<Failures model={model} outOfTime={sweep.out_of_time ?? false} />}
      warnings={warnings}
      important={important}
      running={sweep.running > 0}
      alive={sweep.editable === true && mayChange()}
      scatter={!found?.tradeoffs}
      summary={<Summary model={model} sweep={sweep} found={found} winners={winners} important={important} />}
    >
      <Details
        model={model}
        sweep={sweep}
        found={found}
        winners={winners}
        important={important}
        importances={where ? filtered : overall}
      />
    </Figures>
  )
}

// hasGoal reports whether any setting can be better than another.
const hasGoal = (s: SweepDetails): boolean => Object.keys(s.goals).length > 0

interface FiguresProps {
  model: Model
  important: string[]
  running: boolean
  alive: boolean
  warnings?: Warning[]
  scatter?: boolean
  summary?: ComponentChildren // shown beside the curves
  failures?: ComponentChildren // shown below the curves
  children?: ComponentChildren // shown below the table
}

// Figures has the filter and all views of the trials. The curves are beside the summary, so a long summary cannot push them off the first screen.
export function Figures({
  model,
  important,
  running,
  alive,
  warnings = [],
  scatter = true,
  summary,
  failures,
  children,
}: FiguresProps) {
  const metrics = model.metrics.map((m) => m.label)
  const curves = model.metrics.filter((m) => m.kind !== 'score' || model.budget).map((m) => m.label) // a larger budget may add values
  const { judged, measured } = model
  const heat =
    judged &&
    model.rows > 2 &&
    (!model.budget || model.counts[Kind.finished]! > 2) &&
    model.axes.filter((p) => p.label !== 'seed').length > 1
  const order = [...model.dividing.map((c) => c.label), ...important] // a result means nothing without its separate and compared parameters
  const several = model.rows > 1 // one trial has only its curves to show
  return (
    <>
      <Filter model={model} />
      <ResultWarnings warnings={warnings} />
      <div class="answer overview">
        {summary}
        {model.singleValued ? (
          <SearchProgress model={model} height={300} />
        ) : (
          (running || model.metrics.some((m) => m.values.some((v) => v === v))) && (
            <Curves model={model} important={order} metrics={metrics} />
          )
        )}
        {several && <Leaderboard model={model} important={order} />}
      </div>
      {failures}
      <div class="views alone first">
        {!isJoint(model.sweep) && <SweepGallery model={model} important={important} />}
        {curves.some((m) => m !== 'epoch' && m !== model.result.label) && (
          <SweepMetrics model={model} metrics={curves} />
        )}
        <Table model={model} important={order} alive={alive} />
      </div>
      {children}
      <div class={several ? 'views' : 'views alone'}>
        {scatter && measured && model.rows > 2 && <Scatter model={model} important={important} wide={!heat} />}
        {heat && <HeatMap model={model} important={important} wide={!scatter} />}
        {measured && several && parallelAxes(model).length > 1 && <Parallel model={model} important={order} />}
        {measured && model.rows > 2 && model.axes.length > 1 && <Slices model={model} important={important} />}
        {several && model.columns.some((c) => c.of === 'start' && c.values.some((v) => v > 0)) && (
          <Timeline model={model} />
        )}
      </div>
    </>
  )
}

const mostReasons = 3

// Failures lists why trials failed, the most frequent reason first. Trials that the sweep's time limit ended did not fail.
function Failures({ model, outOfTime }: { model: Model; outOfTime: boolean }) {
  useChanges(model, ['data'])
  const error = model.column('error')
  const rows = new Map<string, number[]>()
  if (error.texts?.some(Boolean)) {
    model.failed.forEach((bad, row) => {
      const text = bad && !(outOfTime && model.state(row) === 'cancelled') && error.texts![error.values[row]!]
      if (!text) return
      const of = rows.get(text)
      if (of) of.push(row)
      else rows.set(text, [row])
    })
  }
  if (rows.size === 0) return null
  const reasons = [...rows].sort((a, b) => b[1].length - a[1].length)
  return (
    <section class="failures" aria-label="Why trials failed">
      <h2>Why trials failed</h2>
      <ul>
        {reasons.slice(0, mostReasons).map(([text, of]) => (
          <li key={text}>
            <button
              class="quiet"
              title="Show only these"
              onClick={() => view.set('where', `error == ${JSON.stringify(text)}`)}
            >
              {plural(of.length, 'trial')}
            </button>
            <Link to={`/sweep/${encodeURIComponent(model.sweep)}/${model.index(of[0]!)}`} title={text}>
              {text}
            </Link>
          </li>
        ))}
      </ul>
      {reasons.length > mostReasons && <p class="quiet">and {plural(reasons.length - mostReasons, 'other reason')}</p>}
    </section>
  )
}

function Actions({ sweep: s }: { sweep: SweepDetails }) {
  const act = (action: string, body?: unknown) => () => post(`${sweepPath(s.id)}/${action}`, body)
  const over = s.state === 'finished' || s.state === 'cancelled'
  const ended = s.finished + s.failed + s.cancelled
  const left = s.total >= 0 ? s.total - ended - s.running : -1
  const rest = left > 0 ? `The remaining ${plural(left, 'trial')}` : 'The remaining trials'
  return (
    <>
      {s.state === 'running' && s.alive && (
        <Ask
          by={s.by}
          title="Pause"
          action="Pause"
          text={`No new trials will start.${s.running ? ` The ${plural(s.running, 'running trial')} can finish.` : ''}`}
          run={act('pause')}
        />
      )}
      {(s.state === 'paused' || (s.state === 'running' && !s.alive)) && (
        <Ask by={s.by} title="Resume" action="Resume" text={`${rest} can start again.`} run={act('resume')} />
      )}
      {!over && s.alive && (
        <Ask
          by={s.by}
          title="Cancel"
          danger
          action="Cancel the sweep"
          text={`${s.running ? `This stops ${plural(s.running, 'running trial')}. ` : ''}${rest} will not start, unless you resume the sweep. Finished trials keep their results.`}
          run={act('cancel')}
        />
      )}
      {s.failed > 0 && (
        <Rerun
          sweep={s.id}
          title="Rerun failed"
          text={`This runs ${plural(s.failed, 'failed trial')} again with the same parameters.`}
          run={act('rerun', { failed: true })}
        />
      )}
      {/* The total of a cancelled sweep counts only the trials that started, so the number of remaining trials is unknown. */}
      {s.state === 'cancelled' && (
        <Ask
          by={s.by}
          title="Resume"
          action="Resume"
          text={`${s.cancelled > 0 ? `This runs ${plural(s.cancelled, 'stopped trial')} again. ` : ''}Any remaining trials can start.`}
          run={act('resume')}
        />
      )}
      {over && s.running === 0 && (
        <Ask
          by={s.by}
          title="Remove"
          danger
          action="Remove permanently"
          text={`This deletes ${s.name} and its ${plural(ended, 'trial')}, with all results, output, checkpoints and artifacts. It cannot be undone.`}
          run={() => remove(sweepPath(s.id)).then(() => go('/'))}
        />
      )}
    </>
  )
}

// Source shows the sweep file. It can be edited while the sweep runs, for example to widen a range or change the priority.
function Source({ sweep, changed }: { sweep: SweepDetails; changed(): void }) {
  const same = sweep.parameters.filter((p) => !p.varies)
  const [text, setText] = useState<string | null>(null) // while it is edited
  const [edition, setEdition] = useState(0) // of the file that text is based on, so that another user's edit is not overwritten
  const [found, setFound] = useState<Edited | null>(null)
  const [error, setError] = useState('')
  const edit = (preview: boolean) =>
    post<Edited>(`${sweepPath(sweep.id)}/edit`, { source: text, version: edition, preview }).then((e) => {
      setFound(e)
      setError('')
      return e
    })
  usePaced(
    () => (text === null ? Promise.resolve() : edit(true).catch((e: Error) => setError(e.message))),
    [text],
    400,
    'user',
  )
  const save = () =>
    edit(false).then(
      (e) => {
        if (e.mistakes.length > 0) return
        setText(null)
        changed()
      },
      (e: Error) => setError(e.message),
    )
  return (
    <section class="source">
      {same.length > 0 && (
        <p class="quiet">Constant in all trials: {same.map((p) => `${p.name} = ${p.values}`).join(', ')}</p>
      )}
      <details>
        <summary>{sweep.file || 'Sweep file'}</summary>
        {text === null ? (
          <>
            <pre>{sweep.source}</pre>
            {sweep.alive && mayChange() && (
              <button
                onClick={() => {
                  setFound(null)
                  setEdition(sweep.edition)
                  setText(sweep.source)
                }}
              >
                Edit
              </button>
            )}
          </>
        ) : (
          <div class="edit">
            <textarea
              spellcheck={false}
              aria-label="Sweep file"
              value={text}
              onInput={(e) => setText(e.currentTarget.value)}
            />
            <div aria-live="polite">
              {error && <Problem error={error} />}
              {found?.mistakes.map((m, i) => (
                <p class="error" key={i}>
                  {m.line > 0 && `line ${m.line}: `}
                  <Prose text={m.message} />
                </p>
              ))}
              {found &&
                found.mistakes.length === 0 &&
                (found.differences.length === 0 ? (
                  <p class="quiet">No changes yet. Changes do not affect trials that have already started.</p>
                ) : (
                  <pre>{found.differences.join('\n')}</pre>
                ))}
              {found?.mistakes.length === 0 && found.effects.map((e, i) => <p key={i}>{e}</p>)}
              <div class="buttons">
                <button onClick={() => setText(null)}>Close</button>
                <button
                  class="main"
                  disabled={!found || found.mistakes.length > 0 || found.differences.length === 0}
                  onClick={() => void save()}
                >
                  Apply changes
                </button>
              </div>
            </div>
          </div>
        )}
      </details>
    </section>
  )
}
