// The colors of the trials. A scale shows how good they are, or a number. Categories have hues, of which none seems
// better than another.

import { type SweepModel, byBest, highlightCount } from '../trials/model'
import { TrialKind } from '../trials/trials'
import { type PlotArea } from './axes'
import { categoryColor, colors, cssColor, rampCssColors } from './colors'
import { type Layer } from './density'
import { type Pen } from './pen'
import { shadesOf } from './shade'

// colorCategoryCountOrZero is how many categories color the trials; 0 if a scale does, or if there are too many to tell
// apart.
export function colorCategoryCountOrZero(model: SweepModel): number {
  const n = model.byName.get(model.color)?.texts?.length ?? 0
  return n <= colors.series.length ? n : 0
}

// rowCategoryLookup returns the function that returns the category of a row; categoryCount for a trial without a value.
function rowCategoryLookup(model: SweepModel, categoryCount: number): (row: number) => number {
  const shade = shadesOf(model)
  return (row) => (shade[row]! < 0 ? categoryCount : Math.round(shade[row]! * Math.max(1, categoryCount - 1)))
}

// rowColorLookup returns the function that returns the color of a row.
export function rowColorLookup(model: SweepModel): (row: number) => string {
  if (model.color === byBest) {
    const { highlightRanks, kinds } = model
    return (row) =>
      colors.series[highlightRanks[row]!] ??
      (model.isBaseline(row) ? colors.ink : kinds[row] === TrialKind.running ? colors.quiet : colors.muted)
  }
  const categoryCount = colorCategoryCountOrZero(model)
  if (categoryCount) {
    const category = rowCategoryLookup(model, categoryCount)
    const palette = Array.from({ length: categoryCount + 1 }, (_, i) =>
      cssColor(categoryColor(i < categoryCount ? i : -1)),
    )
    return (row) => palette[category(row)]!
  }
  const [ramp, shade] = [rampCssColors(), shadesOf(model)]
  return (row) => ramp[Math.round(Math.max(0, shade[row]!) * (ramp.length - 1))]!
}

// isHighlighted reports whether a trial is drawn in front of the others: it is the baseline, or one of the few with a
// color.
export const isHighlighted = (model: SweepModel, row: number): boolean =>
  model.isBaseline(row) || (model.color === byBest && model.highlightRanks[row]! >= 0)

// mustFitInAxes reports whether the axes of curves must show all of a trial.
export const mustFitInAxes = (model: SweepModel, row: number): boolean =>
  model.isRankable &&
  (model.highlightRanks[row]! >= 0 || model.isBaseline(row) || model.kinds[row] === TrialKind.running)

// sortBackToFront sorts rows in the order in which they are drawn.
export function sortBackToFront(model: SweepModel, rows: Iterable<number>): number[] {
  const shade = shadesOf(model)
  const depth = (row: number) =>
    model.isBaseline(row)
      ? 2 + highlightCount
      : isHighlighted(model, row)
        ? 1 + highlightCount - model.highlightRanks[row]!
        : shade[row]!
  return [...rows].sort((a, b) => depth(a) - depth(b))
}

export const baselineDash = [5, 3]

// drawBaseline draws the baseline's result as a line across a figure, at a height from 0 to 1.
export function drawBaseline(pen: Pen, area: PlotArea, heightFraction: number): void {
  if (!(heightFraction >= 0 && heightFraction <= 1)) return
  const top = area.y + area.h * (1 - heightFraction)
  pen.strokeStyle = pen.fillStyle = colors.ink
  pen.lineWidth = 1
  pen.setLineDash(baselineDash)
  pen.beginPath()
  pen.moveTo(area.x, top)
  pen.lineTo(area.x + area.w, top)
  pen.stroke()
  pen.setLineDash([])
  pen.textAlign = 'right'
  const below = area.h * heightFraction > 20 // the label needs room above the axis
  pen.textBaseline = below ? 'top' : 'bottom'
  pen.fillText('baseline', area.x + area.w, top + (below ? 4 : -3))
}

// colorOfKind is the color of a trial that has no result.
export const colorOfKind = (trialKind: number): string | undefined =>
  ({
    [TrialKind.running]: colors.running,
    [TrialKind.diverged]: colors.diverged,
    [TrialKind.failed]: colors.failed,
    [TrialKind.cancelled]: colors.muted,
    [TrialKind.noResult]: colors.muted,
  })[trialKind]

// drawTrialMarker draws a trial: as a dot, as a ring if it was stopped early or is short, with a halo while it runs, as
// a cross if it diverged, and as a tick if it failed or was cancelled.
export function drawTrialMarker(
  pen: Pen,
  trialKind: number,
  color: string,
  x: number,
  y: number,
  radius: number,
): void {
  if (trialKind === TrialKind.finished) {
    // most trials are, and thousands may be drawn
    pen.fillStyle = color
    pen.beginPath()
    pen.arc(x, y, radius, 0, 7)
    return pen.fill()
  }
  const traceCircle = (r: number) => {
    pen.beginPath()
    pen.arc(x, y, r, 0, 7)
  }
  pen.lineWidth = 1.5
  pen.fillStyle = pen.strokeStyle = colorOfKind(trialKind) ?? color
  if (trialKind === TrialKind.diverged || trialKind === TrialKind.failed || trialKind === TrialKind.cancelled) {
    const aside = trialKind === TrialKind.diverged ? radius : 0
    pen.beginPath()
    pen.moveTo(x - aside, y - radius)
    pen.lineTo(x + aside, y + radius)
    pen.moveTo(x + aside, y - radius)
    pen.lineTo(x - aside, y + radius)
    pen.stroke()
    return
  }
  if (trialKind === TrialKind.running) {
    const alpha = pen.globalAlpha
    pen.globalAlpha = 0.3
    traceCircle(radius * 2)
    pen.fill()
    pen.globalAlpha = alpha
  }
  traceCircle(radius)
  if (trialKind === TrialKind.stopped || trialKind === TrialKind.short) pen.stroke()
  else pen.fill()
}

// drawSelectionRing marks a dot that is selected, or under the pointer.
export function drawSelectionRing(pen: Pen, x: number, y: number): void {
  pen.strokeStyle = colors.accent
  pen.lineWidth = 2
  pen.beginPath()
  pen.arc(x, y, 6, 0, 7)
  pen.stroke()
}

// splitIntoColorLayers splits rows by their hue. With a scale there is one layer.
export function splitIntoColorLayers(model: SweepModel, rows: Int32Array): Layer[] {
  if (model.color === byBest) {
    const { highlightRanks } = model
    return Array.from({ length: highlightCount + 1 }, (_, i) => ({
      rows: rows.filter((r) => highlightRanks[r] === i - 1),
      hue: categoryColor(i - 1),
    }))
  }
  const categoryCount = colorCategoryCountOrZero(model)
  if (!categoryCount) return [{ rows }]
  const category = rowCategoryLookup(model, categoryCount)
  return Array.from({ length: categoryCount + 1 }, (_, i) => ({
    rows: rows.filter((r) => category(r) === i),
    hue: categoryColor(i < categoryCount ? i : -1),
  }))
}
