// The colors of the trials. A scale shows how good they are, or a number. Categories have hues, of which none seems better than another.

import { colors, css, hueAt, steps } from './colors'
import { type Layer } from './density'
import { type Frame } from './figure'
import { highlighted } from './highlight'
import { Kind, type Model, byBest } from './model'
import { type Pen } from './pen'

// huesOf is how many categories color the trials; 0 if a scale does, or if there are too many to tell apart.
export function huesOf(model: Model): number {
  const n = model.byName.get(model.color)?.texts?.length ?? 0
  return n <= colors.series.length ? n : 0
}

// categories returns the function that tells the category of a row; hues for a trial without a value.
function categories(model: Model, hues: number): (row: number) => number {
  const shade = model.shade
  return (row) => (shade[row]! < 0 ? hues : Math.round(shade[row]! * Math.max(1, hues - 1)))
}

// painterOf returns the function that tells the color of a row.
export function painterOf(model: Model): (row: number) => string {
  if (model.color === byBest) {
    const { standings, kinds } = model
    return (row) =>
      colors.series[standings[row]!] ??
      (model.isBaseline(row) ? colors.ink : kinds[row] === Kind.running ? colors.quiet : colors.muted)
  }
  const hues = huesOf(model)
  if (hues) {
    const category = categories(model, hues)
    const of = Array.from({ length: hues + 1 }, (_, i) => css(hueAt(i < hues ? i : -1)))
    return (row) => of[category(row)]!
  }
  const [ramp, shade] = [steps(), model.shade]
  return (row) => ramp[Math.round(Math.max(0, shade[row]!) * (ramp.length - 1))]!
}

// standsOut reports whether a trial is drawn in front of the others: it is the baseline, or one of the few with a color.
export const standsOut = (model: Model, row: number): boolean =>
  model.isBaseline(row) || (model.color === byBest && model.standings[row]! >= 0)

// matters reports whether the axes of curves must show all of a trial.
export const matters = (model: Model, row: number): boolean =>
  model.judged && (model.standings[row]! >= 0 || model.isBaseline(row) || model.kinds[row] === Kind.running)

// backToFront sorts rows in the order in which they are drawn.
export function backToFront(model: Model, rows: Iterable<number>): number[] {
  const { shade } = model
  const depth = (row: number) =>
    model.isBaseline(row)
      ? 2 + highlighted
      : standsOut(model, row)
        ? 1 + highlighted - model.standings[row]!
        : shade[row]!
  return [...rows].sort((a, b) => depth(a) - depth(b))
}

export const baselineDash = [5, 3]

// baselineAcross draws the baseline's result as a line across a figure, at a height from 0 to 1.
export function baselineAcross(pen: Pen, f: Frame, at: number): void {
  if (!(at >= 0 && at <= 1)) return
  const top = f.y + f.h * (1 - at)
  pen.strokeStyle = pen.fillStyle = colors.ink
  pen.lineWidth = 1
  pen.setLineDash(baselineDash)
  pen.beginPath()
  pen.moveTo(f.x, top)
  pen.lineTo(f.x + f.w, top)
  pen.stroke()
  pen.setLineDash([])
  pen.textAlign = 'right'
  const below = f.h * at > 20 // the label needs room above the axis
  pen.textBaseline = below ? 'top' : 'bottom'
  pen.fillText('baseline', f.x + f.w, top + (below ? 4 : -3))
}

// mark draws a trial: as a dot, as a ring if it was stopped early or is short, with a halo while it runs, as a cross if it diverged, and as a tick if it failed.
export function mark(pen: Pen, kind: number, color: string, x: number, y: number, size: number): void {
  if (kind === Kind.finished) {
    // most trials are, and thousands may be drawn
    pen.fillStyle = color
    pen.beginPath()
    pen.arc(x, y, size, 0, 7)
    return pen.fill()
  }
  const dot = (r: number) => {
    pen.beginPath()
    pen.arc(x, y, r, 0, 7)
  }
  pen.lineWidth = 1.5
  pen.fillStyle = pen.strokeStyle =
    kind === Kind.running
      ? colors.running
      : kind === Kind.diverged
        ? colors.diverged
        : kind === Kind.failed
          ? colors.failed
          : color
  if (kind === Kind.diverged || kind === Kind.failed) {
    const aside = kind === Kind.diverged ? size : 0
    pen.beginPath()
    pen.moveTo(x - aside, y - size)
    pen.lineTo(x + aside, y + size)
    pen.moveTo(x + aside, y - size)
    pen.lineTo(x - aside, y + size)
    pen.stroke()
    return
  }
  if (kind === Kind.running) {
    const alpha = pen.globalAlpha
    pen.globalAlpha = 0.3
    dot(size * 2)
    pen.fill()
    pen.globalAlpha = alpha
  }
  dot(size)
  if (kind === Kind.stopped || kind === Kind.short) pen.stroke()
  else pen.fill()
}

// layersOf splits rows by their hue. With a scale there is one layer.
export function layersOf(model: Model, rows: Int32Array): Layer[] {
  if (model.color === byBest) {
    const { standings } = model
    return Array.from({ length: highlighted + 1 }, (_, i) => ({
      rows: rows.filter((r) => standings[r] === i - 1),
      hue: hueAt(i - 1),
    }))
  }
  const hues = huesOf(model)
  if (!hues) return [{ rows }]
  const category = categories(model, hues)
  return Array.from({ length: hues + 1 }, (_, i) => ({
    rows: rows.filter((r) => category(r) === i),
    hue: hueAt(i < hues ? i : -1),
  }))
}
