// The page that compares trials: their parameters and results, the differences to one of them, and their curves in shared figures.

import { useState } from 'preact/hooks'
import {
  type Num,
  type Progress,
  type Row,
  type SweepDetails,
  type TrialDetails,
  get,
  isJoint,
  numberOf,
  plainNumber,
  query,
  sweepPath,
  trialName,
  trialOf,
  trialPath,
} from './api'
import { telling } from './column'
import { alike, apart, duration, flat, shortNames, value } from './format'
import { called, factorOf, take } from './labels'
import { Link } from './link'
import { Check } from './figure'
import { useLive } from './live'
import { Metrics, seriesOf } from './metrics'
import { rest, usePaced } from './pace'
import { Page, Problem, useTheme } from './parts'
import { Gallery } from './pictures'
import { State } from './table'
import { currentPath } from './root'
import { useView } from './view'

// whereOf is the filter that finds trials by their numbers on the page.
function whereOf(sweep: string, numbers: number[]): string {
  const of = new Map<string, number[]>()
  for (const n of numbers) {
    const t = trialOf(sweep, n)
    of.set(t.sweep, [...(of.get(t.sweep) ?? []), t.index])
  }
  return [...of]
    .map(([name, list]) => `${isJoint(sweep) ? `sweep == ${JSON.stringify(name)} && ` : ''}index in [${list.join()}]`)
    .join(' || ')
}

interface Compared extends Row {
  error: string
  stopped: boolean
}

export function ComparePage({ sweep }: { sweep: string }) {
  const [list, setList] = useView('trials', '')
  const [all, setAll] = useView('all', '')
  const [reference, setReference] = useView('to', '')
  const [rows, setRows] = useState<Compared[]>([]) // the best first
  const [about, setAbout] = useState<SweepDetails | null>(null)
  const [error, setError] = useState('')
  const [pointed, setPointed] = useState<number | undefined>(undefined)
  const numbers = list
    .split(',')
    .filter(Boolean)
    .map(Number)
    .filter((n) => Number.isInteger(n) && n >= 0)
  const [moved, setMoved] = useState(0)
  const [stamp, setStamp] = useState(0)
  const names = sweep.split(',')
  const load = async () => {
    try {
      const found =
        numbers.length > 0
          ? await get<Row[]>(`${sweepPath(sweep)}/trials${query({ where: whereOf(sweep, numbers) })}`)
          : []
      const stopped =
        found.length > 0
          ? await get<Row[]>(
              `${sweepPath(sweep)}/trials${query({ where: `(${whereOf(sweep, numbers)}) && class == "stopped"` })}`,
            )
          : []
      const errors = await Promise.all(
        found.map((r) =>
          r.state === 'failed'
            ? get<TrialDetails>(`${sweepPath(r.sweep ?? sweep)}/trials/${r.index}`).then((t) => t.error ?? '')
            : '',
        ),
      )
      const all = await Promise.all(names.map((n) => get<SweepDetails>(sweepPath(n))))
      take(
        Object.assign({}, ...all.map((s) => s.labels)),
        all.every((s) => s.epochs),
      )
      setAbout(all[0]!)
      setRows(
        found.map((r, i) => ({
          ...r,
          error: errors[i]!,
          stopped: r.state === 'finished' && stopped.some((s) => s.trial === r.trial),
          index: r.sweep ? numberOf(names.indexOf(r.sweep), r.index) : r.index,
        })),
      )
      setStamp((n) => n + 1)
      setError('')
    } catch (e) {
      setError((e as Error).message)
    }
  }
  usePaced(load, [sweep, list, moved], 500, 'points')
  const live = useLive('/api/events' + query({ sweep: isJoint(sweep) ? '' : sweep }), {
    again: () => setMoved((n) => n + 1),
    home: () => setMoved((n) => n + 1),
    sweep: (data) => {
      const p = data as Progress
      rest(p.rest, p.ended)
      if (!p.ended || [...p.running, ...p.ended].some((r) => numbers.includes(r.index))) setMoved((n) => n + 1)
    },
  })
  useTheme()
  const path: [string, string][] = [
    [sweep.replaceAll(',', ', '), `/sweep/${encodeURIComponent(sweep)}`],
    [`${numbers.length} trials`, currentPath() + location.search],
  ]
  const to = Math.max(
    0,
    rows.findIndex((r) => String(r.index) === reference),
  )
  const series = seriesOf(rows.map((r) => r.index))
  const objective = about?.metric
  const metrics = telling([...new Set(rows.flatMap((r) => Object.keys(r.metrics)))], objective)

  const parameters = [...new Set(rows.flatMap((r) => flat(r.params).map(([k]) => k)))]
  const short = shortNames(parameters)
  const line = (name: string, cells: string[], full = false) => {
    if (!all && new Set(cells).size === 1 && cells.length > 1) return null
    const numbers = cells.map(Number)
    const shown = full
      ? cells
      : cells.every((c, i) => c.trim() !== '' && !Number.isNaN(numbers[i]))
        ? numbers.map(alike(numbers))
        : apart(cells)
    return (
      <tr key={name}>
        <th scope="row" title={name}>
          {short.get(name) ?? name}
        </th>
        {cells.map((c, i) => (
          <td key={i} title={c} class={full ? 'full' : c === cells[to] && i !== to ? 'quiet' : ''}>
            {shown[i]}
          </td>
        ))}
      </tr>
    )
  }
  // measured is a line of numbers, with their differences to the reference.
  const measured = (metric: string) => {
    const goal = about?.goals[metric]
    const values = rows.map((r) => plainNumber((goal ? r.best[metric] : r.metrics[metric]) as Num) * factorOf(metric))
    if (!all && new Set(values).size === 1 && values.length > 1) return null
    const away = values.map((v) => v - values[to]!)
    const text = alike(values)
    const finite = values.filter(Number.isFinite)
    const best = goal && (goal === 'maximize' ? Math.max(...finite) : Math.min(...finite))
    const name = `${goal ? 'best' : 'last'} ${called(metric)}`
    return (
      <tr key={name}>
        <th scope="row" title={name}>
          {name}
        </th>
        {values.map((v, i) => (
          <td key={i}>
            {v === best ? <b>{text(v)}</b> : text(v)}
            {i !== to && Number.isFinite(away[i]) && (
              <small class={goal && (goal === 'maximize' ? away[i]! > 0 : away[i]! < 0) ? 'better' : ''}>
                {away[i]! > 0 ? '+' : ''}
                {text(away[i]!)}
              </small>
            )}
          </td>
        ))}
      </tr>
    )
  }
  const param = (r: Row, name: string) => value(new Map(flat(r.params)).get(name))
  const missing = stamp > 0 ? numbers.filter((n) => !rows.some((r) => r.index === n)) : []
  return (
    <Page path={path} live={live}>
      <section>
        <header class="head">
          <h1>Trial comparison</h1>
          <Check label="show equal values" value={all !== ''} choose={(v) => setAll(v ? 'yes' : '')} />
          {!isJoint(sweep) && (
            <Add sweep={sweep} numbers={numbers} choose={(n) => setList([...new Set([...numbers, n])].join())} />
          )}
        </header>
        {error && <Problem error={error} />}
        {missing.length > 0 && !error && (
          <p class="quiet">Not started: {missing.map((n) => trialName(sweep, n)).join(', ')}</p>
        )}
        <div class="scroll">
          <table
            class="list compare"
            onPointerOver={(e) =>
              setPointed(
                rows[((e.target as Element).closest('td, th') as HTMLTableCellElement | null)?.cellIndex! - 1]?.index,
              )
            }
            onPointerLeave={() => setPointed(undefined)}
          >
            <thead>
              <tr>
                <td />
                {rows.map((r) => (
                  <th key={r.index} scope="col">
                    <i class="key" style={{ background: series(r.index) ?? 'var(--quiet)' }} />
                    <Link to={trialPath(sweep, r.index)}>{trialName(sweep, r.index)}</Link>
                    <button
                      class="quiet"
                      aria-label={`remove ${trialName(sweep, r.index)}`}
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
                        checked={i === to}
                        aria-label={`compare with ${trialName(sweep, r.index)}`}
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
                    <State state={r.stopped ? 'stopped early' : r.state} />
                  </td>
                ))}
              </tr>
              {rows.some((r) => r.error) &&
                line(
                  'error',
                  rows.map((r) => r.error),
                  true,
                )}
              {metrics.filter((m) => m === objective).map(measured)}
              {parameters.map((p) =>
                line(
                  p,
                  rows.map((r) => param(r, p)),
                ),
              )}
              {metrics.filter((m) => m !== objective).map(measured)}
              {line(
                'time',
                rows.map((r) => duration(r.duration_s)),
              )}
              {line(
                'worker',
                rows.map((r) => r.worker),
              )}
            </tbody>
          </table>
        </div>
      </section>
      <Metrics
        sweep={sweep}
        metrics={metrics}
        indices={rows.map((r) => r.index)}
        stamp={stamp}
        first={12}
        objective={objective}
        pointed={pointed}
      />
      {!isJoint(sweep) && <Gallery sweep={sweep} trials={rows.map(({ index }) => ({ index }))} stamp={stamp} />}
    </Page>
  )
}

// Add takes another trial into the comparison: by its number, or the best one that is not there yet.
function Add({ sweep, numbers, choose }: { sweep: string; numbers: number[]; choose(n: number): void }) {
  const [text, setText] = useState('')
  const next = () =>
    get<Row[]>(
      `${sweepPath(sweep)}/trials${query({ limit: 1, where: `state == "finished" && not (index in [${numbers.join()}])` })}`,
    ).then(
      ([r]) => {
        if (r) choose(r.index)
      },
      () => undefined,
    )
  const add = (e: Event) => {
    e.preventDefault()
    if (/^\d+$/.test(text)) choose(Number(text))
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
      <button type="button" onClick={() => void next()}>
        Add the next best
      </button>
    </form>
  )
}
