// A Figure is a drawing with a title. It sizes the canvas, draws again after changes, follows the pointer, and saves
// the drawing as SVG or PNG.

import { type ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import { colors, withLightColors } from './colors'
import { formatDuration, formatNumber, formatCount, formatWithCommas } from './format'
import { labelOf, stepName } from './labels'
import { type ModelChange, type SweepModel } from './model'
import { type Pen, SvgPen } from './pen'
import { type Scale } from './scale'

export interface Drag {
  x0: number
  y0: number
  x1: number
  y1: number
}

export interface FigureProps {
  title: string
  name: string // of the saved file
  label: string // for screen readers
  height: number
  draw(pen: Pen, width: number, height: number): void
  // Draws a second layer, whenever the pointer moves.
  drawOverlay?(pen: Pen, width: number, height: number, drag: Drag | null): void
  onMove?(x: number, y: number): void
  onLeave?(): void
  onClick?(x: number, y: number): void
  onDragEnd?(drag: Drag): void // after the pointer was dragged
  onDoubleClick?(): void // after a double click
  model?: SweepModel
  changes?: ModelChange[] // of the model after which the figure is drawn again
  controls?: ComponentChildren
  note?: ComponentChildren
  wide?: boolean
}

// A browser shows a frame only when all of it is drawn. So if the drawings of a frame take long, the others wait for
// the next frame.
const frameBudget = 100 // milliseconds
const animationFrame = { at: 0, spent: 0 }

// Milliseconds that a drawing outside of the window waits, so that visible drawings are first.
const offscreenDelay = 150

export const cssFont = (sizePx = 12, bold = false): string =>
  `${bold ? '600 ' : ''}${sizePx}px system-ui, -apple-system, "Segoe UI", Roboto, "Noto Sans", sans-serif`

// characterWidth is the mean width of a letter in this font, in pixels. Measuring each text would take longer than
// drawing it.
export const characterWidth = 6.8

export function Figure(p: FigureProps) {
  const box = useRef<HTMLDivElement>(null)
  const base = useRef<HTMLCanvasElement>(null)
  const top = useRef<HTMLCanvasElement>(null)
  const props = useRef(p)
  props.current = p
  const drag = useRef<Drag | null>(null)
  const due = useRef({ base: false, top: false, frame: 0, timer: 0 })
  const measuredWidth = useRef(0)
  const inView = useRef(true)

  const paint = () => {
    const now = { ...due.current }
    cancelAnimationFrame(now.frame)
    clearTimeout(now.timer)
    due.current = { base: false, top: false, frame: 0, timer: 0 }
    const width = (measuredWidth.current ||= box.current?.clientWidth ?? 0)
    const { height, draw, drawOverlay } = props.current
    if (width === 0 || !(now.base || now.top)) return
    const begun = performance.now()
    for (const [canvas, wanted, fn] of [
      [base.current, now.base, draw],
      [
        top.current,
        now.top || now.base,
        drawOverlay && ((pen: Pen, w: number, h: number) => drawOverlay(pen, w, h, drag.current)),
      ],
    ] as const) {
      if (!canvas || !wanted || !fn) continue
      const ratio = devicePixelRatio || 1
      if (canvas.width !== Math.round(width * ratio) || canvas.height !== Math.round(height * ratio)) {
        canvas.width = Math.round(width * ratio)
        canvas.height = Math.round(height * ratio)
        canvas.style.height = `${height}px`
      }
      const pen = canvas.getContext('2d')!
      pen.setTransform(ratio, 0, 0, ratio, 0, 0)
      pen.clearRect(0, 0, width, height)
      pen.font = cssFont()
      fn(pen, width, height)
    }
    animationFrame.spent += performance.now() - begun
    performance.measure('paint ' + props.current.name, {
      start: begun,
      end: performance.now(),
      detail: { inView: inView.current },
    })
  }
  const paintWithinBudget = (now: number) => {
    if (now !== animationFrame.at) Object.assign(animationFrame, { at: now, spent: 0 })
    if (animationFrame.spent > frameBudget) due.current.frame = requestAnimationFrame(paintWithinBudget)
    else paint()
  }
  const schedulePaint = (layer: 'base' | 'top') => {
    due.current[layer] = true
    if (inView.current) due.current.frame ||= requestAnimationFrame(paintWithinBudget)
    else due.current.timer ||= window.setTimeout(paint, offscreenDelay)
  }

  useLayoutEffect(() => schedulePaint('base'), [p.draw, p.height])
  useEffect(() => {
    const repaint = () => schedulePaint('base')
    const size = new ResizeObserver(([e]) => {
      const width = Math.round(e!.contentRect.width)
      if (width !== measuredWidth.current) repaint()
      measuredWidth.current = width
    })
    const visibility = new IntersectionObserver((entries) => {
      inView.current = entries[entries.length - 1]!.isIntersecting
      if (inView.current) paint()
    })
    size.observe(box.current!)
    visibility.observe(box.current!)
    addEventListener('theme', repaint)
    return () => {
      size.disconnect()
      visibility.disconnect()
      removeEventListener('theme', repaint)
      cancelAnimationFrame(due.current.frame)
      clearTimeout(due.current.timer)
    }
  }, [])
  useEffect(
    () =>
      p.model?.subscribe((change) => {
        if (change === 'hover' || change === 'select') schedulePaint('top')
        if (!(props.current.changes ?? ['data', 'filter']).includes(change)) return
        // The user waits for the filter, so all visible views are drawn now, not in the next frame.
        if (change === 'filter' && inView.current && !due.current.base) queueMicrotask(paint)
        schedulePaint('base')
      }),
    [p.model],
  )

  const pointerPosition = (e: PointerEvent | MouseEvent): [number, number] => {
    const r = box.current!.getBoundingClientRect()
    return [e.clientX - r.left, e.clientY - r.top]
  }
  const onPointerDown = (e: PointerEvent) => {
    if (e.button !== 0 || !props.current.onDragEnd) return
    const [x, y] = pointerPosition(e)
    drag.current = { x0: x, y0: y, x1: x, y1: y }
    if (e.pointerType === 'mouse') box.current!.setPointerCapture(e.pointerId)
  }
  const onPointerMove = (e: PointerEvent) => {
    const [x, y] = pointerPosition(e)
    if (drag.current) {
      drag.current.x1 = x
      drag.current.y1 = y
    } else {
      props.current.onMove?.(x, y)
    }
    schedulePaint('top')
  }
  const onPointerUp = (e: PointerEvent) => {
    const d = drag.current
    drag.current = null
    schedulePaint('top')
    if (d && Math.abs(d.x1 - d.x0) + Math.abs(d.y1 - d.y0) > 5) props.current.onDragEnd?.(d)
    else props.current.onClick?.(...pointerPosition(e))
  }
  const onPointerLeave = () => {
    if (drag.current) return
    props.current.onLeave?.()
    schedulePaint('top')
  }

  const save = (kind: 'svg' | 'png') => {
    const width = box.current!.clientWidth
    const { height, draw, name } = props.current
    const download = (url: string) => {
      const a = document.createElement('a')
      a.href = url
      a.download = `${name}.${kind}`
      a.click()
      setTimeout(() => URL.revokeObjectURL(url), 10_000)
    }
    withLightColors(() => {
      if (kind === 'svg') {
        const pen = new SvgPen(width, height)
        pen.fillStyle = colors.paper
        pen.fillRect(0, 0, width, height)
        pen.font = cssFont()
        draw(pen, width, height)
        download(URL.createObjectURL(new Blob([pen.toString()], { type: 'image/svg+xml' })))
        return
      }
      const canvas = document.createElement('canvas')
      canvas.width = width * 3
      canvas.height = height * 3
      const pen = canvas.getContext('2d')!
      pen.scale(3, 3)
      pen.fillStyle = colors.paper
      pen.fillRect(0, 0, width, height)
      pen.font = cssFont()
      draw(pen, width, height)
      canvas.toBlob((b) => b && download(URL.createObjectURL(b)), 'image/png')
    })
    schedulePaint('base')
  }

  return (
    <section class={p.wide ? 'figure wide' : 'figure'} aria-label={p.title}>
      <header>
        <h2>{p.title}</h2>
        <span class="save">
          <button class="quiet" onClick={() => save('svg')} aria-label={`Save ${p.title} as SVG`}>
            SVG
          </button>
          <button class="quiet" onClick={() => save('png')} aria-label={`Save ${p.title} as PNG`}>
            PNG
          </button>
        </span>
      </header>
      {p.controls && <div class="controls">{p.controls}</div>}
      <div
        class="canvas"
        ref={box}
        role="img"
        aria-label={p.label}
        style={{ height: `${p.height}px`, touchAction: p.onDragEnd ? 'pan-y' : 'auto' }}
        onPointerDown={onPointerDown}
        onPointerMove={onPointerMove}
        onPointerUp={onPointerUp}
        onPointerLeave={onPointerLeave}
        onPointerCancel={() => {
          drag.current = null
        }}
        onDblClick={() => props.current.onDoubleClick?.()}
      >
        <canvas ref={base} />
        <canvas ref={top} />
      </div>
      {p.note ? <p class="note">{p.note}</p> : null}
    </section>
  )
}

// Select is a drop-down list with a label.
export function Select(p: {
  label: string
  value: string
  options: (string | [value: string, text: string])[]
  onChange(v: string): void
}) {
  return (
    <label class="select">
      <span>{p.label}</span>
      <select value={p.value} onChange={(e) => p.onChange(e.currentTarget.value)}>
        {p.options.map((o) => {
          const [value, text] = typeof o === 'string' ? [o, o] : o
          return (
            <option value={value} key={value} selected={value === p.value}>
              {text}
            </option>
          )
        })}
      </select>
    </label>
  )
}

// XAxisSelect chooses what a curve is drawn over: the steps, the time, or any other metric, such as the number of
// tokens.
export function XAxisSelect(p: { axis: string; metrics: string[]; steps?: string; onChange(v: string): void }) {
  const steps = p.steps ?? stepName()
  const others = p.metrics.filter((m) => !['step', 'time', 'epoch'].includes(m))
  return (
    <Select
      label="over"
      value={p.axis}
      options={[
        ['step', steps],
        ...(p.metrics.includes('epoch') && (steps !== 'epoch' || p.axis === 'epoch') ? ['epoch'] : []),
        'time',
        ...others.map((m): [string, string] => [m, labelOf(m)]),
      ]}
      onChange={p.onChange}
    />
  )
}

// formatXValue formats a value on the axis that XAxisSelect chose.
export const formatXValue = (axis: string, x: number, stepName: string): string =>
  axis === 'time'
    ? formatDuration(x)
    : axis === 'step'
      ? `${stepName} ${formatWithCommas(Math.round(x))}`
      : `${labelOf(axis)} ${formatNumber(x)}`

export function SmoothingSlider(p: { weight: string; onChange(v: string): void }) {
  return (
    <label class="select">
      <span>smooth</span>
      <input
        type="range"
        min="0"
        max="0.98"
        step="0.02"
        value={p.weight}
        aria-label="smoothing"
        onInput={(e) => p.onChange(e.currentTarget.value)}
      />
    </label>
  )
}

export function Checkbox(p: { label: string; value: boolean; onChange(v: boolean): void }) {
  return (
    <label class="check">
      <input type="checkbox" checked={p.value} onChange={(e) => p.onChange(e.currentTarget.checked)} />
      {p.label}
    </label>
  )
}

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
    pen.fillText(truncateMiddle(t.text, 16), f.x - 6, at)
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
