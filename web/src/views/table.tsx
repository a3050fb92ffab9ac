// The table of the trials. Only the visible rows are in the page, so large tables are fast.

import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { queryString, sweepApiPath, trialPagePath } from '../api/paths'
import { withUrlPrefix } from '../api/urlprefix'
import { type Column, columnTitle } from '../trials/column'
import { useSelection } from '../trials/hooks'
import { lazyValuesOf } from '../trials/memoize'
import { type SweepModel, stateOf } from '../trials/model'
import { TrialKind } from '../trials/trials'
import { TrialStateBadge, memo } from '../ui/components'
import { formatDuration, formatWithCommas } from '../ui/format'
import { Link } from '../ui/link'
import { StarButton } from '../ui/tags'
import { useUrlParam } from '../ui/url'
import { SelectionActions } from './selectionactions'

const rowHeight = 25
const overscanRows = 5 // extra rows above and below the visible rows
const maxRows = 500_000 // browsers limit the height of an element

// tableColumns returns the columns in the order of the CSV file.
function tableColumns(model: SweepModel): Column[] {
  const results = model.isRankable || model.multiObjective ? model.objectives : []
  const outcome = innerWidth < 600 ? [...results, model.column('state')] : [model.column('state'), ...results]
  // A filter on a metric's name compares its last values, so the table has them unless they are the results.
  const isResult = (metric: Column) => model.columns.some((c) => c.goal && c.label === metric.label && !c.peaked)
  const withText = (...columns: (Column | undefined)[]) => columns.filter((c) => c?.texts?.some(Boolean)) as Column[]
  return [
    model.column('index'),
    ...outcome, // the result must be visible without scrolling
    ...model.parameters,
    ...model.metrics.filter((c) => results.length === 0 || !isResult(c)),
    ...withText(model.optionalColumn('tags'), model.optionalColumn('note')),
    model.column('duration_s'),
    model.column('worker'),
    ...(model.column('attempts').values.some((n) => n > 1) ? [model.column('attempts')] : []),
    ...withText(model.optionalColumn('breaks'), model.column('error')),
  ]
}

interface TrialTableProps {
  model: SweepModel
  onTagged: (() => void) | undefined
  canRerun: boolean
}

export const TrialTable = memo(function TrialTable({ model, onTagged, canRerun }: TrialTableProps) {
  const [sort, setSort] = useUrlParam('sort', '')
  const box = useRef<HTMLDivElement>(null)
  const [top, setTop] = useState(0)
  const [isPointerInside, setPointerInside] = useState(false)
  const [isFocusInside, setFocusInside] = useState(false)
  const from = useRef(-1) // the row that was clicked last: a click with shift selects all trials from there
  const selection = useSelection(model)
  const { expression } = model.view.shown
  useLayoutEffect(() => {
    box.current!.scrollTop = 0
    setTop(0)
  }, [expression, sort])

  const csvColumns = useMemo(() => tableColumns(model), [model])
  // The file has the results too, while the table compares the trials at a common step.
  const csvNames = [...new Set(csvColumns.flatMap((c) => (c === model.best ? [model.result.name, c.name] : c.name)))]
  // The important parameters are visible without scrolling. Like the rows, the columns do not move away from a click.
  const isFrozen = isPointerInside || isFocusInside
  const ordering = useRef(model)
  if (!isFrozen) ordering.current = model
  // The metric of a constraint explains the ranking, so it stands beside the result.
  const constrained = csvColumns.filter((c) => c.role === 'constrained')
  const leading = csvColumns.filter((c) => c.goal || c.name === 'index' || c.name === 'state')
  const columns = [
    ...new Set([...leading, ...constrained, ...ordering.current.byImportance(model.parameters), ...csvColumns]),
  ]

  const key = sort.replace(/^-/, '')
  const by = columns.find((c) => c.name === key)
  const latestRows = model.sortedRows(by, sort.startsWith('-'))
  const [all, applyLatestOrder] = useFrozenRowOrder(model, latestRows, `${sort} ${expression}`, isFrozen)
  const rows = all.subarray(0, maxRows)

  const widths = columns.map((c) =>
    lazyValuesOf(model.data).get(`width ${c.name}`, () => columnWidthInCharacters(model, c)),
  )
  const first = Math.max(0, Math.floor(top / rowHeight) - overscanRows)
  const shown = [...rows.subarray(first, first + 18 + 2 * overscanRows)]
  const cycleSort = (column: Column) =>
    setSort(sort === column.name ? '-' + column.name : sort === '-' + column.name ? '' : column.name)

  // The arrow keys move through the rows, Enter opens a trial and space selects it.
  const onKeyDown = (e: KeyboardEvent) => {
    const at = rows.indexOf(selection.hover)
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
      selection.setHover(rows[next] ?? -1)
      const b = box.current!
      const y = next * rowHeight
      if (y < b.scrollTop) b.scrollTop = y
      else if (y > b.scrollTop + b.clientHeight - 3 * rowHeight) b.scrollTop = y - b.clientHeight + 3 * rowHeight
    } else if (e.key === ' ' && at >= 0) {
      selection.toggle(model.trialNumber(rows[at]!))
    } else if (e.key === 'Enter' && at >= 0) {
      box.current!.querySelector<HTMLAnchorElement>('tr.hover a')?.click()
    } else {
      return
    }
    e.preventDefault()
  }

  const onRowClick = (e: MouseEvent, row: number) => {
    if (e.target instanceof HTMLAnchorElement) return
    const [a, b] = [rows.indexOf(from.current), rows.indexOf(row)]
    if (e.shiftKey && a >= 0)
      selection.select([
        ...selection.trials,
        ...Array.from(rows.subarray(Math.min(a, b), Math.max(a, b) + 1), (r) => model.trialNumber(r)),
      ])
    else selection.toggle(model.trialNumber(row))
    from.current = row
  }

  return (
    <section
      class="figure wide"
      id="trials"
      aria-label="Trials"
      onPointerEnter={() => setPointerInside(true)}
      onPointerLeave={() => setPointerInside(false)}
      onFocusIn={() => setFocusInside(true)}
      onFocusOut={() => setFocusInside(false)}
    >
      <header>
        <h2>Trials</h2>
        <span class="quiet">
          {model.shownCount === model.rows
            ? formatWithCommas(model.rows)
            : `${formatWithCommas(model.shownCount)} of ${formatWithCommas(model.rows)}`}
          , {by ? `by ${columnTitle(by)}` : model.isRankable ? 'best first' : 'by index'}
          {all.length > rows.length &&
            `; only the first ${formatWithCommas(rows.length)} are listed, use the filter to see others`}
        </span>
        {applyLatestOrder && (
          <button class="quiet" onClick={applyLatestOrder}>
            The order has changed: sort again
          </button>
        )}
        <a
          class="save"
          download={`${model.sweep}.csv`}
          href={withUrlPrefix(
            `${sweepApiPath(model.sweep)}/trials${queryString({ format: 'csv', columns: csvNames.join(), where: expression, sort: by ? sort : '' })}`,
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
        onKeyDown={onKeyDown}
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
                  <button onClick={() => cycleSort(c)} title={c.name}>
                    {columnTitle(c)}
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
                aria-selected={selection.trials.has(model.trialNumber(r))}
                class={
                  (r === selection.hover ? 'hover ' : '') +
                  (selection.trials.has(model.trialNumber(r)) ? 'selected' : '')
                }
                onPointerEnter={() => selection.setHover(r)}
                // A shift-click must not select text.
                onMouseDown={(e) => {
                  if (e.shiftKey) e.preventDefault()
                }}
                onClick={(e) => onRowClick(e, r)}
              >
                {columns.map((c) => (
                  <td key={c.name} class={c.texts ? '' : 'number'} title={c.texts ? c.texts[c.values[r]!] : undefined}>
                    {c.name === 'index' && (
                      <StarButton
                        sweep={model.sweep}
                        index={model.trialNumber(r)}
                        tags={model.textOf(model.optionalColumn('tags'), r).split(' ').filter(Boolean)}
                        onChange={onTagged}
                      />
                    )}
                    {renderCell(model, c, r)}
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
      <SelectionActions model={model} canRerun={canRerun} />
    </section>
  )
})

// useFrozenRowOrder keeps the order of the rows while the pointer or the focus is in the table, so that no row moves
// away from a click. New rows come last. It returns the rows, and if the order has changed, a function that takes the
// new one.
function useFrozenRowOrder(
  model: SweepModel,
  latestRows: Int32Array,
  sortAndFilter: string,
  frozen: boolean,
): [rows: Int32Array, applyLatestOrder: (() => void) | undefined] {
  const kept = useRef({ question: '', rows: latestRows })
  const [, redraw] = useState(0)
  if (!frozen || kept.current.question !== sortAndFilter) kept.current = { question: sortAndFilter, rows: latestRows }
  else if (kept.current.rows !== latestRows) {
    const old = new Uint8Array(model.rows)
    for (const r of kept.current.rows) old[r] = 1
    const left = kept.current.rows.filter((r) => model.mask[r])
    const added = latestRows.filter((r) => !old[r])
    const rows = new Int32Array(left.length + added.length)
    rows.set(left)
    rows.set(added, left.length)
    kept.current.rows = rows
  }
  const { rows } = kept.current
  const applyLatestOrder = () => {
    kept.current.rows = latestRows
    redraw((n) => n + 1)
  }
  return [rows, rows !== latestRows && rows.some((r, i) => r !== latestRows[i]) ? applyLatestOrder : undefined]
}

function StateCell({ model, row }: { model: SweepModel; row: number }) {
  const state = stateOf(model, row)
  const violations = model.textOf(model.optionalColumn('breaks'), row)
  if (state === 'infeasible')
    return (
      <span class="state" title={violations && `Violates ${violations}`}>
        {state}
      </span>
    )
  if (state === 'baseline') return <span class="state finished">{state}</span>
  if (model.kinds[row] === TrialKind.stopped)
    return <TrialStateBadge state={state} stoppedAtStep={model.lastStep?.values[row]} />
  const isOnFront = state === 'finished' && model.multiObjective && model.highlightRanks[row] === 0
  return isOnFront ? <span class="state finished">on the front</span> : <TrialStateBadge state={state} />
}

function renderCell(model: SweepModel, column: Column, row: number) {
  const v = column.values[row]!
  if (column.name === 'index') return <Link to={trialPagePath(model.sweep, model.trialNumber(row))}>{v}</Link>
  if (column.name === 'state') return <StateCell model={model} row={row} />
  if (column.name === 'duration_s') return formatDuration(v)
  return model.formatCell(column, row)
}

// columnWidthInCharacters is the width of a column in digits. The page sets it, because a browser takes long to compute
// it, and columns would jump when rows are added.
function columnWidthInCharacters(model: SweepModel, column: Column): number {
  // A new trial may have a longer number.
  let longest = Math.max(Math.min(columnTitle(column).length, 24), column.texts || column.name === 'index' ? 0 : 8)
  const step = Math.max(1, Math.floor(model.rows / 200))
  for (let r = 0; r < model.rows; r += step) {
    const text =
      column.name === 'state'
        ? 'stopped at 100'
        : column.name === 'duration_s'
          ? formatDuration(column.values[r]!)
          : model.formatCell(column, r)
    longest = Math.max(longest, text.length)
  }
  return Math.min(32, longest + (column.name === 'index' ? 3 : 0)) // for the star
}
