// A small figure for each metric: of one trial, of a few trials that are compared, or of the best trials of a sweep.

import { useRef, useState } from 'preact/hooks'
import { isOffline } from '../api/offline'
import { trialLabel } from '../api/paths'
import { useThrottledRequest } from '../api/throttle'
import { type PlotArea, drawAxes, drawClippedCurvesNote } from '../draw/axes'
import { colors } from '../draw/colors'
import { Figure } from '../draw/figure'
import { isHighlighted, mustFitInAxes, rowColorLookup } from '../draw/paint'
import { type Pen } from '../draw/pen'
import { type Scale, finiteExtent, linearScale, logScale, zoomToGoodRanges } from '../draw/scale'
import { shadesOf } from '../draw/shade'
import { drawTooltip, truncateMiddle } from '../draw/text'
import { type Curve, exponentialMovingAverage, interpolateAt, loadDisplayScaledCurves } from '../trials/curvedata'
import { labelOf, stepName } from '../trials/labels'
import { type SweepModel } from '../trials/model'
import { memo } from '../ui/components'
import { SmoothingSlider, XAxisSelect, formatXValue } from '../ui/controls'
import { formatCount, formatNumber, formatWithCommas } from '../ui/format'
import { useUrlParam } from '../ui/url'

const maxTrials = 100 // trials of a sweep, the best first: more curves could not be told apart

interface MetricChartsProps {
  sweep: string
  metrics: string[] // the most relevant first
  indices: number[]
  reloadKey: unknown
  initialCount: number // how many metrics are shown until the user asks for all
  hoveredTrial?: number | undefined // of many trials that are compared, the one whose curve has a color
}

// trialColorLookupIfFew gives each of a few trials a color. More trials could not be told apart.
export const trialColorLookupIfFew =
  (trialNumbers: number[]) =>
  (trialNumber: number): string | undefined =>
    trialNumbers.length <= colors.series.length ? colors.series[trialNumbers.indexOf(trialNumber)] : undefined

export function MetricCharts({ metrics, initialCount, model, ...p }: MetricChartsProps & { model?: SweepModel }) {
  const [part, setPart] = useUrlParam('metrics', '')
  const [smoothing, setSmoothing] = useUrlParam('smooth', '0')
  const [axis, setAxis] = useUrlParam('x', 'step')
  const [all, setAll] = useState(false)
  const found = metrics.filter((m) => m !== 'epoch' && m.toLowerCase().includes(part.toLowerCase()))
  const shown = all ? found : found.slice(0, initialCount)
  if (metrics.length === 0) return null
  return (
    <section class="figure wide" aria-label="Metrics">
      <header>
        <h2>{model ? 'Other metrics' : 'Metrics'}</h2>
        <div class="controls">
          {metrics.length > 6 && (
            <input
              type="text"
              value={part}
              placeholder="filter by name"
              aria-label="Metrics whose name contains"
              onInput={(e) => setPart(e.currentTarget.value)}
            />
          )}
          {!model && <XAxisSelect axis={axis} metrics={metrics} onChange={setAxis} />}
          {!model && <SmoothingSlider weight={smoothing} onChange={setSmoothing} />}
        </div>
      </header>
      <div class="views small">
        {shown.map((m) => (
          <MetricChart
            key={m}
            {...p}
            metric={m}
            axis={axis === m ? 'step' : axis}
            smoothing={Number(smoothing)}
            model={model}
          />
        ))}
      </div>
      <p class="note">
        {found.length === 0 && 'No metric name contains this text. '}
        {model && model.shownCount > maxTrials && `Only the best ${maxTrials} trials are drawn. `}
        {found.length > initialCount && (
          <button class="quiet" onClick={() => setAll(!all)}>
            {all ? 'show fewer' : `show all ${formatWithCommas(found.length)}`}
          </button>
        )}
      </p>
    </section>
  )
}

// SweepMetrics shows the metrics of the best trials that pass the filter.
export const SweepMetrics = memo(function SweepMetrics({ model }: { model: SweepModel }) {
  // A larger budget may add values.
  const metrics = model.metrics.filter((m) => m.kind !== 'score' || model.budget).map((m) => m.label)
  if (metrics.every((m) => m === 'epoch' || m === model.result.label)) return null
  const indices = Array.from(model.sortedRows().subarray(0, maxTrials), (row) => model.trialNumber(row))
  return (
    <MetricCharts
      sweep={model.sweep}
      metrics={metrics.filter((m) => m !== model.objective)}
      indices={indices}
      reloadKey={model.data}
      initialCount={innerWidth < 600 ? 3 : 6}
      model={model}
    />
  )
})

// SystemUsageCharts shows what a trial used of its machine, over the seconds since its start.
export function SystemUsageCharts({
  series,
  ...p
}: {
  sweep: string
  indices: number[]
  reloadKey: unknown
  series: { name: string; unit: string; about: string }[]
}) {
  if (series.length === 0) return null
  return (
    <section class="figure wide" aria-label="System usage">
      <header>
        <h2>System usage</h2>
      </header>
      <div class="views small">
        {series.map((s) => (
          <MetricChart key={s.name} {...p} metric={s.name} axis="time" smoothing={0} systemMetric={s} />
        ))}
      </div>
    </section>
  )
}

function MetricChart({
  sweep,
  metric,
  axis,
  indices,
  reloadKey,
  smoothing,
  model,
  systemMetric,
  hoveredTrial,
}: Omit<MetricChartsProps, 'metrics' | 'initialCount'> & {
  metric: string
  axis: string
  smoothing: number
  model?: SweepModel | undefined
  systemMetric?: { unit: string; about: string }
}) {
  const [loaded, set] = useState<Curve[] | null>(null)
  const drawn = useRef<{ frame: PlotArea; x: Scale; y: Scale } | null>(null)
  const pointer = useRef(-1)
  const trialsWithMetric = model?.trialsOfSweepsWithMetric(metric, indices) ?? indices
  useThrottledRequest(
    () => loadDisplayScaledCurves(sweep, metric, trialsWithMetric, systemMetric ? 'step' : axis).then(set),
    [sweep, metric, axis, trialsWithMetric.join(), reloadKey],
    model ? 500 : 50,
    model ? 'all' : 'points',
  )
  const curves = (loaded ?? [])
    .filter((c) => indices.includes(c.index))
    .map((c) => exponentialMovingAverage(c, smoothing))
  const steps = stepName(metric)
  const shade = (curve: Curve) =>
    model
      ? shadesOf(model)[model.rowOfTrial(curve.index)]! +
        2 * Number(isHighlighted(model, model.rowOfTrial(curve.index)))
      : 0
  const color = (curve: Curve) =>
    model
      ? rowColorLookup(model)(model.rowOfTrial(curve.index))
      : curve.index === hoveredTrial
        ? colors.accent
        : (trialColorLookupIfFew(indices)(curve.index) ?? colors.quiet)
  const drawCurve = (
    pen: Pen,
    { frame, x, y }: { frame: PlotArea; x: Scale; y: Scale },
    curve: Curve,
    color: string,
    width: number,
  ) => {
    pen.strokeStyle = pen.fillStyle = color
    pen.lineWidth = width
    pen.beginPath()
    curve.x.forEach((v, k) => {
      if (curve.y[k]! - curve.y[k]! === 0)
        pen.lineTo(frame.x + frame.w * x.at(v), frame.y + frame.h * (1 - y.at(curve.y[k]!)))
    })
    pen.stroke()
    if (curve.x.length === 1)
      pen.fillRect(frame.x + frame.w * x.at(curve.x[0]!) - 2, frame.y + frame.h * (1 - y.at(curve.y[0]!)) - 2, 4, 4)
  }
  const draw = (pen: Pen, width: number, height: number) => {
    drawn.current = null
    if (curves.length === 0) {
      pen.fillStyle = colors.quiet
      pen.textAlign = 'center'
      return pen.fillText(
        model?.shownCount === 0
          ? 'No trial matches.'
          : loaded?.length === 0
            ? 'No values yet.'
            : isOffline()
              ? 'Not loaded before swath exited.'
              : 'Loading…',
        width / 2,
        height / 2,
      )
    }
    const [xs, ys] = [
      curves.flatMap((c) => [c.x[0] ?? 0, c.x[c.x.length - 1] ?? 1]),
      curves.flatMap((c) => finiteExtent(c.y)),
    ]
    const good =
      model && curves.length >= 8 ? curves.filter((c) => mustFitInAxes(model, model.rowOfTrial(c.index))) : []
    const [low, high] = zoomToGoodRanges(
      finiteExtent(systemMetric ? [0, ...ys] : ys),
      good.map((c) => [c.low, c.high]),
    )
    const x = linearScale(Math.min(...xs), Math.max(...xs))
    const y =
      !systemMetric && low > 0 && high / low > 100
        ? logScale(low, high)
        : linearScale(low - (high - low) * 0.04, high + (high - low) * 0.04)
    const d = (drawn.current = {
      frame: drawAxes(
        pen,
        width,
        height,
        x,
        y,
        axis === 'time' ? 'seconds' : axis === 'step' ? steps : labelOf(axis),
        systemMetric?.unit ?? '',
      ),
      x,
      y,
    })
    const zOrder = (curve: Curve) => (curve.index === hoveredTrial ? Infinity : shade(curve))
    pen.save()
    pen.beginPath()
    pen.rect(d.frame.x - 4, d.frame.y - 2, d.frame.w + 8, d.frame.h + 4)
    pen.clip()
    // The best curves are drawn above the others.
    for (const c of [...curves].sort((a, b) => zOrder(a) - zOrder(b)))
      drawCurve(pen, d, c, color(c), c.index === hoveredTrial ? 2.4 : 1.6)
    pen.restore()
    drawClippedCurvesNote(pen, d.frame, curves.filter((c) => c.low < low || c.high > high).length)
  }
  // A final score is no curve, and the table has it.
  if (model && loaded?.length && loaded.every((c) => c.all <= 1)) return null
  return (
    <Figure
      title={labelOf(metric)}
      name={`${sweep}-${metric}`}
      note={systemMetric?.about}
      label={`${metric} over ${axis === 'step' ? `the ${steps}s` : axis}${model ? ` of ${formatCount(curves.length, 'trial')}` : ''}`}
      height={model?.rows === 1 ? 260 : 170}
      model={model}
      draw={draw}
      drawOverlay={(pen, width) => {
        const d = drawn.current
        if (!d || curves.length === 0) return
        const hovered = model && curves.find((c) => model.rowOfTrial(c.index) === model.selection.hover)
        for (const c of model ? curves.filter((c) => c === hovered || model.selection.trials.has(c.index)) : [])
          drawCurve(pen, d, c, colors.accent, 2.2)
        if (pointer.current < d.frame.x || (model && !hovered)) return
        const step = d.x.value((pointer.current - d.frame.x) / d.frame.w)
        pen.strokeStyle = colors.quiet
        pen.lineWidth = 1
        pen.beginPath()
        pen.moveTo(pointer.current, d.frame.y)
        pen.lineTo(pointer.current, d.frame.y + d.frame.h)
        pen.stroke()
        const inTooltip = hovered
          ? [hovered]
          : curves.filter((c) => hoveredTrial === undefined || c.index === hoveredTrial)
        drawTooltip(pen, width, pointer.current, d.frame.y + 60, [
          formatXValue(axis, step, steps),
          ...inTooltip
            .map(
              (c) =>
                `${indices.length > 1 ? `${trialLabel(sweep, c.index)}: ` : ''}${formatNumber(interpolateAt(c, step))}`,
            )
            .slice(0, 6)
            .map((t) => truncateMiddle(t, 40)),
        ])
      }}
      onMove={(px, py) => {
        pointer.current = px
        const d = drawn.current
        if (!model || !d) return
        const step = d.x.value((px - d.frame.x) / d.frame.w)
        const distanceTo = (curve: Curve) =>
          Math.abs(d.frame.y + d.frame.h * (1 - d.y.at(interpolateAt(curve, step))) - py)
        let [nearest, distance] = [-1, 20]
        for (const c of curves)
          if (distanceTo(c) < distance) [nearest, distance] = [model.rowOfTrial(c.index), distanceTo(c)]
        model.selection.setHover(nearest)
      }}
      onLeave={() => {
        pointer.current = -1
      }}
    />
  )
}
