// Curves of a metric over the training: a curve for each trial, or the means of groups of trials with their bands.

import { useRef } from 'preact/hooks'
import { trialLabel } from '../api/paths'
import { type PlotArea, drawAxes, drawClippedCurvesNote } from '../draw/axes'
import { colors } from '../draw/colors'
import { type Drag, Figure } from '../draw/figure'
import {
  baselineDash,
  drawTrialMarker,
  isHighlighted,
  mustFitInAxes,
  rowColorLookup,
  sortBackToFront,
} from '../draw/paint'
import { type Pen } from '../draw/pen'
import { type Scale } from '../draw/scale'
import { characterWidth, drawTooltip, formatTooltipLine, truncateMiddle } from '../draw/text'
import { columnTitle } from '../trials/column'
import {
  type Curve,
  defaultPointCount,
  exponentialMovingAverage,
  hasDiverged,
  interpolateAt,
} from '../trials/curvedata'
import { maxCurves, useCurves } from '../trials/curvehooks'
import { labelOf, stepName } from '../trials/labels'
import { type SweepModel, byBest } from '../trials/model'
import { TrialKind } from '../trials/trials'
import { memo } from '../ui/components'
import { Checkbox, Select, SmoothingSlider, XAxisSelect, formatXValue } from '../ui/controls'
import { formatCount, formatNumber, formatWithCommas } from '../ui/format'
import { useUrlParam } from '../ui/url'
import {
  type Zoom,
  drawCurve,
  drawCurveDensity,
  drawEndLabels,
  drawMeansWithBands,
  fitScalesClippingOutliers,
  legendLineWidth,
} from './curvedrawing'
import { type StyledMean, isNarrowScreen, styleMeanCurves } from './meanstyles'

const maxPoints = 500_000 // of all curves together
const maxLabeledCurves = 8 // up to this many curves are named
const byConfiguration = 'but seed' // a mean for each configuration
const maxLines = 300 // up to this many curves are drawn as lines, more as a density

// parseZoom reads a zoom from the address: the ends of both axes, and the number of points of a curve.
function parseZoom(text: string): { zoom: Zoom | null; points: number } {
  const [x0 = NaN, x1 = NaN, y0 = NaN, y1 = NaN, points = NaN] = text.split(',').map(Number)
  return x0 < x1 && y0 < y1 && points > 0
    ? { zoom: { x: [x0, x1], y: [y0, y1] }, points }
    : { zoom: null, points: defaultPointCount }
}

export const Curves = memo(function Curves({ model }: { model: SweepModel }) {
  const metrics = model.metrics.map((m) => m.label)
  const [metric, setMetric] = useUrlParam('metric', metrics[0] ?? '')
  const [axis, setAxis] = useUrlParam('x', 'step')
  const [grouping, setBy] = useUrlParam(
    'mean',
    model.rows <= maxCurves && model.hasRepeatedSeeds ? byConfiguration : 'none',
  )
  const by = grouping === 'none' ? '' : grouping
  const [and, setAnd] = useUrlParam('and', '')
  const [middle, setMiddle] = useUrlParam('middle', 'mean')
  const [weight, setWeight] = useUrlParam('smooth', '0')
  const [log, setLog] = useUrlParam('log', '')
  const [range, setRange] = useUrlParam('range', '')
  const [zoomText, setZoom] = useUrlParam('zoom', '')
  const { zoom, points } = parseZoom(zoomText)
  const withoutZoom = (set: (value: string) => void) => (value: string) => {
    set(value)
    setZoom('')
  }
  const groupedBy = model.parameters.filter((p) =>
    by === byConfiguration ? p.role !== 'average' : p.label === by || p.label === and,
  )
  const drawn = useRef<{ frame: PlotArea; x: Scale; y: Scale; curves: Curve[]; bands: StyledMean[] } | null>(null)
  const loaded = useCurves(model, {
    metric,
    axis,
    points,
    median: middle === 'median',
    by: by ? groupedBy.map((p) => p.label) : null,
  })
  const { means, error } = loaded ?? {}
  const visibleCurves = () => {
    const all = [...(loaded?.curves.values() ?? [])].filter((c) => model.mask[model.rowOfTrial(c.index)])
    if (all.length <= maxCurves) return all
    const isAmongBest = new Uint8Array(model.rows)
    for (const row of model.sortedRows().subarray(0, maxCurves)) isAmongBest[row] = 1
    return all.filter((c) => isAmongBest[model.rowOfTrial(c.index)])
  }
  const curves = visibleCurves()
  const steps = stepName(metric)

  const paint = (pen: Pen, width: number, height: number) => {
    const list = curves.map((c) => exponentialMovingAverage(c, Number(weight)))
    const bands = styleMeanCurves(
      model,
      means?.means.filter((m) => model.rowOfTrial(m.trials[0]!) >= 0) ?? [],
      groupedBy,
      Number(weight),
      by === byConfiguration,
    )
    const { x, y, beyond } = fitScalesClippingOutliers(
      list,
      bands,
      zoom,
      log === 'y',
      range === 'full' ? null : (trial) => mustFitInAxes(model, model.rowOfTrial(trial)),
    )
    if (list.length + bands.length === 0) {
      drawn.current = null
      pen.fillStyle = colors.quiet
      pen.textAlign = 'center'
      pen.fillText(
        model.rows === 0
          ? 'No trial has started yet.'
          : model.shownCount === 0
            ? 'No trial matches the filter.'
            : !loaded
              ? 'Loading…'
              : `No values of ${truncateMiddle(metric || 'a metric', 30)} yet.`,
        width / 2,
        height / 2,
      )
      return
    }
    const color = rowColorLookup(model)
    const names = bands.length
      ? bands.filter((b) => !b.behind).map((b) => ({ ...b, end: b.mean.y }))
      : list.length > 1 && list.length <= maxLabeledCurves && !isNarrowScreen()
        ? list.map((c) => ({
            text: trialLabel(model.sweep, c.index),
            color: color(model.rowOfTrial(c.index)),
            dash: [],
            end: c.y,
          }))
        : []
    const maxCharacters = Math.min(
      Math.max(0, ...names.map((n) => n.text.length)),
      Math.floor(width / (isNarrowScreen() ? 3 : 4) / characterWidth),
    )
    const frame = drawAxes(
      pen,
      width - (maxCharacters ? maxCharacters * characterWidth + legendLineWidth + 8 : 0),
      height,
      x,
      y,
      axis === 'time' ? 'seconds since the start' : axis === 'step' ? steps : labelOf(axis),
      labelOf(metric),
    )
    drawn.current = { frame, x, y, curves: list, bands }
    pen.save()
    pen.beginPath()
    pen.rect(frame.x - 4, frame.y - 2, frame.w + 8, frame.h + 4) // with room for rings at both ends
    pen.clip()
    pen.lineJoin = 'round'
    if (bands.length) drawMeansWithBands(pen, frame, x, y, bands)
    else {
      if (list.length > maxLines) drawCurveDensity(pen, model, list, frame, x, y)
      const of = new Map(list.map((c) => [model.rowOfTrial(c.index), c]))
      for (const row of sortBackToFront(
        model,
        [...of.keys()].filter((r) => list.length <= maxLines || isHighlighted(model, r)),
      )) {
        const [c, front] = [of.get(row)!, isHighlighted(model, row)]
        pen.lineWidth = front ? 2 : list.length > 200 || model.color === byBest ? 1 : 1.5
        pen.globalAlpha = list.length > 100 && !front ? 0.7 : 1
        pen.strokeStyle = color(row)
        pen.setLineDash(model.isBaseline(row) ? baselineDash : [])
        drawCurve(pen, frame, x, y, c.x, c.y)
        pen.setLineDash([])
        const end = c.x.length - 1
        if ((model.kinds[row] !== TrialKind.stopped && model.kinds[row] !== TrialKind.short) || end < 0) continue
        const at = [frame.x + frame.w * x.at(c.x[end]!), frame.y + frame.h * (1 - y.at(c.y[end]!))] as const
        drawTrialMarker(pen, TrialKind.finished, colors.paper, ...at, 3) // hides the lines inside the ring
        drawTrialMarker(pen, TrialKind.stopped, color(row), ...at, 3)
      }
    }
    pen.restore()
    drawEndLabels(pen, frame, y, names, maxCharacters)
    drawClippedCurvesNote(pen, frame, beyond)
  }

  const drawOverlay = (pen: Pen, width: number) => {
    const d = drawn.current
    if (!d) return
    const chosen = (index: number) =>
      model.selection.trials.has(index) || model.rowOfTrial(index) === model.selection.hover
    const named = [
      ...d.curves.filter((c) => chosen(c.index)),
      ...d.bands.filter((b) => b.trials.some(chosen)).map((b) => b.mean),
    ]
    for (const c of named) {
      pen.strokeStyle = colors.paper
      pen.lineWidth = 5
      drawCurve(pen, d.frame, d.x, d.y, c.x, c.y)
      pen.strokeStyle = colors.accent
      pen.lineWidth = 2
      drawCurve(pen, d.frame, d.x, d.y, c.x, c.y)
    }
    const c = d.curves.find((c) => model.rowOfTrial(c.index) === model.selection.hover)
    if (!c || c.x.length === 0) return
    const at = pointer.current
      ? Math.min(Math.max(d.x.value((pointer.current - d.frame.x) / d.frame.w), c.x[0]!), c.x[c.x.length - 1]!)
      : c.x[c.x.length - 1]!
    const v = interpolateAt(c, at)
    const px = d.frame.x + d.frame.w * d.x.at(at)
    const py = d.frame.y + d.frame.h * (1 - d.y.at(v))
    pen.fillStyle = colors.accent
    pen.beginPath()
    pen.arc(px, py, 3.5, 0, 7)
    pen.fill()
    drawTooltip(pen, width, px, Math.min(Math.max(py, d.frame.y + 30), d.frame.y + d.frame.h), [
      `${trialLabel(model.sweep, c.index)}: ${formatNumber(v)} at ${formatXValue(axis, at, steps)}`,
      ...model
        .byImportance(model.parameters)
        .slice(0, 4)
        .map((p) => formatTooltipLine(columnTitle(p), model.formatCell(p, model.rowOfTrial(c.index)))),
    ])
  }

  const pointer = useRef(0)
  const onMove = (px: number, py: number) => {
    const d = drawn.current
    if (!d || d.bands.length) return
    pointer.current = px
    const x = d.x.value((px - d.frame.x) / d.frame.w)
    let nearest = -1
    let distance = 25
    for (const c of d.curves) {
      const v = interpolateAt(c, Math.min(Math.max(x, c.x[0]!), c.x[c.x.length - 1]!))
      const away = Math.abs(d.frame.y + d.frame.h * (1 - d.y.at(v)) - py) + (x > c.x[c.x.length - 1]! ? 10 : 0)
      if (away < distance) {
        distance = away
        nearest = model.rowOfTrial(c.index)
      }
    }
    model.selection.setHover(nearest)
  }

  const onDragEnd = (drag: Drag) => {
    const d = drawn.current
    if (!d) return
    const { frame } = d
    const endsOf = (scale: Scale, ...ends: number[]) =>
      ends.map((at) => Number(scale.value(Math.min(1, Math.max(0, at))).toPrecision(9))).sort((a, b) => a - b)
    const x = endsOf(d.x, (drag.x0 - frame.x) / frame.w, (drag.x1 - frame.x) / frame.w)
    const y = endsOf(d.y, 1 - (drag.y0 - frame.y) / frame.h, 1 - (drag.y1 - frame.y) / frame.h)
    // The part is as detailed as the whole was.
    const detailed = Math.min((points * (d.x.high - d.x.low)) / (x[1]! - x[0]!), maxPoints / d.curves.length)
    setZoom([...x, ...y, downsampled ? Math.round(detailed) : points].join())
  }

  const varying = model.parameters.map((p) => p.label)
  const named = model.parameters.map((p): [string, string] => [p.label, columnTitle(p)])
  const others = (means?.of ?? model.shownCount) - maxCurves
  const lost = means?.left ?? curves.filter(hasDiverged).length
  const downsampled = curves.some((c) => c.all > c.x.length)
  return (
    <Figure
      title="Curves"
      name={`${model.sweep}-${metric}`}
      label={`${by ? 'mean ' : ''}${metric} over ${axis === 'step' ? steps : axis} of ${formatCount(Math.min(model.shownCount, maxCurves), 'trial')}`}
      height={isNarrowScreen() ? 260 : 320}
      model={model}
      draw={paint}
      drawOverlay={drawOverlay}
      onMove={onMove}
      onDragEnd={onDragEnd}
      onDoubleClick={() => setZoom('')}
      controls={
        <>
          {metrics.length > 1 && (
            <Select
              label="metric"
              value={metric}
              options={metrics.map((m) => [m, labelOf(m)])}
              onChange={withoutZoom(setMetric)}
            />
          )}
          <XAxisSelect
            axis={axis}
            steps={steps}
            metrics={metrics.filter((m) => m !== metric)}
            onChange={withoutZoom(setAxis)}
          />
          {varying.length > 0 && (
            <Select
              label="mean by"
              value={grouping}
              options={[
                'none',
                ...(model.averagedParameters.length > 0 && model.configurationParameters.length > 0
                  ? [[byConfiguration, 'configuration'] as [string, string]]
                  : []),
                ...named,
              ]}
              onChange={setBy}
            />
          )}
          {by !== '' && by !== byConfiguration && varying.length > 2 && (
            <Select
              label="and"
              value={and}
              options={[['', 'nothing else'], ...named.filter(([v]) => v !== by)]}
              onChange={setAnd}
            />
          )}
          {by !== '' && (
            <Checkbox label="median" value={middle === 'median'} onChange={(v) => setMiddle(v ? 'median' : 'mean')} />
          )}
          <SmoothingSlider weight={weight} onChange={setWeight} />
          <Checkbox label="log" value={log === 'y'} onChange={(v) => withoutZoom(setLog)(v ? 'y' : '')} />
          <Checkbox label="full range" value={range === 'full'} onChange={(v) => setRange(v ? 'full' : '')} />
          {zoom && (
            <button class="quiet" onClick={() => setZoom('')}>
              reset zoom
            </button>
          )}
        </>
      }
      note={
        error ||
        (others <= 0
          ? ''
          : means
            ? `The means are of a random sample of ${formatWithCommas(maxCurves)} of ${formatWithCommas(means.of)} trials.`
            : `Only the best ${formatWithCommas(maxCurves)} of ${formatWithCommas(model.shownCount)} trials are drawn. Use the filter to see others.`) +
          (lost > 0
            ? ` ${formatCount(lost, 'trial')} diverged${by ? ' or ended early (excluded from the means)' : ' (marked with a cross)'}.`
            : '') +
          (means?.note ? ` ${means.note}.` : '') +
          (downsampled ? ' Long curves are downsampled, keeping their extremes.' : '')
      }
    />
  )
})
