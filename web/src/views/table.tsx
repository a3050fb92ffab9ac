// The table of the trials. Only the visible rows are in the page, so large tables are fast.

import { useMemo, useRef, useState } from 'preact/hooks'
import { isMultiSweep, queryString, sweepApiPath, trialPagePath } from '../api/paths'
import { postAndDispatchChanged } from '../api/requests'
import { withUrlPrefix } from '../api/urlprefix'
import { type Column, columnTitle, sortByImportance } from '../trials/column'
import { fixEqualsAndQuoteValues } from '../trials/expression'
import { type SweepModel, TrialKind } from '../trials/model'
import { TrialStateBadge, useRerenderOnChange } from '../ui/components'
import { formatCount, formatDuration, formatWithCommas } from '../ui/format'
import { Link } from '../ui/link'
import { RerunButton } from '../ui/rerun'
import { StarButton } from '../ui/tags'
import { useUrlParam } from '../ui/url'

const rowHeight = 25
const overscanRows = 5 // extra rows above and below the visible rows
const maxRows = 500_000 // browsers limit the height of an element

export function TrialTable({
  model,
  importanceOrder,
  editable,
}: {
  model: SweepModel
  importanceOrder: string[]
  editable: boolean
}) {
  const [sort, setSort] = useUrlParam('sort', '')
  const box = useRef<HTMLDivElement>(null)
  const [top, setTop] = useState(0)
  const [where] = useUrlParam('where', '')
  const inside = useRef(new Set<'pointer' | 'focus'>())
  const [, redraw] = useState(0)
  const from = useRef(-1) // the row that was clicked last: a click with shift selects all trials from there

  useRerenderOnChange(model, ['data', 'filter', 'hover', 'select'])

  const csvColumns = useMemo(() => {
    const best = model.best
    const failed = model.column('error')
    const violations = model.violationsColumn
    const annotations = (['tags', 'note'] as const)
      .map((name) => model.annotationColumn(name))
      .filter((c) => c?.texts?.some(Boolean)) as Column[]
    const hidden = new Set(['index', 'state', 'attempts', 'worker', 'duration_s', 'class', 'error'])
    const rest = model.columns.filter((c) => !hidden.has(c.name) && c !== best && c.of !== 'best')
    const last = model.isRankable ? model.metrics.find((m) => m.label === best.label) : undefined
    const parameters = rest.filter((c) => c.of === 'parameter')
    const metrics = model.metrics.filter((c) => c !== last && !(model.isRankable && c === best))
    const tail = ['duration_s', 'worker', 'attempts']
      .map((n) => model.column(n))
      .filter((c) => c.name !== 'attempts' || hasValueAboveOne(c, model.rows))
    const outcome = [model.column('state'), ...(model.isRankable ? [best] : [])]
    if (innerWidth < 600) outcome.reverse() // the result must be visible without scrolling
    return [
      model.column('index'),
      ...outcome,
      ...parameters,
      ...metrics,
      ...annotations,
      ...tail,
      ...(violations?.texts?.some(Boolean) ? [violations] : []),
      ...(failed.texts?.some(Boolean) ? [failed] : []),
    ]
  }, [model, model.dataVersion])
  // The important parameters are visible without scrolling. Like the rows, the columns do not move away from a click.
  const parameterOrder = useRef(importanceOrder)
  if (inside.current.size === 0) parameterOrder.current = importanceOrder
  const parameters = sortByImportance(
    csvColumns.filter((c) => c.of === 'parameter'),
    parameterOrder.current,
  )
  // The metric of a violated constraint explains the ranking, so it stands beside the result.
  const violationWords = model.violationsColumn?.texts?.flatMap((text) => text.split(/[\s,()<>=!"]+/)) ?? []
  const constrained = csvColumns.filter((c) => c.of === 'metric' && violationWords.includes(c.label))
  const leading = csvColumns.slice(0, model.isRankable ? 3 : 2) // the index, the state and the result
  const columns = [...new Set([...leading, ...constrained, ...parameters, ...csvColumns])]

  const key = sort.replace(/^-/, '')
  const by = columns.find((c) => c.name === key)
  const [all, applyLatestOrder] = useFrozenRowOrder(
    model,
    model.sortedRows(by, sort.startsWith('-')),
    `${sort} ${model.fullFilterExpression(where)}`,
    inside.current.size > 0,
  )
  const enterHandler = (source: 'pointer' | 'focus') => () => {
    inside.current.add(source)
  }
  const leaveHandler = (source: 'pointer' | 'focus') => () => {
    if (inside.current.delete(source) && inside.current.size === 0) redraw((n) => n + 1)
  }
  const rows = all.subarray(0, maxRows)

  const widths = useMemo(
    () => columns.map((c) => columnWidthInCharacters(model, c)),
    [columns.map((c) => c.name).join(), model.rows >> 6],
  )
  const first = Math.max(0, Math.floor(top / rowHeight) - overscanRows)
  const shown = [...rows.subarray(first, first + 18 + 2 * overscanRows)]
  const cycleSort = (column: Column) =>
    setSort(sort === column.name ? '-' + column.name : sort === '-' + column.name ? '' : column.name)

  // The arrow keys move through the rows, Enter opens a trial and space selects it.
  const onKeyDown = (e: KeyboardEvent) => {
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
      model.toggleSelection(rows[at]!)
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
      model.select([
        ...model.selected,
        ...Array.from(rows.subarray(Math.min(a, b), Math.max(a, b) + 1), (r) => model.trialNumber(r)),
      ])
    else model.toggleSelection(row)
    from.current = row
  }

  return (
    <section
      class="figure wide"
      id="trials"
      aria-label="Trials"
      onPointerEnter={enterHandler('pointer')}
      onPointerLeave={leaveHandler('pointer')}
      onFocusIn={enterHandler('focus')}
      onFocusOut={leaveHandler('focus')}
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
            `${sweepApiPath(model.sweep)}/trials${queryString({ format: 'csv', columns: csvColumns.map((c) => (c === model.best ? model.result : c).name).join(), where: model.fullFilterExpression(fixEqualsAndQuoteValues(where)), sort: by ? sort : '' })}`,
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
                aria-selected={model.selected.has(model.trialNumber(r))}
                class={
                  (r === model.hover ? 'hover ' : '') + (model.selected.has(model.trialNumber(r)) ? 'selected' : '')
                }
                onPointerEnter={() => model.setHover(r)}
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
                        tags={model.tags(r)}
                        onChange={editable ? model.setTags : undefined}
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
      <SelectionActions model={model} editable={editable} />
    </section>
  )
}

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
    const rows = new Int32Array(left.length + added.length) // while the columns are reloaded, the model may be ahead of latestRows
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

const hasValueAboveOne = (column: Column, rowCount: number): boolean => {
  for (let i = 0; i < rowCount; i++) if (column.values[i]! > 1) return true
  return false
}

function renderCell(model: SweepModel, column: Column, row: number) {
  const v = column.values[row]!
  if (column.name === 'index') return <Link to={trialPagePath(model.sweep, model.trialNumber(row))}>{v}</Link>
  if (column.name === 'state' && model.isBaseline(row) && model.kinds[row] === TrialKind.finished)
    return <span class="state finished">baseline</span>
  if (column.name === 'state' && model.violatedConstraints(row) && model.kinds[row] === TrialKind.finished)
    return (
      <span class="state" title={`Violates ${model.violatedConstraints(row)}`}>
        infeasible
      </span>
    )
  if (column.name === 'state')
    return (
      <TrialStateBadge
        state={model.kinds[row] === TrialKind.diverged ? 'diverged' : model.state(row)}
        stoppedAtStep={model.kinds[row] === TrialKind.stopped ? model.lastStep?.values[row] : undefined}
      />
    )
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

// SelectionActions has the actions for the selected trials.
function SelectionActions({ model, editable }: { model: SweepModel; editable: boolean }) {
  if (model.selected.size === 0)
    return (
      <p class="note">
        Click rows, lines or dots to select trials, then compare or hide them. Shift-click selects a range of rows.
      </p>
    )
  const list = [...model.selected].sort((a, b) => a - b)
  return (
    <p class="note selection">
      {formatCount(list.length, 'trial')} selected:{' '}
      {list.length > 1 && (
        <Link class="button" to={`/compare/${encodeURIComponent(model.sweep)}?trials=${list.join()}`}>
          Compare
        </Link>
      )}
      {list.length === 1 && (
        <Link class="button" to={trialPagePath(model.sweep, list[0]!)}>
          Open
        </Link>
      )}
      <button onClick={() => model.hide(list)}>Hide</button>
      {editable && !isMultiSweep(model.sweep) && (
        <RerunButton
          sweep={model.sweep}
          title="Rerun"
          text={`${list.length === 1 ? `Trial ${list[0]} runs` : `The ${formatCount(list.length, 'trial')} run`} again with the same parameters. The new results replace the old ones.`}
          run={() =>
            postAndDispatchChanged(`${sweepApiPath(model.sweep)}/rerun`, { indices: list }).then(() => model.select([]))
          }
        />
      )}
      <button onClick={() => model.select([])}>Clear</button>
    </p>
  )
}
