// A Figure is a drawing with a title. It sizes the canvas, draws again after changes, follows the pointer, and saves the
// drawing as SVG or PNG.

import { type ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import { colors, onPaper } from './colors'
import { duration, number, plural, whole } from './format'
import { called, stepName } from './labels'
import { type Change, type Model } from './model'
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
  over?(pen: Pen, width: number, height: number, drag: Drag | null): void // draws a second layer, whenever the pointer moves
  move?(x: number, y: number): void
  leave?(): void
  click?(x: number, y: number): void
  drop?(drag: Drag): void // after the pointer was dragged
  reset?(): void // after a double click
  model?: Model
  changes?: Change[] // of the model after which the figure is drawn again
  controls?: ComponentChildren
  note?: ComponentChildren
  wide?: boolean
}

// A browser shows a frame only when all of it is drawn. So if the drawings of a frame take long, the others wait for the next frame.
const long = 100 // milliseconds
const frame = { at: 0, spent: 0 }

const unseen = 150 // milliseconds that a drawing outside of the window waits, so that visible drawings are first

export const font = (size = 12, bold = false): string =>
  `${bold ? '600 ' : ''}${size}px system-ui, -apple-system, "Segoe UI", Roboto, "Noto Sans", sans-serif`

// letter is the mean width of a letter in this font, in pixels. Measuring each text would take longer than drawing it.
export const letter = 6.8

export function Figure(p: FigureProps) {
  const box = useRef<HTMLDivElement>(null)
  const base = useRef<HTMLCanvasElement>(null)
  const top = useRef<HTMLCanvasElement>(null)
  const props = useRef(p)
  props.current = p
  const drag = useRef<Drag | null>(null)
  const due = useRef({ base: false, top: false, frame: 0, timer: 0 })
  const wide = useRef(0)
  const inView = useRef(true)

  const paint = () => {
    const now = { ...due.current }
    cancelAnimationFrame(now.frame)
    clearTimeout(now.timer)
    due.current = { base: false, top: false, frame: 0, timer: 0 }
    const width = (wide.current ||= box.current?.clientWidth ?? 0)
    const { height, draw, over } = props.current
    if (width === 0 || !(now.base || now.top)) return
    const begun = performance.now()
    for (const [canvas, wanted, fn] of [
      [base.current, now.base, draw],
      [top.current, now.top || now.base, over && ((pen: Pen, w: number, h: number) => over(pen, w, h, drag.current))],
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
      pen.font = font()
      fn(pen, width, height)
    }
    frame.spent += performance.now() - begun
    performance.measure('paint ' + props.current.name, {
      start: begun,
      end: performance.now(),
      detail: { inView: inView.current },
    })
  }
  const turn = (now: number) => {
    if (now !== frame.at) Object.assign(frame, { at: now, spent: 0 })
    if (frame.spent > long) due.current.frame = requestAnimationFrame(turn)
    else paint()
  }
  const ask = (what: 'base' | 'top') => {
    due.current[what] = true
    if (inView.current) due.current.frame ||= requestAnimationFrame(turn)
    else due.current.timer ||= window.setTimeout(paint, unseen)
  }

  useLayoutEffect(() => ask('base'), [p.draw, p.height])
  useEffect(() => {
    const again = () => ask('base')
    const size = new ResizeObserver(([e]) => {
      const width = Math.round(e!.contentRect.width)
      if (width !== wide.current) again()
      wide.current = width
    })
    const sight = new IntersectionObserver((entries) => {
      inView.current = entries[entries.length - 1]!.isIntersecting
      if (inView.current) paint()
    })
    size.observe(box.current!)
    sight.observe(box.current!)
    addEventListener('theme', again)
    return () => {
      size.disconnect()
      sight.disconnect()
      removeEventListener('theme', again)
      cancelAnimationFrame(due.current.frame)
      clearTimeout(due.current.timer)
    }
  }, [])
  useEffect(
    () =>
      p.model?.on((what) => {
        if (what === 'hover' || what === 'select') ask('top')
        if (!(props.current.changes ?? ['data', 'filter']).includes(what)) return
        // The user waits for the filter, so all visible views are drawn now, not in the next frame.
        if (what === 'filter' && inView.current && !due.current.base) queueMicrotask(paint)
        ask('base')
      }),
    [p.model],
  )

  const at = (e: PointerEvent | MouseEvent): [number, number] => {
    const r = box.current!.getBoundingClientRect()
    return [e.clientX - r.left, e.clientY - r.top]
  }
  const down = (e: PointerEvent) => {
    if (e.button !== 0 || !props.current.drop) return
    const [x, y] = at(e)
    drag.current = { x0: x, y0: y, x1: x, y1: y }
    if (e.pointerType === 'mouse') box.current!.setPointerCapture(e.pointerId)
  }
  const move = (e: PointerEvent) => {
    const [x, y] = at(e)
    if (drag.current) {
      drag.current.x1 = x
      drag.current.y1 = y
    } else {
      props.current.move?.(x, y)
    }
    ask('top')
  }
  const up = (e: PointerEvent) => {
    const d = drag.current
    drag.current = null
    ask('top')
    if (d && Math.abs(d.x1 - d.x0) + Math.abs(d.y1 - d.y0) > 5) props.current.drop?.(d)
    else props.current.click?.(...at(e))
  }
  const leave = () => {
    if (drag.current) return
    props.current.leave?.()
    ask('top')
  }

  const save = (kind: 'svg' | 'png') => {
    const width = box.current!.clientWidth
    const { height, draw, name } = props.current
    const file = (url: string) => {
      const a = document.createElement('a')
      a.href = url
      a.download = `${name}.${kind}`
      a.click()
      setTimeout(() => URL.revokeObjectURL(url), 10_000)
    }
    onPaper(() => {
      if (kind === 'svg') {
        const pen = new SvgPen(width, height)
        pen.fillStyle = colors.paper
        pen.fillRect(0, 0, width, height)
        pen.font = font()
        draw(pen, width, height)
        file(URL.createObjectURL(new Blob([pen.toString()], { type: 'image/svg+xml' })))
        return
      }
      const canvas = document.createElement('canvas')
      canvas.width = width * 3
      canvas.height = height * 3
      const pen = canvas.getContext('2d')!
      pen.scale(3, 3)
      pen.fillStyle = colors.paper
      pen.fillRect(0, 0, width, height)
      pen.font = font()
      draw(pen, width, height)
      canvas.toBlob((b) => b && file(URL.createObjectURL(b)), 'image/png')
    })
    ask('base')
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
        style={{ height: `${p.height}px`, touchAction: p.drop ? 'pan-y' : 'auto' }}
        onPointerDown={down}
        onPointerMove={move}
        onPointerUp={up}
        onPointerLeave={leave}
        onPointerCancel={() => {
          drag.current = null
        }}
        onDblClick={() => props.current.reset?.()}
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
  options: (string | [string, string])[]
  choose(v: string): void
}) {
  return (
    <label class="select">
      <span>{p.label}</span>
      <select value={p.value} onChange={(e) => p.choose(e.currentTarget.value)}>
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

// Over chooses what a curve is drawn over: the steps, the time, or any other metric, such as the number of tokens.
export function Over(p: { axis: string; metrics: string[]; steps?: string; choose(v: string): void }) {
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
        ...others.map((m): [string, string] => [m, called(m)]),
      ]}
      choose={p.choose}
    />
  )
}

// placeOn tells a place on such an axis.
export const placeOn = (axis: string, at: number, steps: string): string =>
  axis === 'time'
    ? duration(at)
    : axis === 'step'
      ? `${steps} ${whole(Math.round(at))}`
      : `${called(axis)} ${number(at)}`

export function Smoothing(p: { weight: string; choose(v: string): void }) {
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
        onInput={(e) => p.choose(e.currentTarget.value)}
      />
    </label>
  )
}

export function Check(p: { label: string; value: boolean; choose(v: boolean): void }) {
  return (
    <label class="check">
      <input type="checkbox" checked={p.value} onChange={(e) => p.choose(e.currentTarget.checked)} />
      {p.label}
    </label>
  )
}

// Frame is the area inside the axes of a drawing.
export interface Frame {
  x: number
  y: number
  w: number
  h: number
}

export function axes(pen: Pen, width: number, height: number, x: Scale, y: Scale, xName: string, yName: string): Frame {
  pen.font = font()
  const yTicks = y.ticks(Math.max(5, Math.floor(height / 40)))
  const longest = Math.max(...yTicks.map((t) => Math.min(t.text.length, 16)), 2)
  const f = { x: Math.min(14 + longest * letter, width / 3), y: 22, w: 0, h: 0 }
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
    pen.fillText(cut(t.text, 16), f.x - 6, at)
  }
  pen.stroke()
  pen.textBaseline = 'top'
  pen.textAlign = 'center'
  const xTicks = fitting(x, x.ticks(Math.max(2, Math.floor(f.w / 70))), f.w)
  const room = Math.max(3, Math.floor(f.w / xTicks.length / letter))
  for (const t of xTicks) {
    const text = cut(t.text, room)
    const half = (text.length * letter) / 2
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
  pen.fillText(cutName(yName, Math.floor(width / 7.5)), 2, 2)
  pen.textAlign = 'right'
  pen.fillText(cutName(xName, Math.floor(width / 7.5)), f.x + f.w, height - 14)
  return f
}

// noteOutside says above a frame how many curves leave it.
export function noteOutside(pen: Pen, f: Frame, curves: number): void {
  if (curves === 0) return
  pen.fillStyle = colors.quiet
  pen.textAlign = 'right'
  pen.textBaseline = 'top'
  pen.fillText(`${plural(curves, 'curve')} cut off`, f.x + f.w, 4)
}

// fitting leaves out numbers on an axis that would touch each other: a number is never cut.
export function fitting(
  s: Scale,
  ticks: { at: number; text: string }[],
  width: number,
): { at: number; text: string }[] {
  if (s.texts && !s.values) return ticks
  const widest = Math.max(...ticks.map((t) => t.text.length)) * letter + 6
  const every = Math.ceil((widest * ticks.length) / width)
  return ticks.filter((_, i) => i % every === 0)
}

// cutName shortens a name to most characters. It removes the beginning, because the end of a name tells more.
export const cutName = (name: string, most: number): string => (name.length <= most ? name : '…' + name.slice(1 - most))

// cut shortens a text to most characters. It removes the middle, because the end of a long name tells more.
export function cut(text: string, most: number): string {
  if (text.length <= most) return text
  const tail = Math.floor((most - 1) / 3)
  return text.slice(0, most - 1 - tail) + '…' + (tail ? text.slice(-tail) : '')
}

// told is a name with its value. The Unicode mark between them keeps their order if one of them is written from right to left.
export const told = (name: string, value: string): string => `${cutName(name, 24)}\u200e ${cut(value, 30)}`

// bubble draws lines of text beside the pointer.
export function bubble(pen: Pen, width: number, x: number, y: number, lines: string[]): void {
  pen.font = font()
  const w = Math.max(...lines.map((l) => (pen as CanvasRenderingContext2D).measureText(l).width)) + 14 // never an SvgPen: bubbles are not saved
  const h = lines.length * 16 + 8
  const left = x + 12 + w > width ? Math.max(2, x - 12 - w) : x + 12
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
