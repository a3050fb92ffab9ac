// Curves of a metric over the training: a curve for each trial, or the means of groups of trials with their bands.

import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { trialLabel } from '../api/paths'
import { Throttle } from '../api/throttle'
import { hasEnded } from '../api/trials'
import { type PlotArea, drawAxes, drawClippedCurvesNote } from '../draw/axes'
import { colors } from '../draw/colors'
import { DensityGrid, renderDensityLayers } from '../draw/density'
import { type Drag, Figure } from '../draw/figure'
import {
  baselineDash,
  drawTrialMarker,
  isHighlighted,
  mustFitInAxes,
  rowColorLookup,
  sortBackToFront,
  splitIntoColorLayers,
} from '../draw/paint'
import { type Pen } from '../draw/pen'
import { type Scale, finiteExtent, linearScale, logScale, zoomToGoodRanges } from '../draw/scale'
import { characterWidth, drawTooltip, formatTooltipLine, truncateMiddle } from '../draw/text'
import { type Column, columnTitle, sortByImportance } from '../trials/column'
import {
  type Curve,
  type MeanCurve,
  type MeanCurves,
  defaultPointCount,
  exponentialMovingAverage,
  hasDiverged,
  interpolateAt,
  loadDisplayScaledCurves,
  loadDisplayScaledMeans,
  sampleAtPixels,
} from '../trials/curvedata'
import { labelOf, stepName } from '../trials/labels'
import { type SweepModel, TrialKind, byBest } from '../trials/model'
import { Checkbox, Select, SmoothingSlider, XAxisSelect, formatXValue } from '../ui/controls'
import { formatCount, formatNumber, formatWithCommas } from '../ui/format'
import { useUrlParam } from '../ui/url'

// maxCurves bounds the curves of the figure. Of more trials only the best are drawn, and a note says so.
const maxCurves = 2000
const maxPoints = 500_000 // of all curves together
const maxLabeledCurves = 8 // up to this many curves are named
const byConfiguration = 'but seed' // a mean for each configuration
const isNarrowScreen = (): boolean => innerWidth < 600
const maxLines = 300 // up to this many curves are drawn as lines, more as a density

interface Zoom {
  x: [number, number]
  y: [number, number]
}

export function Curves({
  model,
  importanceOrder,
  metrics,
}: {
  model: SweepModel
  importanceOrder: string[]
  metrics: string[]
}) {
  const defaultMetric = metrics.includes(model.objective) ? model.objective : (metrics[0] ?? '')
  const [metric, setMetric] = useUrlParam('metric', defaultMetric)
  const [axis, setAxis] = useUrlParam('x', 'step')
  // Decided once, so that the view does not switch while it is watched.
  const [opensOnMeans] = useState(() => model.rows <= maxCurves && model.hasRepeatedSeeds)
  const [grouping, setBy] = useUrlParam('mean', opensOnMeans ? byConfiguration : 'none')
  const by = grouping === 'none' ? '' : grouping
  const [and, setAnd] = useUrlParam('and', '')
  const [middle, setMiddle] = useUrlParam('middle', 'mean')
  const [weight, setWeight] = useUrlParam('smooth', '0')
  const [log, setLog] = useUrlParam('log', '')
  const [range, setRange] = useUrlParam('range', '')
  const [zoom, setZoom] = useState<Zoom | null>(null)
  const [points, setPoints] = useState(defaultPointCount) // of each curve
  const [error, setError] = useState('')
  const [loaded, setLoaded] = useState(false)
  const [version, redraw] = useState(0)
  const curves = useRef(new Map<number, Curve>())
  const shown = useRef('') // what the loaded curves are of
  const means = useRef<MeanCurves & { by: Column[] }>({ means: [], of: 0, left: 0, by: [] })
  const [where] = useUrlParam('where', '')
  const groupedBy = model.parameters.filter((p) =>
    by === byConfiguration ? !model.averagedParameters.includes(p) : p.label === by || p.label === and,
  )
  const drawn = useRef<{ frame: PlotArea; x: Scale; y: Scale; curves: Curve[]; bands: StyledMean[] } | null>(null)

  // Load the curves that are missing, and load those of running trials again when there is new data.
  useEffect(() => {
    const got = curves.current
    const change = [model.sweep, metric, axis, by !== ''].join()
    if (shown.current !== change) {
      // else the same curves get more points
      got.clear()
      setLoaded(false)
    }
    shown.current = change
    const final = new Map<number, number>() // by index of the trial: the attempt whose complete curve is loaded
    const throttle = new Throttle(
      async () => {
        if (by) {
          try {
            const found = await loadDisplayScaledMeans(
              model.sweep,
              metric,
              axis,
              groupedBy.map((p) => p.label),
              middle === 'median',
              model.fullFilterExpression(where),
            )
            if (unmounted) return
            means.current = { ...found, by: groupedBy }
            setError('')
          } catch (e) {
            setError((e as Error).message)
          }
          setLoaded(true)
          return redraw((n) => n + 1)
        }
        const rows =
          model.rows <= maxCurves
            ? Array.from({ length: model.rows }, (_, i) => i)
            : [...model.sortedRows().subarray(0, maxCurves)]
        const attempts = model.column('attempts').values
        const wanted = rows.map((row) => ({
          index: model.trialNumber(row),
          over: hasEnded(model.state(row)),
          attempt: attempts[row]!,
        }))
        const missing = wanted.filter((t) => !t.over || final.get(t.index) !== t.attempt) // a trial may run again
        if (missing.length > 0 && metric) {
          try {
            const list = await loadDisplayScaledCurves(
              model.sweep,
              metric,
              model.trialsOfSweepsWithMetric(
                metric,
                missing.map((t) => t.index),
              ),
              axis,
              points,
            )
            if (unmounted) return
            for (const c of list) got.set(c.index, c)
            for (const t of missing) if (t.over) final.set(t.index, t.attempt)
            setError('')
          } catch (e) {
            setError((e as Error).message)
          }
        }
        setLoaded(true)
        redraw((n) => n + 1)
      },
      50,
      'points',
    )
    let unmounted = false
    void throttle.run()
    const unsubscribe = model.subscribe((change) => {
      if (change === 'data' || (change === 'filter' && (by || model.rows > maxCurves))) throttle.schedule()
    })
    return () => {
      unmounted = true
      unsubscribe()
      throttle.stop()
    }
  }, [model, metric, axis, points, by, by && [and, middle, where].join()])

  useEffect(() => setZoom(null), [metric, axis, log])
  useEffect(() => setPoints(defaultPointCount), [metric, axis])

  const visibleCurves = (): Curve[] => {
    const shade = model.shade
    const list: Curve[] = []
    for (const c of curves.current.values()) {
      const row = model.rowOfTrial(c.index)
      if (model.mask[row]) list.push(c)
    }
    if (list.length <= maxCurves) return list
    return list.sort((a, b) => shade[model.rowOfTrial(a.index)]! - shade[model.rowOfTrial(b.index)]!).slice(-maxCurves)
  }

  const steps = stepName(metric)

  const paint = useMemo(
    () => (pen: Pen, width: number, height: number) => {
      const list = by ? [] : visibleCurves().map((c) => exponentialMovingAverage(c, Number(weight)))
      const bands = by
        ? styleMeanCurves(model, means.current.means, means.current.by, Number(weight), by === byConfiguration)
        : []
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
    },
    [model, metric, axis, by, and, middle, weight, log, range, steps, zoom, version, loaded],
  )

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
    const chosen = (index: number) => model.selected.has(index) || model.rowOfTrial(index) === model.hover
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
    const c = d.curves.find((c) => model.rowOfTrial(c.index) === model.hover)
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
      ...sortByImportance(model.parameters, importanceOrder)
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
    model.setHover(nearest)
  }

  const onDragEnd = (drag: Drag) => {
    const d = drawn.current
    if (!d) return
    const x = (px: number) => d.x.value(Math.min(1, Math.max(0, (px - d.frame.x) / d.frame.w)))
    const y = (py: number) => d.y.value(Math.min(1, Math.max(0, 1 - (py - d.frame.y) / d.frame.h)))
    const sortedPair = (a: number, b: number): [number, number] => [Math.min(a, b), Math.max(a, b)]
    const zoomed = sortedPair(x(drag.x0), x(drag.x1))
    setZoom({ x: zoomed, y: sortedPair(y(drag.y0), y(drag.y1)) })
    // The part is as detailed as the whole was.
    if (downsampled)
      setPoints(
        Math.round(Math.min((points * (d.x.high - d.x.low)) / (zoomed[1] - zoomed[0]), maxPoints / d.curves.length)),
      )
  }

  const varying = model.parameters.map((p) => p.label)
  const named = model.parameters.map((p): [string, string] => [p.label, columnTitle(p)])
  const others = by ? means.current.of - maxCurves : model.shownCount - maxCurves
  const lost = by
    ? means.current.left
    : [...curves.current.values()].filter((c) => model.mask[model.rowOfTrial(c.index)] && hasDiverged(c)).length
  const downsampled = [...curves.current.values()].some((c) => c.all > c.x.length)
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
      onLeave={() => model.setHover(-1)}
      onClick={() => {
        if (model.hover >= 0) model.toggleSelection(model.hover)
      }}
      onDragEnd={onDragEnd}
      onDoubleClick={() => setZoom(null)}
      controls={
        <>
          {metrics.length > 1 && (
            <Select label="metric" value={metric} options={metrics.map((m) => [m, labelOf(m)])} onChange={setMetric} />
          )}
          <XAxisSelect axis={axis} steps={steps} metrics={metrics.filter((m) => m !== metric)} onChange={setAxis} />
          {varying.length > 0 && (
            <Select
              label="mean by"
              value={grouping}
              options={[
                'none',
                ...(model.averagedParameters.length > 0 && model.tunedParameters.length > 0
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
          <Checkbox label="log" value={log === 'y'} onChange={(v) => setLog(v ? 'y' : '')} />
          <Checkbox label="full range" value={range === 'full'} onChange={(v) => setRange(v ? 'full' : '')} />
          {zoom && (
            <button class="quiet" onClick={() => setZoom(null)}>
              reset zoom
            </button>
          )}
        </>
      }
      note={
        error ||
        (others <= 0
          ? ''
          : by
            ? `The means are of a random sample of ${formatWithCommas(maxCurves)} of ${formatWithCommas(means.current.of)} trials.`
            : `Only the best ${formatWithCommas(maxCurves)} of ${formatWithCommas(model.shownCount)} trials are drawn. Use the filter to see others.`) +
          (lost > 0
            ? ` ${formatCount(lost, 'trial')} diverged${by ? ' or ended early (excluded from the means)' : ' (marked with a cross)'}.`
            : '') +
          (by && means.current.note ? ` ${means.current.note}.` : '') +
          (downsampled ? ' Long curves are downsampled, keeping their extremes.' : '')
      }
    />
  )
}

// drawCurveDensity draws hundreds of curves as a density. A pixel is stronger if more curves pass through it, and has
// their mean color.
function drawCurveDensity(pen: Pen, model: SweepModel, curves: Curve[], area: PlotArea, x: Scale, y: Scale): void {
  const shade = model.shade
  const [low, high] = y.log ? [Math.log(y.low), Math.log(y.high)] : [y.low, y.high]
  const of = new Map(curves.map((c) => [model.rowOfTrial(c.index), c]))
  const image = renderDensityLayers(splitIntoColorLayers(model, Int32Array.from(of.keys())), (rows) => {
    // Half the width takes half the time, and looks the same.
    const d = new DensityGrid(Math.ceil(area.w / 2), Math.floor(area.h))
    const scale = -d.height / (high - low)
    for (const row of rows)
      d.addCurve(
        sampleAtPixels(of.get(row)!, x.low, x.high, d.width, y.log),
        -high * scale,
        scale,
        Math.max(0, shade[row]!),
      )
    return d
  })
  pen.drawImage(image, area.x, area.y, 2 * image.width, image.height)
}

function drawCurve(pen: Pen, area: PlotArea, x: Scale, y: Scale, xs: Float64Array, ys: Float64Array): void {
  pen.beginPath()
  let down = false
  for (let i = 0; i < xs.length; i++) {
    const v = area.y + area.h * (1 - y.at(ys[i]!))
    if (v - v !== 0) {
      down = false // a gap: the value is NaN, infinite, or 0 on a logarithmic axis
      continue
    }
    const at = area.x + area.w * x.at(xs[i]!)
    if (down) pen.lineTo(at, v)
    else pen.moveTo(at, v)
    down = true
  }
  pen.stroke()
  const end = ys.findLastIndex(Number.isFinite)
  if (end >= 0 && end < ys.length - 1) {
    // it diverged
    const [px, py] = [area.x + area.w * x.at(xs[end]!), area.y + area.h * (1 - y.at(ys[end]!))]
    pen.beginPath()
    for (const s of [1, -1]) {
      pen.moveTo(px - 4, py - 4 * s)
      pen.lineTo(px + 4, py + 4 * s)
    }
    pen.stroke()
  }
  if (xs.length === 1) {
    pen.fillStyle = pen.strokeStyle
    pen.fillRect(area.x + area.w * x.at(xs[0]!) - 2, area.y + area.h * (1 - y.at(ys[0]!)) - 2, 4, 4)
  }
}

// StyledMean is a mean, and how it is drawn.
interface StyledMean extends MeanCurve {
  text: string // its name, and the number of its trials
  color: string
  dash: number[]
  behind: boolean // it has no name, and is gray
}

const dashes = [[], [6, 3], [2, 2], [8, 3, 2, 3]]
const maxStyledGroups = 16 // up to this many groups are told apart by colors and dashes
const coloredGroups = 6 // with more groups, only this many of the best have a color

// styleMeanCurves names and styles means. The controls name the parameters.
function styleMeanCurves(
  model: SweepModel,
  means: MeanCurve[],
  groupedBy: Column[],
  smoothingWeight: number,
  perConfiguration: boolean,
): StyledMean[] {
  const rows = means.map((m) => m.trials.map((t) => model.rowOfTrial(t)))
  const color = rowColorLookup(model)
  // A configuration has the same color as its trials have in the other views.
  const asTrial = (row: number) => ({
    color: isHighlighted(model, row) ? color(row) : colors.quiet,
    dash: model.isBaseline(row) ? baselineDash : [],
    behind: !isHighlighted(model, row),
  })
  const style =
    perConfiguration && model.color === byBest
      ? (i: number) => asTrial(rows[i]![0]!)
      : withTrialColors(model, groupedBy, rows, chooseGroupStyles(model, groupedBy, rows))
  return means.map((m, i) => ({
    ...m,
    ...style(i),
    text: `${perConfiguration && model.isBaseline(rows[i]![0]!) ? 'baseline' : groupedBy.map((p) => model.formatCell(p, rows[i]![0]!)).join(', ')}${isNarrowScreen() ? '' : ` (${m.count})`}`,
    mean: exponentialMovingAverage(m.mean, smoothingWeight),
    low: exponentialMovingAverage(m.low, smoothingWeight),
    high: exponentialMovingAverage(m.high, smoothingWeight),
  }))
}

type GroupStyles = (groupIndex: number) => Pick<StyledMean, 'color' | 'dash' | 'behind'>

// withTrialColors gives each group the color that its trials have in the other views, if that color stands for a
// parameter of the groups, or if each group is one of the best configurations. Dashes tell groups of one color apart.
function withTrialColors(
  model: SweepModel,
  groupedBy: Column[],
  rowsByGroup: number[][],
  styles: GroupStyles,
): GroupStyles {
  const isOneHighlight = (rows: number[]) =>
    rows.every((r) => isHighlighted(model, r) && model.highlightRanks[r] === model.highlightRanks[rows[0]!])
  const showsBest = model.color === byBest && !model.multiObjective && rowsByGroup.every(isOneHighlight)
  if (!showsBest && !groupedBy.some((c) => c.name === model.color)) return styles
  const colorOfRow = rowColorLookup(model)
  const groupColors = rowsByGroup.map(([row]) => colorOfRow(row!))
  return (i) => {
    if (styles(i).behind) return styles(i)
    const color = groupColors[i]!
    const earlier = groupColors.slice(0, i).filter((other, k) => other === color && !styles(k).behind)
    return { color, dash: dashes[earlier.length % dashes.length]!, behind: false }
  }
}

// chooseGroupStyles chooses colors and dashes that tell groups apart. Up to eight groups have a color each. Of more
// groups, one parameter has the colors and the other one the dashes. If that is not enough, the best groups have
// colors, and the others are gray.
function chooseGroupStyles(model: SweepModel, groupedBy: Column[], rowsByGroup: number[][]): GroupStyles {
  const { series } = colors
  if (rowsByGroup.length <= series.length) return (i) => ({ color: series[i]!, dash: [], behind: false })
  const [hue, dash] = groupedBy
    .map((c) => ({ c, of: [...new Set(rowsByGroup.map(([r]) => c.values[r!]!))] }))
    .sort((a, b) => b.of.length - a.of.length)
  if (
    groupedBy.length === 2 &&
    rowsByGroup.length <= maxStyledGroups &&
    hue!.of.length <= series.length &&
    dash!.of.length <= dashes.length
  ) {
    const place = ({ c, of }: { c: Column; of: number[] }, i: number) => of.indexOf(c.values[rowsByGroup[i]![0]!]!)
    return (i) => ({ color: series[place(hue!, i)]!, dash: dashes[place(dash!, i)]!, behind: false })
  }
  const ranks = new Map([...model.sortedRows()].map((row, rank) => [row, rank]))
  const rank = (rows: number[]) => rows.reduce((sum, r) => sum + (ranks.get(r) ?? ranks.size), 0) / rows.length
  const best = rowsByGroup
    .map((rows, i) => ({ i, rank: rank(rows) }))
    .sort((a, b) => a.rank - b.rank)
    .slice(0, coloredGroups)
    .map((g) => g.i)
  return (i) => ({ color: series[best.indexOf(i)] ?? colors.quiet, dash: [], behind: !best.includes(i) })
}

function drawMeansWithBands(pen: Pen, area: PlotArea, x: Scale, y: Scale, means: StyledMean[]): void {
  const bands = [...means].sort((a, b) => Number(b.behind) - Number(a.behind))
  const few = bands.filter((b) => !b.behind).length <= colors.series.length
  bands.forEach((b) => {
    if (b.behind) return
    pen.fillStyle = b.color
    pen.globalAlpha = few ? 0.14 : 0.05
    pen.beginPath()
    const traceEdge = (xs: Float64Array, ys: Float64Array) =>
      xs.forEach((v, k) =>
        pen.lineTo(
          area.x + area.w * x.at(v),
          area.y + area.h * (1 - y.at(Math.max(ys[k]!, y.log ? y.low : -Infinity))),
        ),
      )
    traceEdge(b.high.x, b.high.y)
    traceEdge(b.low.x.slice().reverse(), b.low.y.slice().reverse())
    pen.fill()
  })
  for (const b of bands) {
    pen.globalAlpha = b.behind ? 0.35 : 1
    pen.lineWidth = b.behind ? 1 : 2
    pen.strokeStyle = b.color
    pen.setLineDash(b.dash)
    drawCurve(pen, area, x, y, b.mean.x, b.mean.y)
  }
  pen.globalAlpha = 1
  pen.setLineDash([])
}

// drawEndLabels writes the name of each line beside its end. Names that would cover each other are moved apart.
function drawEndLabels(
  pen: Pen,
  area: PlotArea,
  y: Scale,
  names: { text: string; color: string; dash: number[]; end: Float64Array }[],
  maxCharacters: number,
): void {
  const most = Math.floor(area.h / lineHeight)
  const places = names
    .map((n) => ({ ...n, at: area.y + area.h * (1 - y.at(n.end.findLast((v) => v - v === 0) ?? NaN)) }))
    .filter((p) => p.at >= area.y - 1 && p.at <= area.y + area.h + 1)
    .sort((a, b) => a.at - b.at)
    .slice(0, most)
  for (let i = 1; i < places.length; i++) places[i]!.at = Math.max(places[i]!.at, places[i - 1]!.at + lineHeight)
  let below = area.y + area.h
  for (const p of places.reverse()) {
    p.at = Math.min(p.at, below)
    below = p.at - lineHeight
  }
  pen.textAlign = 'left'
  pen.textBaseline = 'middle'
  pen.lineWidth = 3
  for (const { text, color, dash, at } of places) {
    pen.strokeStyle = color
    pen.setLineDash(dash)
    pen.beginPath()
    pen.moveTo(area.x + area.w + 4, at)
    pen.lineTo(area.x + area.w + legendLineWidth, at)
    pen.stroke()
    pen.fillStyle = colors.ink
    pen.fillText(truncateMiddle(text, maxCharacters), area.x + area.w + legendLineWidth + 4, at)
  }
  pen.setLineDash([])
}

const legendLineWidth = 24 // pixels from the figure to the end of the line beside a name

const lineHeight = 15

// fitScalesClippingOutliers returns axes that fit the curves. If bad or extreme curves would squeeze the good ones into
// a flat line, the y axis cuts them off, and beyond counts them. Without mustFit, nothing is cut off.
function fitScalesClippingOutliers(
  curves: Curve[],
  bands: StyledMean[],
  zoom: Zoom | null,
  logY: boolean,
  mustFit: ((trial: number) => boolean) | null,
): { x: Scale; y: Scale; beyond: number } {
  let [x0, x1] = [Infinity, -Infinity]
  const most = Math.max(curves.length, bands.length)
  let [lows, highs, n] = [new Float64Array(most), new Float64Array(most), 0]
  const good: [number, number][] = []
  const includeCurve = (trial: number, xs: Float64Array, low: number, high: number) => {
    if (xs.length === 0 || low > high) return
    if (mustFit?.(trial)) good.push([low, high])
    x0 = Math.min(x0, xs[0]!)
    x1 = Math.max(x1, xs[xs.length - 1]!)
    lows[n] = low
    highs[n++] = high
  }
  if (bands.length)
    for (const b of bands)
      includeCurve(
        b.trials.find((t) => mustFit?.(t)) ?? b.trials[0]!,
        b.mean.x,
        finiteExtent(logY || b.behind ? b.mean.y : b.low.y)[0],
        finiteExtent(b.behind ? b.mean.y : b.high.y)[1],
      )
  else for (const c of curves) includeCurve(c.index, c.x, logY ? c.positive : c.low, c.high)
  const scale = logY ? logScale : linearScale
  if (n === 0) return { x: linearScale(0, 1), y: linearScale(0, 1), beyond: 0 }
  if (zoom) return { x: linearScale(...zoom.x), y: scale(...zoom.y), beyond: 0 }
  lows = lows.subarray(0, n).sort()
  highs = highs.subarray(0, n).sort()
  let [low, high] = [lows[0]!, highs[n - 1]!]
  for (const part of n >= 20 && !logY && mustFit ? [0.03, 0.1, 0.2] : []) {
    const [a, b] = [lows[Math.floor(n * part)]!, highs[Math.ceil(n * (1 - part)) - 1]!]
    if (high - low <= 4 * (b - a)) continue
    const near = (b - a) / 2
    if (high - b > b - a) high = highs.findLast((v) => v <= b + near)!
    if (a - low > b - a) low = lows.find((v) => v >= a - near)!
    break
  }
  if (!logY && n >= 8) [low, high] = zoomToGoodRanges([low, high], good)
  const beyond = highs.filter((v) => v > high).length + lows.filter((v) => v < low).length
  const room = logY ? 0 : (high - low) * 0.03
  return { x: x1 > x0 ? linearScale(x0, x1) : linearScale(x0 - 1, x0 + 1), y: scale(low - room, high + room), beyond }
}
