// The page of a sweep: first the results, then the views of its trials.

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { type ProgressUpdate, useEventStream } from '../api/events'
import { queryString, sweepApiPath } from '../api/paths'
import { RefusedError, getJsonWhenOnline, getJsonWithRetries, userMayChangeSweepOf, withRetries } from '../api/requests'
import { type Conclusion } from '../api/results'
import { type SweepDetails } from '../api/sweeps'
import { Throttle, delayBackgroundRequests, useThrottledRequest } from '../api/throttle'
import { type TrialRow } from '../api/trials'
import { setLabels } from '../trials/labels'
import { SweepModel, TrialKind } from '../trials/model'
import { ErrorMessage } from '../ui/components'
import { formatWithCommas } from '../ui/format'
import { Link } from '../ui/link'
import { Page } from '../ui/page'
import { useUrlParam } from '../ui/url'
import { FailureReasons } from '../views/failures'
import { restoreViewFromUrl } from '../views/filter'
import { useImportances } from '../views/importance'
import { Summary, SummaryDetails } from '../views/summary'
import { TrialViews } from '../views/trialviews'
import { useWinners } from '../views/winner'
import { SweepActions } from './sweepactions'
import { SweepFileEditor } from './sweepfile'
import { SweepStatus } from './sweepstatus'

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
      <SweepStatus
        sweep={sweep}
        connection={connection}
        stoppedEarly={early}
        hasResults={hasFinalTrials && shownProgress === progressOf(sweep)}
      />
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
