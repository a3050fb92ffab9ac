// Text in figures: its font, its shortening, and tooltips.

import { colors } from './colors'
import { type Pen } from './pen'

export const cssFont = (sizePx = 12, bold = false): string =>
  `${bold ? '600 ' : ''}${sizePx}px system-ui, -apple-system, "Segoe UI", Roboto, "Noto Sans", sans-serif`

// characterWidth is the mean width of a letter in this font, in pixels. Measuring each text would take longer than
// drawing it.
export const characterWidth = 6.8

// truncateStart shortens a name to maxLength characters. It removes the beginning, because the end of a name is more
// specific.
export const truncateStart = (name: string, maxLength: number): string =>
  name.length <= maxLength ? name : '…' + name.slice(1 - maxLength)

// truncateMiddle shortens a text to maxLength characters. It removes the middle, because the end of a long name is more
// specific.
export function truncateMiddle(text: string, maxLength: number): string {
  if (text.length <= maxLength) return text
  const tail = Math.floor((maxLength - 1) / 3)
  return text.slice(0, maxLength - 1 - tail) + '…' + (tail ? text.slice(-tail) : '')
}

// formatTooltipLine is a name with its value. The Unicode mark between them keeps their order if one of them is written
// from right to left.
export const formatTooltipLine = (name: string, value: string): string =>
  `${truncateStart(name, 24)}\u200e ${truncateMiddle(value, 30)}`

// drawTooltip draws lines of text beside the pointer.
export function drawTooltip(pen: Pen, canvasWidth: number, x: number, y: number, lines: string[]): void {
  pen.font = cssFont()
  // Never an SvgPen: tooltips are not saved.
  const w = Math.max(...lines.map((l) => (pen as CanvasRenderingContext2D).measureText(l).width)) + 14
  const h = lines.length * 16 + 8
  const left = x + 12 + w > canvasWidth ? Math.max(2, x - 12 - w) : x + 12
  const top = Math.max(2, y - h - 6)
  pen.fillStyle = colors.paper
  pen.strokeStyle = colors.quiet
  pen.lineWidth = 1
  pen.globalAlpha = 0.95
  pen.fillRect(left, top, w, h)
  pen.globalAlpha = 0.6
  pen.strokeRect(left + 0.5, top + 0.5, w - 1, h - 1)
  pen.globalAlpha = 1
  pen.fillStyle = colors.ink
  pen.textAlign = 'left'
  pen.textBaseline = 'top'
  lines.forEach((l, i) => pen.fillText(l, left + 7, top + 5 + i * 16))
}
