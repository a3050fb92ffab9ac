// Draws curves, their means and their names, on axes that fit them.

import { type PlotArea } from '../draw/axes'
import { colors } from '../draw/colors'
import { DensityGrid, renderDensityLayers } from '../draw/density'
import { splitIntoColorLayers } from '../draw/paint'
import { type Pen } from '../draw/pen'
import { type Scale, finiteExtent, linearScale, logScale, zoomToGoodRanges } from '../draw/scale'
import { shadesOf } from '../draw/shade'
import { truncateMiddle } from '../draw/text'
import { type Curve, sampleAtPixels } from '../trials/curvedata'
import { type SweepModel } from '../trials/model'
import { type StyledMean } from './meanstyles'

export interface Zoom {
  x: [number, number]
  y: [number, number]
}

// drawCurveDensity draws hundreds of curves as a density. A pixel is stronger if more curves pass through it, and has
// their mean color.
export function drawCurveDensity(
  pen: Pen,
  model: SweepModel,
  curves: Curve[],
  area: PlotArea,
  x: Scale,
  y: Scale,
): void {
  const shade = shadesOf(model)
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

export function drawCurve(pen: Pen, area: PlotArea, x: Scale, y: Scale, xs: Float64Array, ys: Float64Array): void {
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

export function drawMeansWithBands(pen: Pen, area: PlotArea, x: Scale, y: Scale, means: StyledMean[]): void {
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
export function drawEndLabels(
  pen: Pen,
  area: PlotArea,
  y: Scale,
  names: { text: string; shortText?: string; isList?: boolean; color: string; dash: number[]; end: Float64Array }[],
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
  const areDistinct = new Set(names.map((n) => truncateMiddle(n.text, maxCharacters))).size === names.length
  const areReadable = areDistinct && !names.some((n) => n.isList && n.text.length > maxCharacters)
  pen.textAlign = 'left'
  pen.textBaseline = 'middle'
  pen.lineWidth = 3
  for (const { text, shortText = text, color, dash, at } of places) {
    pen.strokeStyle = color
    pen.setLineDash(dash)
    pen.beginPath()
    pen.moveTo(area.x + area.w + 4, at)
    pen.lineTo(area.x + area.w + legendLineWidth, at)
    pen.stroke()
    pen.fillStyle = colors.ink
    pen.fillText(
      truncateMiddle(areReadable ? text : shortText, maxCharacters),
      area.x + area.w + legendLineWidth + 4,
      at,
    )
  }
  pen.setLineDash([])
}

export const legendLineWidth = 24 // pixels from the figure to the end of the line beside a name

const lineHeight = 15

// fitScalesClippingOutliers returns axes that fit the curves. If bad or extreme curves would squeeze the good ones into
// a flat line, the y axis cuts them off, and beyond counts them. Without mustFit, nothing is cut off.
export function fitScalesClippingOutliers(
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
