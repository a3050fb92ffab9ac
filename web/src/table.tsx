// The table of the trials. Only the visible rows are in the page, so large tables are fast.

import { useMemo, useRef, useState } from 'preact/hooks'
import { isJoint, post, query, sweepPath, trialPath } from './api'
import { type Column, byImportance, nameOf } from './column'
import { meant } from './comparisons'
import { duration, plural, whole } from './format'
import { Link } from './link'
import { Star } from './marks'
import { Kind, type Model } from './model'
import { useChanges } from './parts'
import { Rerun } from './rerun'
import { rooted } from './root'
import { useView } from './view'

const rowHeight = 25
const ahead = 5 // extra rows above and below the visible rows
const mostRows = 500_000 // browsers limit the height of an element

export function Table({ model, important, alive }: { model: Model; important: string[]; alive: boolean }) {
  const [sort, setSort] = useView('sort', '')
  const box = useRef<HTMLDivElement>(null)
  const [top, setTop] = useState(0)
  const [where] = useView('where', '')
  const inside = useRef(new Set<'pointer' | 'focus'>())
  const [, redraw] = useState(0)
  const from = useRef(-1) // the row that was clicked last: a click with shift selects all trials from there

  useChanges(model, ['data', 'filter', 'hover', 'select'])

  const csvColumns = useMemo(() => {
    const best = model.best
    const failed = model.column('error')
    const limits = model.limits
    const marks = (['tags', 'note'] as const)
      .map((name) => model.marked(name))
      .filter((c) => c?.texts?.some(Boolean)) as Column[]
    const hidden = new Set(['index', 'state', 'attempts', 'worker', 'duration_s', 'class', 'error'])
    const rest = model.columns.filter((c) => !hidden.has(c.name) && c !== best && c.of !== 'best')
    const last = model.judged ? model.metrics.find((m) => m.label === best.label) : undefined
    const parameters = rest.filter((c) => c.of === 'parameter')
    const metrics = model.metrics.filter((c) => c !== last && !(model.judged && c === best))
    const tail = ['duration_s', 'worker', 'attempts']
      .map((n) => model.column(n))
      .filter((c) => c.name !== 'attempts' || many(c, model.rows))
    const outcome = [model.column('state'), ...(model.judged ? [best] : [])]
    if (innerWidth < 600) outcome.reverse() // the result must be visible without scrolling
    return [
      model.column('index'),
      ...outcome,
      ...parameters,
      ...metrics,
      ...marks,
      ...tail,
      ...(limits?.texts?.some(Boolean) ? [limits] : []),
      ...(failed.texts?.some(Boolean) ? [failed] : []),
    ]
  }, [model, model.dataVersion])
  // The important parameters are visible without scrolling. Like the rows, the columns do not move away from a click.
  const parameterOrder = useRef(important)
  if (inside.current.size === 0) parameterOrder.current = important
  const parameters = byImportance(
    csvColumns.filter((c) => c.of === 'parameter'),
    parameterOrder.current,
  )
  // The metric of a violated constraint explains the ranking, so it stands beside the result.
  const violationWords = model.limits?.texts?.flatMap((text) => text.split(/[\s,()<>=!"]+/)) ?? []
  const constrained = csvColumns.filter((c) => c.of === 'metric' && violationWords.includes(c.label))
  const leading = csvColumns.slice(0, model.judged ? 3 : 2) // the index, the state and the result
  const columns = [...new Set([...leading, ...constrained, ...parameters, ...csvColumns])]

  const key = sort.replace(/^-/, '')
  const by = columns.find((c) => c.name === key)
  const [all, changed] = useOrder(
    model,
    model.ranked(by, sort.startsWith('-')),
    `${sort} ${model.expression(where)}`,
    inside.current.size > 0,
  )
  const enter = (what: 'pointer' | 'focus') => () => {
    inside.current.add(what)
  }
  const leave = (what: 'pointer' | 'focus') => () => {
    if (inside.current.delete(what) && inside.current.size === 0) redraw((n) => n + 1)
  }
  const rows = all.subarray(0, mostRows)

  const widths = useMemo(
    () => columns.map((c) => widthOf(model, c)),
    [columns.map((c) => c.name).join(), model.rows >> 6],
  )
  const first = Math.max(0, Math.floor(top / rowHeight) - ahead)
  const shown = [...rows.subarray(first, first + 18 + 2 * ahead)]
  const order = (c: Column) => setSort(sort === c.name ? '-' + c.name : sort === '-' + c.name ? '' : c.name)

  // The arrow keys move through the rows, Enter opens a trial and space selects it.
  const keys = (e: KeyboardEvent) => {
    const at = rows.indexOf(model.hover)
    const to = {
      ArrowDown: at + 1,
      ArrowUp: at - 1,
      PageDown: at + 12,
      PageUp: at - 12,
      Home: 0,
      End: rows.length - 1,
    }[e.key]
    if (to !== undefined) {
      const next = Math.min(rows.length - 1, Math.max(0, to))
      model.setHover(rows[next] ?? -1)
      const b = box.current!
      const y = next * rowHeight
      if (y < b.scrollTop) b.scrollTop = y
      else if (y > b.scrollTop + b.clientHeight - 3 * rowHeight) b.scrollTop = y - b.clientHeight + 3 * rowHeight
    } else if (e.key === ' ' && at >= 0) {
      model.toggle(rows[at]!)
    } else if (e.key === 'Enter' && at >= 0) {
      box.current!.querySelector<HTMLAnchorElement>('tr.hover a')?.click()
    } else {
      return
    }
    e.preventDefault()
  }

  const click = (e: MouseEvent, row: number) => {
    if (e.target instanceof HTMLAnchorElement) return
    const [a, b] = [rows.indexOf(from.current), rows.indexOf(row)]
    if (e.shiftKey && a >= 0)
      model.select([
        ...model.selected,
        ...Array.from(rows.subarray(Math.min(a, b), Math.max(a, b) + 1), (r) => model.index(r)),
      ])
    else model.toggle(row)
    from.current = row
  }

  return (
    <section
      class="figure wide"
      id="trials"
      aria-label="Trials"
      onPointerEnter={enter('pointer')}
      onPointerLeave={leave('pointer')}
      onFocusIn={enter('focus')}
      onFocusOut={leave('focus')}
    >
      <header>
        <h2>Trials</h2>
        <span class="quiet">
          {model.passing === model.rows ? whole(model.rows) : `${whole(model.passing)} of ${whole(model.rows)}`},{' '}
          {by ? `by ${nameOf(by)}` : model.judged ? 'best first' : 'by index'}
          {all.length > rows.length &&
            `; only the first ${whole(rows.length)} are listed, use the filter to see others`}
        </span>
        {changed && (
          <button class="quiet" onClick={changed}>
            The order has changed: sort again
          </button>
        )}
        <a
          class="save"
          download={`${model.sweep}.csv`}
          href={rooted(
            `${sweepPath(model.sweep)}/trials${query({ format: 'csv', columns: csvColumns.map((c) => (c === model.best ? model.result : c).name).join(), where: model.expression(meant(where)), sort: by ? sort : '' })}`,
          )}
        >
          CSV
        </a>
      </header>
      <div
        class="table"
        ref={box}
        tabIndex={0}
        role="region"
        aria-label="Trials, navigable with the arrow keys"
        onScroll={(e) => setTop(e.currentTarget.scrollTop)}
        onKeyDown={keys}
      >
        <table
          aria-rowcount={rows.length + 1}
          style={{ width: `calc(${widths.reduce((sum, w) => sum + w, 0)}ch + ${widths.length * 16}px)` }}
        >
          <colgroup>
            {widths.map((w, i) => (
              <col key={i} style={{ width: `calc(${w}ch + 16px)` }} />
            ))}
          </colgroup>
          <thead>
            <tr aria-rowindex={1}>
              {columns.map((c) => (
                <th
                  key={c.name}
                  class={c.texts ? '' : 'number'}
                  aria-sort={by === c ? (sort.startsWith('-') ? 'descending' : 'ascending') : 'none'}
                >
                  <button onClick={() => order(c)} title={c.name}>
                    {nameOf(c)}
                    {by === c ? (sort.startsWith('-') ? ' ↓' : ' ↑') : ''}
                  </button>
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {first > 0 && <tr style={{ height: `${first * rowHeight}px` }} aria-hidden="true" />}
            {shown.map((r, i) => (
              <tr
                key={i} // scrolling reuses the rows for other trials
                aria-rowindex={first + i + 2}
                aria-selected={model.selected.has(model.index(r))}
                class={(r === model.hover ? 'hover ' : '') + (model.selected.has(model.index(r)) ? 'selected' : '')}
                onPointerEnter={() => model.setHover(r)}
                onMouseDown={(e) => {
                  if (e.shiftKey) e.preventDefault()
                }} // no text is selected
                onClick={(e) => click(e, r)}
              >
                {columns.map((c) => (
                  <td key={c.name} class={c.texts ? '' : 'number'} title={c.texts ? c.texts[c.values[r]!] : undefined}>
                    {c.name === 'index' && (
                      <Star
                        sweep={model.sweep}
                        index={model.index(r)}
                        tags={model.tags(r)}
                        change={alive ? model.tag : undefined}
                      />
                    )}
                    {cell(model, c, r)}
                  </td>
                ))}
              </tr>
            ))}
            {rows.length > first + shown.length && (
              <tr style={{ height: `${(rows.length - first - shown.length) * rowHeight}px` }} aria-hidden="true" />
            )}
          </tbody>
        </table>
        {rows.length === 0 && (
          <p class="empty">{model.rows === 0 ? 'No trial has started yet.' : 'No trial matches the filter.'}</p>
        )}
      </div>
      <Selection model={model} alive={alive} />
    </section>
  )
}

// useOrder keeps the order of the rows while the pointer or the focus is in the table, so that no row moves away from a click. New rows come
// last. It returns the rows, and if the order has changed, a function that takes the new one.
function useOrder(
  model: Model,
  now: Int32Array,
  question: string,
  inside: boolean,
): [Int32Array, (() => void) | undefined] {
  const kept = useRef({ question: '', rows: now })
  const [, redraw] = useState(0)
  if (!inside || kept.current.question !== question) kept.current = { question, rows: now }
  else if (kept.current.rows !== now) {
    const old = new Uint8Array(model.rows)
    for (const r of kept.current.rows) old[r] = 1
    const left = kept.current.rows.filter((r) => model.mask[r])
    const rows = new Int32Array(now.length)
    rows.set(left)
    rows.set(
      now.filter((r) => !old[r]),
      left.length,
    )
    kept.current.rows = rows
  }
  const { rows } = kept.current
  const again = () => {
    kept.current.rows = now
    redraw((n) => n + 1)
  }
  return [rows, rows !== now && rows.some((r, i) => r !== now[i]) ? again : undefined]
}

const many = (c: Column, rows: number) => {
  for (let i = 0; i < rows; i++) if (c.values[i]! > 1) return true
  return false
}

function cell(model: Model, c: Column, row: number) {
  const v = c.values[row]!
  if (c.name === 'index') return <Link to={trialPath(model.sweep, model.index(row))}>{v}</Link>
  if (c.name === 'state' && model.isBaseline(row) && model.kinds[row] === Kind.finished)
    return <span class="state finished">baseline</span>
  if (c.name === 'state' && model.breaks(row) && model.kinds[row] === Kind.finished)
    return (
      <span class="state" title={`Violates ${model.breaks(row)}`}>
        infeasible
      </span>
    )
  if (c.name === 'state')
    return (
      <State
        state={model.kinds[row] === Kind.diverged ? 'diverged' : model.state(row)}
        at={model.kinds[row] === Kind.stopped ? model.lastStep?.values[row] : undefined}
      />
    )
  if (c.name === 'duration_s') return duration(v)
  return model.text(c, row)
}

// widthOf is the width of a column in digits. The page sets it, because a browser takes long to compute it, and columns would jump when
// rows are added.
function widthOf(model: Model, c: Column): number {
  let longest = Math.max(Math.min(nameOf(c).length, 24), c.texts || c.name === 'index' ? 0 : 8) // a new trial may have a longer number
  const step = Math.max(1, Math.floor(model.rows / 200))
  for (let r = 0; r < model.rows; r += step) {
    const text =
      c.name === 'state' ? 'stopped at 100' : c.name === 'duration_s' ? duration(c.values[r]!) : model.text(c, r)
    longest = Math.max(longest, text.length)
  }
  return Math.min(32, longest + (c.name === 'index' ? 3 : 0)) // for the star
}

// State shows the state of a trial. at is the last step of a trial that was stopped early.
export const State = ({ state, at }: { state: string; at?: number | undefined }) => (
  <span class={`state ${at === undefined ? state : 'stopped'}`}>{at === undefined ? state : `stopped at ${at}`}</span>
)

// Selection has the actions for the selected trials.
function Selection({ model, alive }: { model: Model; alive: boolean }) {
  if (model.selected.size === 0)
    return (
      <p class="note">
        Click rows, lines or dots to select trials, then compare or hide them. Shift-click selects a range of rows.
      </p>
    )
  const list = [...model.selected].sort((a, b) => a - b)
  return (
    <p class="note selection">
      {plural(list.length, 'trial')} selected:{' '}
      {list.length > 1 && (
        <Link class="button" to={`/compare/${encodeURIComponent(model.sweep)}?trials=${list.join()}`}>
          Compare
        </Link>
      )}
      {list.length === 1 && (
        <Link class="button" to={trialPath(model.sweep, list[0]!)}>
          Open
        </Link>
      )}
      <button onClick={() => model.hide(list)}>Hide</button>
      {alive && !isJoint(model.sweep) && (
        <Rerun
          sweep={model.sweep}
          title="Rerun"
          text={`${list.length === 1 ? `Trial ${list[0]} runs` : `The ${plural(list.length, 'trial')} run`} again with the same parameters. The new results replace the old ones.`}
          run={() => post(`${sweepPath(model.sweep)}/rerun`, { indices: list }).then(() => model.select([]))}
        />
      )}
      <button onClick={() => model.select([])}>Clear</button>
    </p>
  )
}
