// A Figure is a drawing with a title. It sizes the canvas, draws again after changes, follows the pointer, and saves
// the drawing as SVG or PNG.

import { type ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import { type ModelChange, type SweepModel } from '../trials/model'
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
