// The page that compares trials: their parameters and results, the differences to one of them, and their curves in
// shared figures.

import { useState } from 'preact/hooks'
import { type ProgressUpdate, useEventStream } from '../api/events'
import { encodeTrialNumber, isMultiSweep, queryString, sweepApiPath, trialLabel, trialPagePath } from '../api/paths'
import { getJsonWhenOnline } from '../api/requests'
import { type SweepDetails } from '../api/sweeps'
import { delayBackgroundRequests, useThrottledRequest } from '../api/throttle'
import { type JsonNumber, type TrialDetails, type TrialRow, hasEnded, parseNumberOrNaN } from '../api/trials'
import { currentPath } from '../api/urlprefix'
import { filterForTrials } from '../trials/filter'
import { displayFactorOf, labelOf, setLabels } from '../trials/labels'
import { ErrorMessage, TrialStateBadge, useRerenderOnTheme } from '../ui/components'
import { Checkbox } from '../ui/controls'
import {
  elideCommonAffixes,
  flattenParameters,
  formatDuration,
  formatParameterValue,
  shortestUniqueNames,
  uniformFormatter,
} from '../ui/format'
import { Link } from '../ui/link'
import { Page } from '../ui/page'
import { useUrlParam } from '../ui/url'
import { Gallery } from '../views/artifacts'
import { MetricCharts, trialColorLookupIfFew } from '../views/metrics'

interface ComparedTrial extends TrialRow {
  error: string
  shownState: string
}

export function ComparePage({ sweep }: { sweep: string }) {
  const [list, setList] = useUrlParam('trials', '')
  const [all, setAll] = useUrlParam('all', '')
  const [reference, setReference] = useUrlParam('to', '')
  const [loaded, setRows] = useState<ComparedTrial[]>() // the best first
  const [details, setDetails] = useState<SweepDetails | null>(null)
  const [error, setError] = useState('')
  const [hoveredTrial, setHoveredTrial] = useState<number | undefined>(undefined)
  const numbers = list
    .split(',')
    .filter(Boolean)
    .map(Number)
    .filter((n) => Number.isInteger(n) && n >= 0)
  const rows = loaded ?? []
  const [latestEvent, setLatestEvent] = useState<unknown>()
  const names = sweep.split(',')
  const load = async () => {
    try {
      const found =
        numbers.length > 0
          ? await getJsonWhenOnline<TrialRow[]>(
              `${sweepApiPath(sweep)}/trials${queryString({ where: filterForTrials(sweep, numbers) })}`,
            )
          : []
      const unusual = `state in ["failed", "stopped early", "diverged", "no result", "infeasible"]`
      const where = `(${filterForTrials(sweep, numbers)}) && ${unusual}`
      const explained =
        found.length > 0
          ? await getJsonWhenOnline<TrialRow[]>(`${sweepApiPath(sweep)}/trials${queryString({ where })}`)
          : []
      const ends = await Promise.all(
        found.map((r) =>
          explained.some((other) => other.trial === r.trial && other.sweep === r.sweep)
            ? getJsonWhenOnline<TrialDetails>(`${sweepApiPath(r.sweep ?? sweep)}/trials/${r.index}`)
            : undefined,
        ),
      )
      const all = await Promise.all(names.map((n) => getJsonWhenOnline<SweepDetails>(sweepApiPath(n))))
      setLabels(Object.assign({}, ...all.map((s) => s.labels)), all)
      setDetails(all[0]!)
      setRows(
        found.map((r, i) => ({
          ...r,
          error: ends[i]?.error ?? '',
          shownState: ends[i]?.state ?? r.state,
          index: r.sweep ? encodeTrialNumber(names.indexOf(r.sweep), r.index) : r.index,
        })),
      )
      setError('')
    } catch (e) {
      setError((e as Error).message)
    }
  }
  useThrottledRequest(load, [sweep, list, latestEvent], 500, 'points')
  const connection = useEventStream('/api/events' + queryString({ sweep }), {
    again: setLatestEvent,
    sweeps: setLatestEvent,
    sweep: (data) => {
      const p = data as ProgressUpdate
      delayBackgroundRequests(p.rest, p.ended)
      if (!p.ended || [...p.running, ...p.ended].some((r) => numbers.includes(r.index))) setLatestEvent(p)
    },
  })
  useRerenderOnTheme()
  const path: [string, string][] = [
    [sweep.replaceAll(',', ', '), `/sweep/${encodeURIComponent(sweep)}`],
    [`${numbers.length} trials`, currentPath() + location.search],
  ]
  const referenceColumn = Math.max(
    0,
    rows.findIndex((r) => String(r.index) === reference),
  )
  const series = trialColorLookupIfFew(rows.map((r) => r.index))
  const objective = details?.metric
  const metrics = [...new Set(rows.flatMap((r) => Object.keys(r.metrics)))].sort(
    (a, b) => Number(b === objective) - Number(a === objective),
  )

  const parameters = [...new Set(rows.flatMap((r) => flattenParameters(r.params).map(([k]) => k)))]
  const short = shortestUniqueNames(parameters)
  const renderTextRow = (name: string, cells: string[], full = false) => {
    if (!all && new Set(cells).size === 1 && cells.length > 1) return null
    const numbers = cells.map(Number)
    const shown = full
      ? cells
      : cells.every((c, i) => c.trim() !== '' && !Number.isNaN(numbers[i]))
        ? numbers.map(uniformFormatter(numbers))
        : elideCommonAffixes(cells)
    return (
      <tr key={name}>
        <th scope="row" title={name}>
          {short.get(name) ?? name}
        </th>
        {cells.map((c, i) => (
          <td
            key={i}
            title={c}
            class={full ? 'full' : c === cells[referenceColumn] && i !== referenceColumn ? 'quiet' : ''}
          >
            {shown[i]}
          </td>
        ))}
      </tr>
    )
  }
  // renderMetricRow is a line of numbers, with their differences to the reference.
  const renderMetricRow = (metric: string) => {
    const goal = details?.goals[metric]
    const values = rows.map(
      (r) => parseNumberOrNaN((goal ? r.best[metric] : r.metrics[metric]) as JsonNumber) * displayFactorOf(metric),
    )
    if (!all && new Set(values).size === 1 && values.length > 1) return null
    const differences = values.map((v) => v - values[referenceColumn]!)
    const text = uniformFormatter(values)
    const finite = values.filter(Number.isFinite)
    const best = goal && (goal === 'maximize' ? Math.max(...finite) : Math.min(...finite))
    // A result that equals the last value may be a last value or a mean.
    const isPeaked = rows.some((r) => hasEnded(r.state) && r.best[metric] !== r.metrics[metric])
    const prefix = goal ? (isPeaked ? 'best ' : '') : 'last '
    const name = prefix + labelOf(metric)
    return (
      <tr key={name}>
        <th scope="row" title={name}>
          {name}
        </th>
        {values.map((v, i) => (
          <td key={i}>
            {v === best ? <b>{text(v)}</b> : text(v)}
            {i !== referenceColumn && Number.isFinite(differences[i]) && (
              <small class={goal && (goal === 'maximize' ? differences[i]! > 0 : differences[i]! < 0) ? 'better' : ''}>
                {differences[i]! > 0 ? '+' : ''}
                {text(differences[i]!)}
              </small>
            )}
          </td>
        ))}
      </tr>
    )
  }
  const formatParameter = (r: TrialRow, name: string) =>
    formatParameterValue(new Map(flattenParameters(r.params)).get(name))
  const missing = loaded ? numbers.filter((n) => !rows.some((r) => r.index === n)) : []
  return (
    <Page breadcrumbs={path} connection={connection}>
      <section>
        <header class="head">
          <h1>Trial comparison</h1>
          <Checkbox label="show equal values" value={all !== ''} onChange={(v) => setAll(v ? 'yes' : '')} />
          {!isMultiSweep(sweep) && (
            <AddTrialForm
              sweep={sweep}
              trialNumbers={numbers}
              onAdd={(n) => setList([...new Set([...numbers, n])].join())}
            />
          )}
        </header>
        {error && <ErrorMessage error={error} />}
        {missing.length > 0 && !error && (
          <p class="quiet">Not started: {missing.map((n) => trialLabel(sweep, n)).join(', ')}</p>
        )}
        <div class="scroll">
          <table
            class="list compare"
            onPointerOver={(e) => {
              const cell = (e.target as Element).closest<HTMLTableCellElement>('td, th')
              setHoveredTrial(cell ? rows[cell.cellIndex - 1]?.index : undefined)
            }}
            onPointerLeave={() => setHoveredTrial(undefined)}
          >
            <thead>
              <tr>
                <td />
                {rows.map((r) => (
                  <th key={r.index} scope="col">
                    <i class="key" style={{ background: series(r.index) ?? 'var(--quiet)' }} />
                    <Link to={trialPagePath(sweep, r.index)}>{trialLabel(sweep, r.index)}</Link>
                    <button
                      class="quiet"
                      aria-label={`remove ${trialLabel(sweep, r.index)}`}
                      onClick={() => setList(numbers.filter((n) => n !== r.index).join())}
                    >
                      ×
                    </button>
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {rows.length > 1 && (
                <tr>
                  <th scope="row">reference</th>
                  {rows.map((r, i) => (
                    <td key={r.index}>
                      <input
                        type="radio"
                        name="to"
                        checked={i === referenceColumn}
                        aria-label={`compare with ${trialLabel(sweep, r.index)}`}
                        onChange={() => setReference(String(r.index))}
                      />
                    </td>
                  ))}
                </tr>
              )}
              <tr>
                <th scope="row">state</th>
                {rows.map((r) => (
                  <td key={r.index}>
                    <TrialStateBadge state={r.shownState} />
                  </td>
                ))}
              </tr>
              {rows.some((r) => r.error) &&
                renderTextRow(
                  'error',
                  rows.map((r) => r.error),
                  true,
                )}
              {metrics.filter((m) => m === objective).map(renderMetricRow)}
              {parameters.map((p) =>
                renderTextRow(
                  p,
                  rows.map((r) => formatParameter(r, p)),
                ),
              )}
              {metrics.filter((m) => m !== objective).map(renderMetricRow)}
              {renderTextRow(
                'time',
                rows.map((r) => formatDuration(r.duration_s)),
              )}
              {renderTextRow(
                'worker',
                rows.map((r) => r.worker),
              )}
            </tbody>
          </table>
        </div>
      </section>
      <MetricCharts
        sweep={sweep}
        metrics={metrics}
        indices={rows.map((r) => r.index)}
        reloadKey={loaded}
        initialCount={12}
        hoveredTrial={hoveredTrial}
      />
      {!isMultiSweep(sweep) && (
        <Gallery sweep={sweep} trials={rows.map(({ index }) => ({ index }))} reloadKey={loaded} />
      )}
    </Page>
  )
}

// AddTrialForm takes another trial into the comparison: by its number, or the best one that is not there yet.
function AddTrialForm({
  sweep,
  trialNumbers,
  onAdd,
}: {
  sweep: string
  trialNumbers: number[]
  onAdd(trialNumber: number): void
}) {
  const [text, setText] = useState('')
  const addNextBest = () =>
    getJsonWhenOnline<TrialRow[]>(
      `${sweepApiPath(sweep)}/trials${queryString({ limit: 1, where: `state == "finished" && not (index in [${trialNumbers.join()}])` })}`,
    ).then(
      ([r]) => {
        if (r) onAdd(r.index)
      },
      () => undefined,
    )
  const add = (e: Event) => {
    e.preventDefault()
    if (/^\d+$/.test(text)) onAdd(Number(text))
    setText('')
  }
  return (
    <form class="controls" onSubmit={add}>
      <input
        type="text"
        inputMode="numeric"
        size={6}
        aria-label="Index of a trial to add"
        placeholder="index"
        value={text}
        onInput={(e) => setText(e.currentTarget.value)}
      />
      <button>Add</button>
      <button type="button" onClick={() => void addNextBest()}>
        Add the next best
      </button>
    </form>
  )
}
