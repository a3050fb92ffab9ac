// A scatter plot of any two columns, with a dot for each trial.

import { useMemo, useRef } from 'preact/hooks'
import { isMultiSweep, trialLabel } from '../api/paths'
import { type Configuration } from '../api/results'
import { type PlotArea, drawAxes } from '../draw/axes'
import { colors } from '../draw/colors'
import { DensityGrid, renderDensityLayers } from '../draw/density'
import { type Drag, Figure } from '../draw/figure'
import { drawBaseline, drawTrialMarker, rowColorLookup, sortBackToFront, splitIntoColorLayers } from '../draw/paint'
import { type Pen } from '../draw/pen'
import { type AxisPositions, jitteredAxisPositionsOf, valueRangeBetween } from '../draw/scale'
import { drawTooltip, formatTooltipLine } from '../draw/text'
import { type Column, columnTitle } from '../trials/column'
import { labelOf } from '../trials/labels'
import { type SweepModel, TrialKind } from '../trials/model'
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
      model.ineligible[r] ||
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
function drawParetoFronts(
  pen: Pen,
  model: SweepModel,
  area: PlotArea,
  x: Column,
  y: Column,
  xPositions: AxisPositions,
  yPositions: AxisPositions,
): void {
  // The summary has the units of the labels.
  const mean = (column: Column, configuration: Configuration) =>
    (configuration.goals?.[column.label] ?? NaN) / (column.factor ?? 1)
  const cost = (column: Column, configuration: Configuration) =>
    column.goal === 'maximize' ? -mean(column, configuration) : mean(column, configuration)
  pen.strokeStyle = colors.accent
  pen.lineWidth = 1.5
  for (const configurations of model.fronts) {
    let least = Infinity
    let before = NaN // the height of the previous one
    pen.beginPath()
    for (const s of configurations
      .filter((s) => Number.isFinite(cost(x, s) + cost(y, s)))
      .sort((a, b) => cost(x, a) - cost(x, b) || cost(y, a) - cost(y, b))) {
      if (cost(y, s) >= least) continue
      least = cost(y, s)
      const [across, up] = [
        area.x + area.w * xPositions.scale.at(mean(x, s)),
        area.y + area.h * (1 - yPositions.scale.at(mean(y, s))),
      ]
      if (before === before) pen.lineTo(across, before)
      pen.lineTo(across, (before = up))
    }
    pen.stroke()
  }
}

// markerFractionFromTop is the position of a trial from the top, from 0 to 1. A trial that failed, or diverged before
// it had a value, is at the lower edge.
const markerFractionFromTop = (trialKind: number, fractionFromBottom: number): number =>
  trialKind === TrialKind.failed || (trialKind === TrialKind.diverged && fractionFromBottom !== fractionFromBottom)
    ? 1
    : 1 - fractionFromBottom

const maxDots = 2000 // up to this many trials are drawn as dots, more as a density

export function Scatter({
  model,
  importanceOrder,
  wide = false,
}: {
  model: SweepModel
  importanceOrder: string[]
  wide?: boolean
}) {
  const goals = model.columns.filter((c) => c.goal)
  const first = goals.length > 1 && !model.objective ? goals[0]! : model.best
  const second = goals.find((c) => c !== first && c.label !== model.objective) // a sweep with several goals
  const across =
    second ??
    model.parameters.find((p) => p.label === importanceOrder[0]) ??
    model.tunedParameters[0] ??
    model.parameters[0] ??
    model.column('index')
  const [xName, setX] = useUrlParam('sx', across.name)
  const [yName, setY] = useUrlParam('sy', first.name)
  const drawn = useRef<{ frame: PlotArea; x: AxisPositions; y: AxisPositions } | null>(null)
  const x = model.byName.get(xName) ?? across
  const y = model.byName.get(yName) ?? first

  // Each sweep has its own front.
  const tradeOff = x !== y && x.goal !== undefined && y.goal !== undefined && !isMultiSweep(model.sweep)
  // Over the index, the figure shows how the search went.
  const showsBestSoFar = x.name === 'index' && y === model.best && model.isRankable && !isMultiSweep(model.sweep)
  const paint = useMemo(
    () => (pen: Pen, width: number, height: number) => {
      const [px, py] = [jitteredAxisPositionsOf(model, x), jitteredAxisPositionsOf(model, y)]
      const f = drawAxes(pen, width, height, px.scale, py.scale, columnTitle(x), columnTitle(y))
      drawn.current = { frame: f, x: px, y: py }
      if (y === model.result) drawBaseline(pen, f, py.scale.at(model.baselineResult))
      const { shade, shown } = model
      if (model.shownCount > maxDots) {
        const image = renderDensityLayers(splitIntoColorLayers(model, shown), (rows) => {
          const d = new DensityGrid(Math.floor(f.w / 2), Math.floor(f.h / 2)) // a dot is 2 pixels wide
          for (const r of rows) d.addDot(px.at[r]! * d.width, (1 - py.at[r]!) * d.height, shade[r]!)
          return d
        })
        pen.drawImage(image, f.x, f.y, 2 * image.width, 2 * image.height)
        if (showsBestSoFar) drawBestSoFar(pen, model, f, px, py)
        if (tradeOff) drawParetoFronts(pen, model, f, x, y, px, py)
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
      if (tradeOff) drawParetoFronts(pen, model, f, x, y, px, py)
    },
    [model, x, y],
  )

  const pointOf = (row: number): [number, number] => {
    const { frame: f, x, y } = drawn.current!
    return [f.x + f.w * x.at[row]!, f.y + f.h * markerFractionFromTop(model.kinds[row]!, y.at[row]!)]
  }

  const drawOverlay = (pen: Pen, width: number, _: number, drag: Drag | null) => {
    const d = drawn.current
    if (!d) return
    if (drag) {
      pen.fillStyle = colors.accent
      pen.globalAlpha = 0.15
      pen.fillRect(drag.x0, drag.y0, drag.x1 - drag.x0, drag.y1 - drag.y0)
      pen.globalAlpha = 1
      return
    }
    for (const row of [...[...model.selected].map((i) => model.rowOfTrial(i)), model.hover]) {
      if (row < 0) continue
      const [px, py] = pointOf(row)
      if (px - px + py - py !== 0) continue
      pen.strokeStyle = colors.accent
      pen.lineWidth = 2
      pen.beginPath()
      pen.arc(px, py, 6, 0, 7)
      pen.stroke()
      if (row === model.hover) {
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
    const {
      frame: f,
      x: { at: across },
      y: { at: up },
    } = d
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
    model.setHover(hit)
  }

  const onDragEnd = (drag: Drag) => {
    const d = drawn.current
    if (!d) return
    const { frame: f } = d
    model.setBrush(x.name, valueRangeBetween(d.x.scale, (drag.x0 - f.x) / f.w, (drag.x1 - f.x) / f.w))
    model.setBrush(y.name, valueRangeBetween(d.y.scale, 1 - (drag.y0 - f.y) / f.h, 1 - (drag.y1 - f.y) / f.h))
  }

  const names = model.columns
    .filter((c) => c.name !== 'error' && c.of !== 'start' && c !== model.annotationColumn('tags'))
    .map((c): [string, string] => [c.name, c.of === 'metric' ? `last ${labelOf(c.label)}` : columnTitle(c)])
  const without = useMemo(() => {
    let n = 0
    for (const r of model.shown) if (!(x.values[r]! - x.values[r]! + y.values[r]! - y.values[r]! === 0)) n++
    return n
  }, [model, model.version, x, y])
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
      onLeave={() => model.setHover(-1)}
      onClick={() => {
        if (model.hover >= 0) model.toggleSelection(model.hover)
      }}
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
        (showsBestSoFar ? ' The line is the best result so far.' : tradeOff ? ' The line is the Pareto front.' : '') +
        (without > 0 ? ` Not shown: ${formatCount(without, 'trial')} without both values.` : '')
      }
    />
  )
}
