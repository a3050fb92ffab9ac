// A scatter plot of any two columns, with a dot for each trial.

import { useRef } from 'preact/hooks'
import { isMultiSweep, trialLabel } from '../api/paths'
import { type Standing } from '../api/results'
import { type PlotArea, drawAxes } from '../draw/axes'
import { colors } from '../draw/colors'
import { DensityGrid, renderDensityLayers } from '../draw/density'
import { type Drag, Figure } from '../draw/figure'
import {
  drawBaseline,
  drawSelectionRing,
  drawTrialMarker,
  rowColorLookup,
  sortBackToFront,
  splitIntoColorLayers,
} from '../draw/paint'
import { type Pen } from '../draw/pen'
import { type AxisPositions, jitteredAxisPositionsOf, valueRangeBetween } from '../draw/scale'
import { shadesOf } from '../draw/shade'
import { drawTooltip, formatTooltipLine } from '../draw/text'
import { type Column, columnTitle } from '../trials/column'
import { setBrushes } from '../trials/hooks'
import { type SweepModel } from '../trials/model'
import { TrialKind } from '../trials/trials'
import { memo } from '../ui/components'
import { Select } from '../ui/controls'
import { formatCount, formatWithCommas } from '../ui/format'
import { useUrlParam } from '../ui/url'

// drawBestSoFar draws the best result so far over the trials.
function drawBestSoFar(pen: Pen, model: SweepModel, area: PlotArea, x: AxisPositions, y: AxisPositions): void {
  const v = model.best.values
  let best = -1
  pen.strokeStyle = colors.accent
  pen.lineWidth = 1.5
  pen.beginPath()
  const lineTo = (row: number, at: number) =>
    pen.lineTo(area.x + area.w * x.at[row]!, area.y + area.h * (1 - y.at[at]!))
  let last = -1
  for (const r of model.shown) {
    last = r
    if (
      !model.eligible[r] ||
      v[r]! - v[r]! !== 0 ||
      (best >= 0 && (model.maximize ? v[r]! <= v[best]! : v[r]! >= v[best]!))
    )
      continue
    if (best >= 0) lineTo(r, best)
    lineTo((best = r), r)
  }
  if (best >= 0) lineTo(last, best)
  pen.stroke()
}

// drawParetoFronts draws the summary's Pareto fronts through the means of their configurations, with steps: nothing
// between two of them is known to be reached. With more than two goals, the line is the outline of the front in these
// two.
function drawParetoFronts(pen: Pen, model: SweepModel, area: PlotArea, x: Column, y: Column): void {
  const [xScale, yScale] = [jitteredAxisPositionsOf(x).scale, jitteredAxisPositionsOf(y).scale]
  const mean = (column: Column, s: Standing) => s.goals?.[column.label] ?? NaN
  const cost = (column: Column, s: Standing) => (column.goal === 'maximize' ? -mean(column, s) : mean(column, s))
  const fronts = model.leaders.filter((s) => s.front)
  pen.lineWidth = 1.5
  const parts = [...new Set(fronts.map((s) => s.part))]
  for (const [i, part] of parts.entries()) {
    const corners: [number, number][] = []
    pen.strokeStyle = pen.fillStyle = part ? colors.series[i % colors.series.length]! : colors.accent
    let least = Infinity
    let before = NaN // the height of the previous one
    pen.beginPath()
    for (const s of fronts
      .filter((s) => s.part === part && Number.isFinite(cost(x, s) + cost(y, s)))
      .sort((a, b) => cost(x, a) - cost(x, b) || cost(y, a) - cost(y, b))) {
      if (cost(y, s) >= least) continue
      least = cost(y, s)
      const [across, up] = [area.x + area.w * xScale.at(mean(x, s)), area.y + area.h * (1 - yScale.at(mean(y, s)))]
      if (before === before) pen.lineTo(across, before)
      pen.lineTo(across, (before = up))
      corners.push([across, up])
    }
    pen.stroke()
    // Fronts often cross, so each has its name at another corner.
    const corner = corners[Math.floor(((i + 0.5) / parts.length) * corners.length)]
    if (!part || !corner) continue
    pen.textAlign = corner[0] > area.x + area.w / 2 ? 'right' : 'left'
    pen.textBaseline = corner[1] > area.y + area.h / 2 ? 'bottom' : 'top'
    pen.fillText(` ${part} `, ...corner)
  }
}

// markerFractionFromTop is the position of a trial from the top, from 0 to 1. A trial that failed, or diverged before
// it had a value, is at the lower edge.
const markerFractionFromTop = (trialKind: number, fractionFromBottom: number): number =>
  trialKind === TrialKind.failed || (trialKind === TrialKind.diverged && Number.isNaN(fractionFromBottom))
    ? 1
    : 1 - fractionFromBottom

const maxDots = 2000 // up to this many trials are drawn as dots, more as a density

export const Scatter = memo(function Scatter({ model, wide = false }: { model: SweepModel; wide?: boolean }) {
  const goals = model.columns.filter((c) => c.goal)
  const first = goals.length > 1 && !model.objective ? goals[0]! : model.best
  const second = goals.find((c) => c !== first && c.label !== model.objective) // a sweep with several goals
  const across =
    second ?? model.byImportance(model.parametersWithRole('tune'))[0] ?? model.parameters[0] ?? model.column('index')
  const [xName, setX] = useUrlParam('sx', across.name)
  const [yName, setY] = useUrlParam('sy', first.name)
  const drawn = useRef<{ frame: PlotArea; x: AxisPositions; y: AxisPositions } | null>(null)
  const x = model.byName.get(xName) ?? across
  const y = model.byName.get(yName) ?? first

  // Each sweep has its own front.
  const tradeOff = x !== y && x.goal !== undefined && y.goal !== undefined && !isMultiSweep(model.sweep)
  const frontNote = model.leaders.some((s) => s.part)
    ? ' Each line is the Pareto front of the name in its color.'
    : ' The line is the Pareto front.'
  // Over the index, the figure shows how the search went.
  const showsBestSoFar = x.name === 'index' && y === model.best && model.isRankable && !isMultiSweep(model.sweep)
  const paint = (pen: Pen, width: number, height: number) => {
    const [px, py] = [jitteredAxisPositionsOf(x), jitteredAxisPositionsOf(y)]
    const f = drawAxes(pen, width, height, px.scale, py.scale, columnTitle(x), columnTitle(y))
    drawn.current = { frame: f, x: px, y: py }
    if (y === model.result) drawBaseline(pen, f, py.scale.at(model.baselineResult))
    const [shade, { shown }] = [shadesOf(model), model]
    if (model.shownCount > maxDots) {
      const image = renderDensityLayers(splitIntoColorLayers(model, shown), (rows) => {
        const d = new DensityGrid(Math.floor(f.w / 2), Math.floor(f.h / 2)) // a dot is 2 pixels wide
        for (const r of rows) d.addDot(px.at[r]! * d.width, (1 - py.at[r]!) * d.height, shade[r]!)
        return d
      })
      pen.drawImage(image, f.x, f.y, 2 * image.width, 2 * image.height)
      if (showsBestSoFar) drawBestSoFar(pen, model, f, px, py)
      if (tradeOff) drawParetoFronts(pen, model, f, x, y)
      return
    }
    const color = rowColorLookup(model)
    pen.globalAlpha = 0.9
    const { kinds } = model
    const size = model.shownCount > 300 ? 2.2 : 3.5
    for (const r of sortBackToFront(model, shown)) {
      const [left, top] = [f.x + f.w * px.at[r]!, f.y + f.h * markerFractionFromTop(kinds[r]!, py.at[r]!)]
      if (left - left + top - top === 0) drawTrialMarker(pen, kinds[r]!, color(r), left, top, size)
    }
    pen.globalAlpha = 1
    if (showsBestSoFar) drawBestSoFar(pen, model, f, px, py)
    if (tradeOff) drawParetoFronts(pen, model, f, x, y)
  }

  const pointOf = (row: number): [number, number] => {
    const { frame: f, x, y } = drawn.current!
    return [f.x + f.w * x.at[row]!, f.y + f.h * markerFractionFromTop(model.kinds[row]!, y.at[row]!)]
  }

  const drawOverlay = (pen: Pen, width: number) => {
    if (!drawn.current) return
    for (const row of model.markedRows) {
      const [px, py] = pointOf(row)
      if (px - px + py - py !== 0) continue
      drawSelectionRing(pen, px, py)
      if (row === model.selection.hover) {
        drawTooltip(pen, width, px, py, [
          trialLabel(model.sweep, model.trialNumber(row)),
          formatTooltipLine(columnTitle(x), model.formatCell(x, row)),
          formatTooltipLine(columnTitle(y), model.formatCell(y, row)),
        ])
      }
    }
  }

  const onMove = (px: number, py: number) => {
    const d = drawn.current
    if (!d) return
    const [f, across, up] = [d.frame, d.x.at, d.y.at]
    const { kinds } = model
    let best = 12 ** 2
    let hit = -1
    for (const r of model.shown) {
      const away = (f.x + f.w * across[r]! - px) ** 2 + (f.y + f.h * markerFractionFromTop(kinds[r]!, up[r]!) - py) ** 2
      if (away < best) {
        best = away
        hit = r
      }
    }
    model.selection.setHover(hit)
  }

  const onDragEnd = (drag: Drag) => {
    const d = drawn.current
    if (!d) return
    const { frame: f } = d
    setBrushes(model, [
      [x, valueRangeBetween(d.x.scale, (drag.x0 - f.x) / f.w, (drag.x1 - f.x) / f.w)],
      [y, valueRangeBetween(d.y.scale, 1 - (drag.y0 - f.y) / f.h, 1 - (drag.y1 - f.y) / f.h)],
    ])
  }

  const names = model.columns
    .filter((c) => c.name !== 'error' && c.expr)
    .map((c): [string, string] => [
      c.name,
      c.of === 'metric' && !c.title.startsWith('last ') ? `last ${c.title}` : columnTitle(c),
    ])
  const without = model.shown.reduce((n, r) => n + Number(!Number.isFinite(x.values[r]! + y.values[r]!)), 0)
  return (
    <Figure
      wide={wide}
      title="Scatter"
      name={`${model.sweep}-scatter`}
      label={`${columnTitle(y)} against ${columnTitle(x)} of ${formatCount(model.shownCount, 'trial')}`}
      height={300}
      model={model}
      draw={paint}
      drawOverlay={drawOverlay}
      onMove={onMove}
      onDragEnd={onDragEnd}
      controls={
        <>
          <Select label="x" value={x.name} options={names} onChange={setX} />
          <Select label="y" value={y.name} options={names} onChange={setY} />
        </>
      }
      note={
        (model.shownCount > maxDots
          ? `All ${formatWithCommas(model.shownCount)} trials are drawn. Denser areas have stronger colors.`
          : 'Drag over dots to filter.') +
        (showsBestSoFar ? ' The line is the best result so far.' : tradeOff ? frontNote : '') +
        (without > 0 ? ` Not shown: ${formatCount(without, 'trial')} without both values.` : '')
      }
    />
  )
})
