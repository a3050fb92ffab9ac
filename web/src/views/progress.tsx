// The figure of a search's best result so far over compute. It shows whether more trials are likely to help.

import { useRef } from 'preact/hooks'
import { trialLabel } from '../api/paths'
import { drawAxes } from '../draw/axes'
import { colors } from '../draw/colors'
import { Figure } from '../draw/figure'
import { drawBaseline, drawSelectionRing, drawTrialMarker, rowColorLookup, sortBackToFront } from '../draw/paint'
import { type Pen } from '../draw/pen'
import { finiteExtent, linearScale } from '../draw/scale'
import { drawTooltip, formatTooltipLine } from '../draw/text'
import { columnTitle } from '../trials/column'
import { bestSoFarHistory } from '../trials/history'
import { type SweepModel } from '../trials/model'
import { memo } from '../ui/components'
import { formatCount, timeUnitFor } from '../ui/format'

const maxDots = 2000 // of more trials, only the records have a dot

export const SearchProgress = memo(function SearchProgress({
  model,
  height = 210,
}: {
  model: SweepModel
  height?: number
}) {
  const history = bestSoFarHistory(model)
  const points = useRef(new Map<number, [number, number]>())
  const { result } = model

  const paint = (pen: Pen, width: number, height: number) => {
    const { timed, total, spent, records } = history
    const value = (row: number) => result.values[row]! * (result.factor ?? 1)
    // The axis covers the better half of the trials, because the first results would flatten all later improvements.
    const ranked = model.sortedRows().filter((r) => spent[r]! >= 0 && model.eligible[r])
    const [low, high] = finiteExtent([
      ...records.slice(-2).map(value),
      value(ranked[ranked.length >> 1]!),
      model.baselineResult * (result.factor ?? 1),
    ])
    const y = linearScale(low - (high - low) * 0.08, high + (high - low) * 0.08)
    const [unit, size] = timed ? timeUnitFor(total) : ['', 1]
    const f = drawAxes(
      pen,
      width,
      height,
      linearScale(0, total / size),
      y,
      timed ? `total trial time (${unit})` : 'trials',
      columnTitle(result),
    )
    const pointOf = (row: number): [number, number] => [
      f.x + (f.w * spent[row]!) / total,
      f.y + f.h * (1 - y.at(value(row))),
    ]
    drawBaseline(pen, f, y.at(model.baselineResult * (result.factor ?? 1)))
    pen.save()
    pen.beginPath()
    pen.rect(f.x, f.y, f.w, f.h)
    pen.clip()
    pen.strokeStyle = colors.running
    pen.lineWidth = 2
    pen.beginPath()
    records.forEach((row, i) => {
      const [left, top] = pointOf(row)
      pen.lineTo(left, top)
      pen.lineTo(i + 1 < records.length ? pointOf(records[i + 1]!)[0] : f.x + f.w, top)
    })
    pen.stroke()
    pen.restore()
    const color = rowColorLookup(model)
    const rows = sortBackToFront(model, ranked.length > maxDots ? records : ranked).filter(
      (r) => value(r) >= y.low && value(r) <= y.high,
    )
    points.current = new Map(rows.map((r) => [r, pointOf(r)]))
    for (const [row, at] of points.current) drawTrialMarker(pen, model.kinds[row]!, color(row), ...at, 3)
  }

  const drawOverlay = (pen: Pen, width: number) => {
    const at = points.current.get(model.selection.hover)
    if (!at) return
    drawSelectionRing(pen, ...at)
    drawTooltip(pen, width, ...at, [
      trialLabel(model.sweep, model.trialNumber(model.selection.hover)),
      formatTooltipLine(columnTitle(result), model.formatCell(result, model.selection.hover)),
    ])
  }

  const onMove = (px: number, py: number) => {
    let [nearest, distance] = [-1, 12]
    for (const [row, [x, y]] of points.current)
      if (Math.hypot(x - px, y - py) < distance) [nearest, distance] = [row, Math.hypot(x - px, y - py)]
    model.selection.setHover(nearest)
  }

  if (history.records.length === 0) return null
  return (
    <Figure
      title="Best result so far"
      name={`${model.sweep}-progress`}
      label={`the best ${result.label} so far against compute`}
      height={height}
      model={model}
      draw={paint}
      drawOverlay={drawOverlay}
      onMove={onMove}
      note={
        history.since === 0
          ? 'The latest trial is the best.'
          : `No improvement in the last ${history.since === 1 ? 'trial' : formatCount(history.since, 'trial')}.`
      }
    />
  )
})
