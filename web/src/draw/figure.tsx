// A Figure is a drawing with a title. It sizes the canvas, draws again after changes, follows the pointer, and saves
// the drawing as SVG or PNG.

import { type ComponentChildren } from 'preact'
import { useCallback, useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import { type SweepModel } from '../trials/model'
import { colors, withLightColors } from './colors'
import { type Pen, SvgPen } from './pen'
import { cssFont } from './text'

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
  drawOverlay?(pen: Pen, width: number): void
  dragBox?(drag: Drag): Drag // what a drag covers, if not the box between its ends
  onMove?(x: number, y: number): void
  onLeave?(): void
  onClick?(x: number, y: number): void
  onDragEnd?(drag: Drag): void // after the pointer was dragged
  onDoubleClick?(): void // after a double click
  model?: SweepModel | undefined // then a click selects the trial under the pointer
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

  const paint = useCallback(() => {
    const now = { ...due.current }
    cancelAnimationFrame(now.frame)
    clearTimeout(now.timer)
    due.current = { base: false, top: false, frame: 0, timer: 0 }
    const width = (measuredWidth.current ||= box.current?.clientWidth ?? 0)
    const { height, draw, drawOverlay, dragBox = (d: Drag) => d } = props.current
    if (width === 0 || !(now.base || now.top)) return
    const begun = performance.now()
    const drawTop = (pen: Pen) => (drag.current ? drawDragBox(pen, dragBox(drag.current)) : drawOverlay?.(pen, width))
    for (const [canvas, wanted, fn] of [
      [base.current, now.base, draw],
      [top.current, drawOverlay, drawTop],
    ] as const) {
      if (!canvas || !wanted) continue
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
  }, [])
  const schedulePaint = useCallback(
    (layer: 'base' | 'top') => {
      const paintWithinBudget = (now: number) => {
        if (now !== animationFrame.at) Object.assign(animationFrame, { at: now, spent: 0 })
        if (animationFrame.spent > frameBudget) due.current.frame = requestAnimationFrame(paintWithinBudget)
        else paint()
      }
      due.current[layer] = true
      if (inView.current) due.current.frame ||= requestAnimationFrame(paintWithinBudget)
      else due.current.timer ||= window.setTimeout(paint, offscreenDelay)
    },
    [paint],
  )

  useLayoutEffect(() => schedulePaint('base'), [p.draw, p.height, schedulePaint])
  // The user waits for a new filter, so the visible figures are drawn now, not in the next frame.
  const filter = p.model?.view.shown.filter
  useLayoutEffect(() => {
    if (inView.current && measuredWidth.current > 0) queueMicrotask(paint)
  }, [filter, paint])
  const selection = p.model?.selection
  useEffect(() => selection?.subscribe(() => schedulePaint('top')), [selection, schedulePaint])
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
  }, [paint, schedulePaint])

  const pointerPosition = (e: PointerEvent | MouseEvent): [number, number] => {
    const r = box.current!.getBoundingClientRect()
    return [e.clientX - r.left, e.clientY - r.top]
  }
  const onPointerDown = (e: PointerEvent) => {
    if (e.button !== 0 || !p.onDragEnd) return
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
      p.onMove?.(x, y)
    }
    schedulePaint('top')
  }
  const onPointerUp = (e: PointerEvent) => {
    const d = drag.current
    drag.current = null
    schedulePaint('top')
    if (d && Math.abs(d.x1 - d.x0) + Math.abs(d.y1 - d.y0) > 5) p.onDragEnd?.(d)
    else if (p.onClick) p.onClick(...pointerPosition(e))
    else if (selection && selection.hover >= 0) selection.toggle(p.model!.trialNumber(selection.hover))
  }
  const onPointerLeave = () => {
    if (drag.current) return
    p.onLeave?.()
    selection?.setHover(-1)
    schedulePaint('top')
  }

  const save = (kind: 'svg' | 'png') => {
    saveFigure(p, box.current!.clientWidth, kind)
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
        onDblClick={() => p.onDoubleClick?.()}
      >
        <canvas ref={base} />
        <canvas ref={top} />
      </div>
      {p.note ? <p class="note">{p.note}</p> : null}
    </section>
  )
}

function drawDragBox(pen: Pen, { x0, y0, x1, y1 }: Drag): void {
  pen.fillStyle = colors.accent
  pen.globalAlpha = 0.2
  pen.fillRect(x0, y0, x1 - x0, y1 - y0)
  pen.globalAlpha = 1
}

function saveFigure({ height, draw, name }: FigureProps, width: number, kind: 'svg' | 'png'): void {
  const download = (file: Blob | null) => {
    const url = URL.createObjectURL(file!)
    Object.assign(document.createElement('a'), { href: url, download: `${name}.${kind}` }).click()
    setTimeout(() => URL.revokeObjectURL(url), 10_000)
  }
  const drawOnPaper = (pen: Pen) =>
    withLightColors(() => {
      pen.fillStyle = colors.paper
      pen.fillRect(0, 0, width, height)
      pen.font = cssFont()
      draw(pen, width, height)
    })
  if (kind === 'svg') {
    const pen = new SvgPen(width, height)
    drawOnPaper(pen)
    return download(new Blob([pen.toString()], { type: 'image/svg+xml' }))
  }
  const canvas = Object.assign(document.createElement('canvas'), { width: width * 3, height: height * 3 })
  const pen = canvas.getContext('2d')!
  pen.scale(3, 3)
  drawOnPaper(pen)
  canvas.toBlob(download, 'image/png')
}
