// The axes of a figure.

import { formatCount } from '../ui/format'
import { colors } from './colors'
import { type Pen } from './pen'
import { type Scale } from './scale'
import { characterWidth, cssFont, truncateMiddle, truncateStart } from './text'

// PlotArea is the area inside the axes of a drawing.
export interface PlotArea {
  x: number
  y: number
  w: number
  h: number
}

export function drawAxes(
  pen: Pen,
  width: number,
  height: number,
  x: Scale,
  y: Scale,
  xName: string,
  yName: string,
): PlotArea {
  pen.font = cssFont()
  const yTicks = y.ticks(Math.max(5, Math.floor(height / 40)))
  const longest = Math.max(...yTicks.map((t) => Math.min(t.text.length, 16)), 2)
  const f = { x: Math.min(14 + longest * characterWidth, width / 3), y: 22, w: 0, h: 0 }
  f.w = Math.max(10, width - f.x - 12)
  f.h = Math.max(10, height - f.y - 36)
  pen.lineWidth = 1
  pen.strokeStyle = colors.line
  pen.fillStyle = colors.quiet
  pen.textBaseline = 'middle'
  pen.textAlign = 'right'
  pen.beginPath()
  for (const t of yTicks) {
    const at = Math.round(f.y + f.h * (1 - t.at)) + 0.5
    if (!y.texts) {
      pen.moveTo(f.x, at)
      pen.lineTo(f.x + f.w, at)
    }
    pen.fillText(truncateMiddle(t.text, Math.min(16, Math.floor((f.x - 6) / characterWidth))), f.x - 6, at)
  }
  pen.stroke()
  pen.textBaseline = 'top'
  pen.textAlign = 'center'
  const xTicks = nonOverlappingTicks(x, x.ticks(Math.max(2, Math.floor(f.w / 70))), f.w)
  const room = Math.max(3, Math.floor(f.w / xTicks.length / characterWidth))
  for (const t of xTicks) {
    const text = truncateMiddle(t.text, room)
    const half = (text.length * characterWidth) / 2
    const at = Math.min(f.x + f.w - half + 8, f.x + f.w * t.at)
    pen.fillText(text, at, f.y + f.h + 6)
  }
  pen.strokeStyle = colors.quiet
  pen.globalAlpha = 0.5
  pen.beginPath()
  pen.moveTo(f.x, f.y + f.h + 0.5)
  pen.lineTo(f.x + f.w, f.y + f.h + 0.5)
  pen.stroke()
  pen.globalAlpha = 1
  pen.fillStyle = colors.ink
  pen.textAlign = 'left'
  pen.fillText(truncateStart(yName, Math.floor(width / 7.5)), 2, 2)
  pen.textAlign = 'right'
  pen.fillText(truncateStart(xName, Math.floor(width / 7.5)), f.x + f.w, height - 14)
  return f
}

// drawClippedCurvesNote says above a frame how many curves leave it.
export function drawClippedCurvesNote(pen: Pen, area: PlotArea, clippedCount: number): void {
  if (clippedCount === 0) return
  pen.fillStyle = colors.quiet
  pen.textAlign = 'right'
  pen.textBaseline = 'top'
  pen.fillText(`${formatCount(clippedCount, 'curve')} cut off`, area.x + area.w, 4)
}

// nonOverlappingTicks leaves out numbers on an axis that would touch each other: a number is never cut.
export function nonOverlappingTicks(
  scale: Scale,
  ticks: { at: number; text: string }[],
  axisWidthPx: number,
): { at: number; text: string }[] {
  if (scale.texts && !scale.values) return ticks
  const widest = Math.max(...ticks.map((t) => t.text.length)) * characterWidth + 6
  const every = Math.ceil((widest * ticks.length) / axisWidthPx)
  return ticks.filter((_, i) => i % every === 0)
}
