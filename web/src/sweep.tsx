// The page of a sweep: first the results, then the views of its trials.

import { type ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import {
  type Artifact,
  type Conclusion,
  type EditResult,
  type ProgressUpdate,
  RefusedError,
  type TrialRow,
  type SweepDetails,
  type Warning,
  getJsonWhenOnline,
  getJsonWithRetries,
  isMultiSweep,
  userMayChangeSweepOf,
  postAndDispatchChanged,
  queryString,
  sendDelete,
  sweepApiPath,
  withRetries,
} from './api'
import { SummaryDetails, Summary } from './summary'
import { Curves } from './curves'
import { FilterBar, restoreViewFromUrl } from './filter'
import { formatCount, formatWithCommas, formatElapsedAndRemaining } from './format'
import { HeatMap } from './heatmap'
import { useImportances } from './importance'
import { setLabels } from './labels'
import { Leaderboard } from './leaderboard'
import { Link } from './link'
import { useEventStream } from './events'
import { SweepMetrics } from './metrics'
import { TrialKind, SweepModel } from './model'
import { ParallelCoordinates, axisParametersWithoutSeeds } from './parallel'
import { Throttle, delayBackgroundRequests, useThrottledRequest } from './throttle'
import {
  ConfirmButton,
  Page,
  ErrorMessage,
  ProgressBar,
  SweepState,
  useRerenderOnChange,
  useRerenderOnInterval,
} from './components'
import { RerunButton } from './rerun'
import { SweepGallery } from './artifacts'
import { SearchProgress } from './progress'
import { TextWithCode } from './textwithcode'
import { Scatter } from './scatter'
import { SlicePlots } from './slices'
import { TrialTable } from './table'
import { Timeline } from './timeline'
import { navigate, useUrlParam, urlParams } from './url'
import { SweepOwner } from './users'
import { ResultWarnings, StatusWarnings } from './warnings'
import { useWinners } from './winner'

// clearedFields removes the fields that a sweep no longer has when it runs again: updates do not mention them.
const clearedFields: Partial<SweepDetails> = {
  ended: undefined,
  out_of_time: undefined,
  reason: undefined,
  why: undefined,
  may_hang: undefined,
}

// progressOf identifies the state of a sweep's results. Its end counts, even if the last trial did not finish.
const progressOf = (sweep: SweepDetails): string => `${sweep.finished} ${sweep.ended}`

// LoadedConclusion is a conclusion, with the progress and the filter for which it was requested.
interface LoadedConclusion {
  value: Conclusion | null
  progress: string
  where: string
}

export function SweepPage({ name }: { name: string }) {
  const [stored, setSweep] = useState<SweepDetails | null>(null)
  const [model, setModel] = useState<SweepModel | null>(null)
  const [conclusion, setConclusion] = useState<LoadedConclusion | null>(null)
  const [shownProgress, setShownProgress] = useState('') // the latest progress whose winner was shown
  const [loadedFraction, setLoadedFraction] = useState(0) // the part of the trials that has been received, from 0 to 1
  const [error, setError] = useState('')
  const [, redraw] = useState(0)
  const [attempt, setAttempt] = useState(0) // to load the page again if it found no coordinator

  // latestUpdate has the latest update of the stream, which is newer than the response of any request.
  const latestUpdate = useRef<Partial<SweepDetails>>({})
  const running = useRef<TrialRow[]>([]) // the running trials of that update
  const loadDetails = () =>
    getJsonWhenOnline<SweepDetails>(sweepApiPath(name)).then((s) => {
      setLabels(s.labels, [s])
      setSweep({ ...s, ...latestUpdate.current })
      return s
    })
  // The server refuses a request if, for example, the sweep was removed.
  const showRefusal = (e: Error) => {
    if (e instanceof RefusedError) setError(e.message)
  }
  const shown = useRef(stored)
  shown.current = stored
  const [loadedEnd, setLoadedEnd] = useState<string>() // the time when the sweep ended, as of the loaded trials
  const loaded = useRef(loadedEnd)
  loaded.current = loadedEnd
  const reload = useRef<Throttle | null>(null) // loads the columns again if they are incomplete
  useEffect(() => {
    let unmounted = false
    let throttle: Throttle | undefined
    loadDetails()
      .then(async (s) => {
        const m = new SweepModel(s.name, s.metric ?? '', s.goal === 'maximize', s.parameters)
        // The views show important parameters first.
        const conclusionLoaded =
          hasGoal(s) &&
          getJsonWhenOnline<Conclusion>(sweepApiPath(name) + '/answer?labelled=true').then(
            (value) => {
              if (!unmounted) setConclusion({ value, progress: progressOf(s), where: '' })
            },
            () => undefined,
          )
        // The columns may be a moment old. If trials are missing that the stream has reported, the columns are loaded
        // again.
        const load = async () => {
          const { ended } = shown.current ?? s
          // The first load reports an error at once, because the user waits for it.
          const columns = modelRef.current ? withRetries(() => m.load()) : m.load(setLoadedFraction)
          await columns.then(
            () => {
              setLoadedEnd(ended)
              setError('')
            },
            (e: Error) => setError(e.message),
          )
          const { finished, failed, cancelled } = latestUpdate.current
          if (finished !== undefined && m.countEnded() < finished + failed! + cancelled!) reload.current?.schedule()
          // Old columns also undo the updates of running trials, which the stream may not repeat for a minute.
          if (!latestUpdate.current.running) return
          for (const row of running.current)
            if (!pendingRows.current.has(row.index)) pendingRows.current.set(row.index, row)
          update.current.schedule()
        }
        throttle = reload.current = new Throttle(load, 500)
        await throttle.run()
        // A very large sweep takes longer, and its views start without the summary.
        await Promise.race([conclusionLoaded, new Promise((r) => setTimeout(r, 150))])
        restoreViewFromUrl(m)
        if (!unmounted) setModel(m)
      })
      .catch((e: Error) => setError(e.message))
    return () => {
      unmounted = true
      throttle?.stop()
    }
  }, [name, attempt])

  const connection = useEventStream('/api/events' + queryString({ sweep: name }), {
    // The page has missed updates, so it loads the trials again. Only if the sweep had already ended when they were
    // loaded, and has not run since, are they still complete.
    again: () => {
      if (!modelRef.current) return setAttempt((n) => n + 1)
      latestUpdate.current = {}
      loadDetails().then((s) => {
        if (!s.ended || s.ended !== loaded.current) reload.current?.schedule()
      }, showRefusal)
    },
    end: () => {
      latestUpdate.current = {}
      pendingRows.current.clear()
      loadDetails().then(() => reload.current?.schedule(), showRefusal)
    },
    sweep: (data) => {
      const p = data as ProgressUpdate
      delayBackgroundRequests(p.rest, p.ended)
      latestUpdate.current = { ...clearedFields, ...p.sweep, warnings: p.warnings }
      setSweep((old) => old && { ...old, ...latestUpdate.current })
      for (const row of [...p.running, ...(p.ended ?? [])])
        pendingRows.current.set(row.index, { ...row, ...p.more?.[row.index] })
      running.current = p.running.map((row) => pendingRows.current.get(row.index)!)
      if (!modelRef.current) return
      if (!p.ended) reload.current?.schedule()
      update.current.schedule()
    },
  })
  const sweep = stored && {
    ...stored,
    alive: stored.alive && connection.state !== 'ended',
    editable: connection.editable,
  }
  // Drawing an update of a very large sweep takes long. Then the page pauses before it draws the next update.
  const pendingRows = useRef(new Map<number, TrialRow>())
  const update = useRef(
    new Throttle(
      async () => {
        const m = modelRef.current
        if (!m) return
        const complete = m.upsertRows([...pendingRows.current.values()])
        pendingRows.current.clear()
        const s = latestUpdate.current
        if (!complete || (s.finished !== undefined && m.countEnded() !== s.finished + s.failed! + s.cancelled!))
          reload.current?.schedule()
        await new Promise(requestAnimationFrame)
      },
      0,
      'user',
    ),
  )
  useEffect(() => () => update.current.stop(), [])
  // Apply the updates that arrived while the trials were loading, which may be newer.
  useEffect(() => {
    if (model && pendingRows.current.size > 0) update.current.schedule()
  }, [model])
  const modelRef = useRef<SweepModel | null>(null)
  modelRef.current = model
  useEffect(() => {
    if (connection.state !== 'live') latestUpdate.current = {}
  }, [connection.state])
  // The stream's rows lack what only the coordinator knows, so the final leaderboard comes from the columns.
  const hasFinalTrials = stored?.ended !== undefined && stored.ended === loadedEnd
  useEffect(() => {
    if (model && stored?.ended && !hasFinalTrials) reload.current?.schedule()
  }, [model, stored?.ended, hasFinalTrials])
  // Load details that the stream does not send.
  useThrottledRequest(
    async () => {
      if (sweep && connection.state !== 'gone') await loadDetails().catch(showRefusal)
    },
    [sweep?.state, sweep?.running === 0, sweep?.finished === 0, connection.state],
    1000,
    'user',
  )
  useEffect(
    () =>
      model?.subscribe((change) => {
        if (change === 'data') redraw((n) => n + 1)
      }),
    [model],
  )

  const early = model?.countsByKind[TrialKind.stopped] ?? 0
  const path: [string, string][] = [[sweep?.name ?? name, `/sweep/${encodeURIComponent(name)}`]]
  if (!sweep)
    return (
      <Page breadcrumbs={path} connection={connection}>
        {error ? (
          <>
            <ErrorMessage error={error} />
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
    <Page
      breadcrumbs={path}
      connection={connection}
      actions={sweep.editable && userMayChangeSweepOf(sweep.by) && <SweepActions sweep={sweep} />}
    >
      <section class="status">
        <h1 title={sweep.name}>{sweep.name}</h1>
        <SweepOwner owner={sweep.by} />
        {sweep.state === 'finished' && !(hasFinalTrials && shownProgress === progressOf(sweep)) ? (
          <span class="state pending">{connection.state === 'ended' ? 'results not loaded' : 'loading results'}</span>
        ) : (
          <SweepState sweep={sweep} alive={sweep.alive} />
        )}
        <ProgressBar sweep={sweep} />
        {sweep.running > 0 && <span>{sweep.running} running</span>}
        {sweep.failed > 0 && <span class="bad">{sweep.failed} failed</span>}
        {early > 0 && <span>{formatWithCommas(early)} stopped early</span>}
        {sweep.reused > 0 && <span>{sweep.reused} reused</span>}
        <ElapsedTime sweep={sweep} lastContact={connection.state === 'gone' ? connection.lastContact : undefined} />
        {sweep.description && <p class="about">{sweep.description}</p>}
        {sweep.reason && <p class="about">{sweep.reason}</p>}
        {sweep.read_from && <ObjectiveSourceNote from={sweep.read_from} sweep={sweep} />}
        <StatusWarnings warnings={sweep.warnings} />
        {!sweep.alive && sweep.state === 'running' && (
          <p class="about">
            To continue the sweep, run <code>swath resume {sweep.name}</code>.
          </p>
        )}
        {sweep.alive && sweep.state === 'running' && sweep.why && (
          <p class="about">The next trial is waiting: {sweep.why}</p>
        )}
      </section>
      {error && <ErrorMessage error={error} />}
      {!model ? (
        <LoadingProgress trials={sweep.finished + sweep.failed + sweep.cancelled} loadedFraction={loadedFraction} />
      ) : (
        <SweepResults model={model} sweep={sweep} initialConclusion={conclusion} onShown={setShownProgress} />
      )}
      <SweepFileEditor sweep={sweep} onSaved={() => void loadDetails()} />
    </Page>
  )
}

// ObjectiveSourceNote says where the objective is read. It is folded away after a few trials, unless the metric is
// ambiguous.
function ObjectiveSourceNote({ from, sweep }: { from: NonNullable<SweepDetails['read_from']>; sweep: SweepDetails }) {
  const best = sweep.best_line
  const trialLink = (index: number) => (
    <Link to={`/sweep/${encodeURIComponent(sweep.name)}/${index}`}>trial {index}</Link>
  )
  return (
    <details class="origin" open={sweep.finished < 3 || sweep.in_doubt}>
      <summary>where {from.metric} comes from</summary>
      <p>
        {from.metric}{' '}
        {from.line ? (
          <>
            is read from lines such as <code>{best?.line ?? from.line}</code>
            {best && <>, which has the best result, that of {trialLink(best.index)}</>}
            {best?.rule && ` (${best.rule})`}
          </>
        ) : from.logger ? (
          `comes from ${from.logger}, not from the script's output`
        ) : (
          'is reported by the script, not read from its output'
        )}{' '}
        ({formatCount(from.values, 'value')} in {trialLink(from.index)})
      </p>
    </details>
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

// ElapsedTime shows how long the sweep has been running. If the coordinator is gone, the time stops at its last
// message.
function ElapsedTime({ sweep, lastContact }: { sweep: SweepDetails; lastContact: number | undefined }) {
  useRerenderOnInterval()
  return <span class="quiet">{formatElapsedAndRemaining(sweep, sweep.alive, lastContact)}</span>
}

function SweepResults({
  model,
  sweep,
  initialConclusion,
  onShown,
}: {
  model: SweepModel
  sweep: SweepDetails
  initialConclusion: LoadedConclusion | null
  onShown(progress: string): void
}) {
  const [loaded, setLoaded] = useState(initialConclusion)
  const conclusion = loaded?.value ?? null
  const [where, setWhere] = useState('')
  const [typed] = useUrlParam('where', '')
  useEffect(() => {
    let timer = 0
    const scheduleFilterUpdate = () => {
      clearTimeout(timer)
      timer = window.setTimeout(() => setWhere(model.fullFilterExpression(typed)), 200)
    }
    scheduleFilterUpdate()
    const unsubscribe = model.subscribe((change) => {
      if (change === 'filter') scheduleFilterUpdate()
    })
    return () => {
      unsubscribe()
      clearTimeout(timer)
    }
  }, [model, typed])
  const progress = progressOf(sweep)
  const hasCurrentConclusion = !hasGoal(sweep) || (loaded?.progress === progress && loaded.where === where)
  const loadConclusion = async () => {
    if (hasCurrentConclusion) return
    // If the coordinator does not respond, the previous response stays.
    const value = await getJsonWithRetries<Conclusion>(
      sweepApiPath(model.sweep) + '/answer' + queryString({ where, labelled: 'true' }),
    ).catch((e: Error) => {
      if (e instanceof RefusedError) return null
      throw e
    })
    setLoaded({ value, progress, where })
  }
  useThrottledRequest(loadConclusion, [progress, where, hasCurrentConclusion], 2000)
  // The order of the parameters ignores the filter, so that an axis stays in its place when the user drags along it.
  const overall = useImportances(sweep, '', progress)
  const filtered = useImportances(sweep, where || null, progress)
  const effects = useRef(conclusion?.effects)
  if (where === '') effects.current = conclusion?.effects
  // The effects order the parameters until the importances arrive, and in a sweep that has no single objective.
  const importanceOrder = [...(overall?.parameters ?? []), ...(effects.current ?? [])].map((p) => p.parameter)
  // Before the first result, running trials change the leader without changing the summary.
  const { winners, isCurrent } = useWinners(
    hasGoal(sweep) ? sweep.id : '',
    conclusion?.answer ? conclusion : model.dataVersion,
    where,
  )
  useLayoutEffect(() => model.applyConclusion(conclusion), [model, conclusion])
  // The panels load separately. The page calls the sweep finished only when they agree.
  const isComplete = hasCurrentConclusion && isCurrent
  useLayoutEffect(() => {
    if (isComplete) onShown(progress)
  }, [isComplete, progress])
  // The summary already reports an ambiguous metric.
  const warnings = sweep.warnings.filter((w) => !(w.kind === 'ambiguous' && sweep.in_doubt))
  return (
    <TrialViews
      model={model}
      failures={<FailureReasons model={model} outOfTime={sweep.out_of_time ?? false} />}
      warnings={warnings}
      importanceOrder={importanceOrder}
      running={sweep.running > 0}
      editable={sweep.editable === true && userMayChangeSweepOf(sweep.by)}
      scatter={!conclusion?.tradeoffs}
      isBuiltIn={Boolean(sweep.trainer)}
      summary={
        <Summary
          model={model}
          sweep={sweep}
          conclusion={conclusion}
          winners={winners}
          importanceOrder={importanceOrder}
        />
      }
    >
      <SummaryDetails
        model={model}
        sweep={sweep}
        conclusion={conclusion}
        winners={winners}
        importanceOrder={importanceOrder}
        importances={where ? filtered : overall}
      />
    </TrialViews>
  )
}

// hasGoal reports whether any configuration can be better than another.
const hasGoal = (sweep: SweepDetails): boolean => Object.keys(sweep.goals).length > 0

interface TrialViewsProps {
  model: SweepModel
  importanceOrder: string[]
  running: boolean
  editable: boolean
  warnings?: Warning[]
  scatter?: boolean
  isBuiltIn?: boolean // whether a built-in trainer has saved the images
  summary?: ComponentChildren // shown beside the curves
  failures?: ComponentChildren // shown below the curves
  children?: ComponentChildren // shown below the table
}

// TrialViews has the filter and all views of the trials. The curves are beside the summary, so a long summary cannot
// push them off the first screen.
export function TrialViews({
  model,
  importanceOrder,
  running,
  editable,
  warnings = [],
  scatter = true,
  isBuiltIn = false,
  summary,
  failures,
  children,
}: TrialViewsProps) {
  const metrics = model.metrics.map((m) => m.label)
  // A larger budget may add values.
  const curves = model.metrics.filter((m) => m.kind !== 'score' || model.budget).map((m) => m.label)
  const { isRankable, hasResults: measured } = model
  const heat =
    isRankable &&
    model.rows > 2 &&
    (!model.budget || model.countsByKind[TrialKind.finished]! > 2) &&
    model.axisParameters.filter((p) => p.label !== 'seed').length > 1
  // A result means nothing without its separate and compared parameters.
  const order = [...model.partitionParameters.map((c) => c.label), ...importanceOrder]
  const several = model.rows > 1 // one trial has only its curves to show
  // A built-in trainer saves generated images after each epoch, and they are its result. Its other images, such as
  // attention maps, only explain a model.
  const leadsPage = (images: Artifact[]) => !isBuiltIn || images.some((image) => image.unit)
  return (
    <>
      <FilterBar model={model} />
      <ResultWarnings warnings={warnings} />
      <div class="answer overview">
        {summary}
        {model.singleValued ? (
          <SearchProgress model={model} height={300} />
        ) : (
          (running || model.metrics.some((m) => m.values.some((v) => v === v))) && (
            <Curves model={model} importanceOrder={order} metrics={metrics} />
          )
        )}
        {several && <Leaderboard model={model} importanceOrder={order} />}
      </div>
      {failures}
      <div class="views alone first">
        {!isMultiSweep(model.sweep) && (
          <SweepGallery model={model} importanceOrder={importanceOrder} showIf={leadsPage} />
        )}
        {curves.some((m) => m !== 'epoch' && m !== model.result.label) && (
          <SweepMetrics model={model} metrics={curves} />
        )}
        <TrialTable model={model} importanceOrder={order} editable={editable} />
      </div>
      {children}
      <div class={several ? 'views' : 'views alone'}>
        {scatter && measured && model.rows > 2 && (
          <Scatter model={model} importanceOrder={importanceOrder} wide={!heat} />
        )}
        {heat && <HeatMap model={model} importanceOrder={importanceOrder} wide={!scatter} />}
        {measured && several && axisParametersWithoutSeeds(model).length > 1 && (
          <ParallelCoordinates model={model} importanceOrder={order} />
        )}
        {isBuiltIn && (
          <SweepGallery model={model} importanceOrder={importanceOrder} showIf={(images) => !leadsPage(images)} />
        )}
        {measured && model.rows > 2 && model.axisParameters.length > 1 && (
          <SlicePlots model={model} importanceOrder={importanceOrder} />
        )}
        {several && model.columns.some((c) => c.of === 'start' && c.values.some((v) => v > 0)) && (
          <Timeline model={model} />
        )}
      </div>
    </>
  )
}

const maxReasons = 3

// FailureReasons lists why trials failed, the most frequent reason first. Trials that the sweep's time limit ended did
// not fail.
function FailureReasons({ model, outOfTime }: { model: SweepModel; outOfTime: boolean }) {
  useRerenderOnChange(model, ['data'])
  const error = model.column('error')
  const rows = new Map<string, number[]>()
  if (error.texts?.some(Boolean)) {
    model.failed.forEach((bad, row) => {
      const text = bad && !(outOfTime && model.state(row) === 'cancelled') && error.texts![error.values[row]!]
      if (!text) return
      const kind = error.error_kinds?.[error.values[row]!] ?? text
      const failedRows = rows.get(kind)
      if (failedRows) failedRows.push(row)
      else rows.set(kind, [row])
    })
  }
  if (rows.size === 0) return null
  const reasons = [...rows.values()].sort((a, b) => b.length - a.length)
  const messageOf = (row: number) => error.texts![error.values[row]!]!
  const filterOf = (failedRows: number[]) => {
    const messages = [...new Set(failedRows.map(messageOf))]
    if (messages.length === 1) return `error == ${JSON.stringify(messages[0])}`
    // Indices are shorter than messages, but several sweeps share them.
    if (isMultiSweep(model.sweep)) return `error in ${JSON.stringify(messages)}`
    return `index in ${JSON.stringify(failedRows.map((row) => model.trialNumber(row)))}`
  }
  return (
    <section class="failures" aria-label="Why trials failed">
      <h2>Why trials failed</h2>
      <ul>
        {reasons.slice(0, maxReasons).map((failedRows) => (
          <li key={failedRows[0]}>
            <button class="quiet" title="Show only these" onClick={() => urlParams.set('where', filterOf(failedRows))}>
              {formatCount(failedRows.length, 'trial')}
            </button>
            <Link
              to={`/sweep/${encodeURIComponent(model.sweep)}/${model.trialNumber(failedRows[0]!)}`}
              title={messageOf(failedRows[0]!)}
            >
              {messageOf(failedRows[0]!)}
            </Link>
          </li>
        ))}
      </ul>
      {reasons.length > maxReasons && (
        <p class="quiet">and {formatCount(reasons.length - maxReasons, 'other reason')}</p>
      )}
    </section>
  )
}

function SweepActions({ sweep: s }: { sweep: SweepDetails }) {
  const actionHandler = (action: string, body?: unknown) => () =>
    postAndDispatchChanged(`${sweepApiPath(s.id)}/${action}`, body)
  const hasEnded = s.state === 'finished' || s.state === 'cancelled'
  const ended = s.finished + s.failed + s.cancelled
  const left = s.total >= 0 ? s.total - ended - s.running : -1
  const rest = left > 0 ? `The remaining ${formatCount(left, 'trial')}` : 'The remaining trials'
  return (
    <>
      {s.state === 'running' && s.alive && (
        <ConfirmButton
          owner={s.by}
          title="Pause"
          action="Pause"
          text={`No new trials will start.${s.running ? ` The ${formatCount(s.running, 'running trial')} can finish.` : ''}`}
          run={actionHandler('pause')}
        />
      )}
      {(s.state === 'paused' || (s.state === 'running' && !s.alive)) && (
        <ConfirmButton
          owner={s.by}
          title="Resume"
          action="Resume"
          text={`${rest} can start again.`}
          run={actionHandler('resume')}
        />
      )}
      {!hasEnded && s.alive && (
        <ConfirmButton
          owner={s.by}
          title="Cancel"
          danger
          action="Cancel the sweep"
          text={`${s.running ? `This stops ${formatCount(s.running, 'running trial')}. ` : ''}${rest} will not start, unless you resume the sweep. Finished trials keep their results.`}
          run={actionHandler('cancel')}
        />
      )}
      {s.failed > 0 && (
        <RerunButton
          sweep={s.id}
          title="Rerun failed"
          text={`This runs ${formatCount(s.failed, 'failed trial')} again with the same parameters.`}
          run={actionHandler('rerun', { failed: true })}
        />
      )}
      {/* The total of a cancelled sweep counts only started trials, so the number of remaining ones is unknown. */}
      {s.state === 'cancelled' && (
        <ConfirmButton
          owner={s.by}
          title="Resume"
          action="Resume"
          text={`${s.cancelled > 0 ? `This runs ${formatCount(s.cancelled, 'stopped trial')} again. ` : ''}Any remaining trials can start.`}
          run={actionHandler('resume')}
        />
      )}
      {hasEnded && s.running === 0 && (
        <ConfirmButton
          owner={s.by}
          title="Remove"
          danger
          action="Remove permanently"
          text={`This deletes ${s.name} and its ${formatCount(ended, 'trial')}, with all results, output, checkpoints and artifacts. It cannot be undone.`}
          run={() => sendDelete(sweepApiPath(s.id)).then(() => navigate('/'))}
        />
      )}
    </>
  )
}

// SweepFileEditor shows the sweep file. It can be edited while the sweep runs, for example to widen a range or change
// the priority.
function SweepFileEditor({ sweep, onSaved }: { sweep: SweepDetails; onSaved(): void }) {
  const same = sweep.parameters.filter((p) => !p.varies)
  const [text, setText] = useState<string | null>(null) // while it is edited
  // The version of the file that text is based on, so that another user's edit is not overwritten.
  const [edition, setEdition] = useState(0)
  const [editResult, setEditResult] = useState<EditResult | null>(null)
  const [error, setError] = useState('')
  const edit = (preview: boolean) =>
    postAndDispatchChanged<EditResult>(`${sweepApiPath(sweep.id)}/edit`, {
      source: text,
      version: edition,
      preview,
    }).then((e) => {
      setEditResult(e)
      setError('')
      return e
    })
  useThrottledRequest(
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
        onSaved()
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
            {sweep.alive && userMayChangeSweepOf(sweep.by) && (
              <button
                onClick={() => {
                  setEditResult(null)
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
              {error && <ErrorMessage error={error} />}
              {editResult?.mistakes.map((m, i) => (
                <p class="error" key={i}>
                  {m.line > 0 && `line ${m.line}: `}
                  <TextWithCode text={m.message} />
                </p>
              ))}
              {editResult &&
                editResult.mistakes.length === 0 &&
                (editResult.differences.length === 0 ? (
                  <p class="quiet">No changes yet. Changes do not affect trials that have already started.</p>
                ) : (
                  <pre>{editResult.differences.join('\n')}</pre>
                ))}
              {editResult?.mistakes.length === 0 && editResult.effects.map((e, i) => <p key={i}>{e}</p>)}
              <div class="buttons">
                <button onClick={() => setText(null)}>Close</button>
                <button
                  class="main"
                  disabled={!editResult || editResult.mistakes.length > 0 || editResult.differences.length === 0}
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
