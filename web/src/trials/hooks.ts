// Derives the model of a page from its sweeps and its address.

import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { type Connection, useEventStream } from '../api/events'
import { isOffline } from '../api/offline'
import { encodeTrialNumber, isMultiSweep, queryString, sweepApiPath } from '../api/paths'
import { RefusedError, getBinaryColumnsWhenOnline } from '../api/requests'
import { type Standings } from '../api/results'
import { useThrottledRequest } from '../api/throttle'
import { type ValueRange } from '../draw/scale'
import { replacePath, urlParams, useUrlParam } from '../ui/url'
import { brushOf, serializeBrushes } from './brush'
import { type Column } from './column'
import { type TrialData, loadCommonStepColumn } from './data'
import { evaluateFilterIfSupported } from './expression'
import { type SweepSnapshot, SweepFeed } from './feed'
import { type ShownTrials, applyFilter } from './filter'
import { SweepModel } from './model'
import { TrialSelection } from './selection'
import { Trials } from './trials'

const followRename = (names: string): void => replacePath(`/sweep/${encodeURIComponent(names)}`)

export function useSweeps(names: string): SweepSnapshot & { connection: Connection; reload(): void } {
  const [snapshot, setSnapshot] = useState<SweepSnapshot>({ sweeps: [] })
  const feed = useMemo(() => new SweepFeed(names, setSnapshot, followRename), [names])
  useLayoutEffect(() => {
    feed.reload()
    return () => feed.stop()
  }, [feed])
  const connection = useEventStream('/api/events' + queryString({ sweep: names }), feed.handlers)
  return { ...snapshot, connection, reload: feed.reload }
}

// findMatchingTrials lets the coordinator evaluate an expression. If that is wrong, the error says why.
export async function findMatchingTrials(sweep: string, where: string): Promise<number[]> {
  const path = sweepApiPath(sweep) + '/match' + queryString({ where })
  const { header, data } = await getBinaryColumnsWhenOnline<{ rows: number }>(path)
  const sweepPosition = (i: number) => (isMultiSweep(sweep) ? data[header.rows + i]! : 0)
  return Array.from(data.subarray(0, header.rows), (index, i) => encodeTrialNumber(sweepPosition(i), index))
}

const nullIfRefused = (e: Error): null => {
  if (e instanceof RefusedError) return null
  throw e
}

export interface FilteredTrials {
  data: TrialData
  shown: ShownTrials
}

// useFilteredTrials applies the filter in the address. While that needs the coordinator, the previous trials stay.
export function useFilteredTrials(loaded: TrialData): FilteredTrials | undefined {
  const [where] = useUrlParam('where', '')
  const [brush] = useUrlParam('brush', '')
  const [hide] = useUrlParam('hide', '')
  const [stopped] = useUrlParam('stopped', '')
  const filter = useMemo(() => ({ where, brush, hide, stopped }), [where, brush, hide, stopped])

  const [atCommonStep, setAtCommonStep] = useState<{ column?: Column | null | undefined }>()
  const loadAtCommonStep = async () =>
    setAtCommonStep(
      stopped === 'same' ? { column: await loadCommonStepColumn(loaded).catch(nullIfRefused) } : undefined,
    )
  useThrottledRequest(loadAtCommonStep, [stopped, loaded.revision], 0, 'user')
  const trials = useMemo(() => {
    const column = stopped === 'same' && atCommonStep?.column
    return new Trials(column && column.values.length === loaded.rows ? { ...loaded, commonStepColumn: column } : loaded)
  }, [loaded, stopped, atCommonStep])

  const local = useMemo(() => evaluateFilterIfSupported(where, trials.columns, trials.rows), [where, trials])
  const needsServer = where !== '' && !local
  const [answer, setAnswer] = useState<{ where: string; found: number[] | null }>() // null if the expression is wrong
  const askServer = async () =>
    setAnswer(
      needsServer ? { where, found: await findMatchingTrials(loaded.sweep, where).catch(nullIfRefused) } : undefined,
    )
  useThrottledRequest(askServer, [where, loaded], 100, 'user')

  const isWaiting = (needsServer && answer?.where !== where) || (stopped === 'same' && !atCommonStep && !isOffline())
  const current = useMemo(() => {
    if (isWaiting) return undefined
    const found = needsServer ? answer?.found : null
    const matches = found ? new Uint8Array(trials.rows) : local
    for (const trial of found ?? []) matches![trials.rowOfTrial(trial)] = 1
    return { data: trials.data, shown: applyFilter(trials, filter, matches) }
  }, [trials, filter, local, answer, needsServer, isWaiting])
  const latest = useRef(current)
  return (latest.current = current ?? latest.current)
}

export function useModel(
  { data, shown }: FilteredTrials,
  standings: Standings | undefined,
  order: string[],
): SweepModel {
  const [color] = useUrlParam('colour', '')
  const [selection] = useState(() => new TrialSelection())
  const orderText = JSON.stringify(order) // an equal order must not draw all figures again
  return useMemo(() => {
    const importanceOrder = JSON.parse(orderText) as string[]
    return new SweepModel(data, { shown, color, standings, importanceOrder, selection })
  }, [data, shown, color, standings, orderText, selection])
}

// useModelAfterFigures returns the previous model until the figures show a new filter, because the user looks at them.
export function useModelAfterFigures(model: SweepModel): SweepModel {
  const { filter } = model.view.shown
  const [drawnFilter, setDrawnFilter] = useState(filter)
  useEffect(() => setDrawnFilter(filter), [filter])
  const latest = useRef(model)
  return drawnFilter === filter ? (latest.current = model) : latest.current
}

// useSelection renders a component again when the pointer or the selection changes.
export function useSelection({ selection }: SweepModel): TrialSelection {
  const [, setShown] = useState({})
  useEffect(() => selection.subscribe(() => setShown({})), [selection])
  return selection
}

// setBrushes replaces the brushes of some columns. A column without a range loses its brush.
export function setBrushes(model: SweepModel, ranges: [Column, ValueRange | null][]): void {
  const brushes = new Map(model.view.shown.brushes)
  for (const [column, range] of ranges) {
    const brush = brushOf(column, range)
    if (brush) brushes.set(column, brush)
    else brushes.delete(column)
  }
  urlParams.set('brush', serializeBrushes(brushes))
}
