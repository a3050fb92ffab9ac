// When trials ran, and on which machine. Of thousands of trials it shows how many ran at once.

import { useMemo, useRef } from 'preact/hooks'
import { trialName } from './api'
import { colors } from './colors'
import { Figure, type Frame, axes, bubble } from './figure'
import { duration, plural, timeUnit } from './format'
import { Kind, type Model } from './model'
import { orderOf } from './order'
import { painterOf } from './paint'
import { type Pen } from './pen'
import { type Scale, linear } from './scale'

const fewBars = 2000 // up to this many trials have a bar each
const mostLanes = 50

interface Bar {
  row: number
  from: number // in seconds since the first start
  to: number
  lane: number
}

// barsOf places trials that ran at the same time in different lanes. The lanes of a worker are beside each other. It returns null if there
// are too many trials or lanes to tell them apart.
function barsOf(model: Model): { bars: Bar[]; workers: { name: string; lanes: number }[]; end: number } | null {
  if (model.passing > fewBars) return null
  const start = model.columns.find((c) => c.of === 'start')!.values
  const [took, worker] = [model.column('duration_s').values, model.column('worker')]
  const rows = orderOf(start, model.rows).filter((r) => model.mask[r] && start[r]! > 0)
  const first = start[rows[0]!]!
  const of = new Map<number, { bars: Bar[]; ends: number[] }>()
  let [end, before] = [1e-3, 0]
  for (const row of rows) {
    const w = of.get(worker.values[row]!) ?? { bars: [], ends: [] }
    of.set(worker.values[row]!, w)
    const from = (start[row]! - first) / 1e9
    const to = from + (took[row]! || 0)
    const free = w.ends.findIndex((e) => e <= from + 0.001)
    const lane = free < 0 ? w.ends.length : free
    if (free < 0 && ++before > mostLanes) return null
    w.ends[lane] = to
    w.bars.push({ row, from, to, lane })
    end = Math.max(end, to)
  }
  before = 0
  const workers = [...of].map(([w, { bars, ends }]) => {
    for (const b of bars) b.lane += before
    before += ends.length
    return { name: worker.texts?.[w] ?? '', lanes: ends.length }
  })
  return { bars: [...of.values()].flatMap((w) => w.bars), workers, end }
}

export function Timeline({ model }: { model: Model }) {
  const drawn = useRef<{ frame: Frame; bars: Bar[]; end: number; lanes: number } | null>(null)
  const pointer = useRef(0)
  const paint = useMemo(
    () => (pen: Pen, width: number, height: number) => {
      const found = barsOf(model)
      const many = !found
      const { running, bars, workers, end } = found
        ? { ...found, running: new Float64Array(0) }
        : { ...atOnce(model, 500), bars: [], workers: [] }
      const [unit, size] = timeUnit(end)
      const lanes = workers.reduce((n, w) => n + w.lanes, 0)
      const x = linear(0, end / size)
      let top = 0
      const names = workers.map((w) => ({ text: w.name, at: 1 - ((top += w.lanes) - w.lanes / 2) / lanes }))
      const y: Scale = many
        ? linear(0, Math.max(...running))
        : {
            ...linear(0, 1),
            texts: [],
            ticks: (most) => names.filter((_, i) => i % Math.ceil(names.length / most) === 0),
          }
      const frame = axes(
        pen,
        width,
        height,
        x,
        y,
        `${unit} since the first start`,
        many ? 'concurrent trials' : 'machine',
      )
      drawn.current = many ? null : { frame, bars, end, lanes }
      if (many) {
        pen.fillStyle = colors.running
        pen.beginPath()
        pen.moveTo(frame.x, frame.y + frame.h)
        running.forEach((n, i) =>
          pen.lineTo(frame.x + (i * frame.w) / (running.length - 1), frame.y + frame.h * (1 - y.at(n))),
        )
        pen.lineTo(frame.x + frame.w, frame.y + frame.h)
        pen.fill()
        return
      }
      const color = painterOf(model)
      const h = frame.h / lanes
      for (const b of bars) {
        const kind = model.kinds[b.row]!
        pen.fillStyle = pen.strokeStyle =
          kind === Kind.failed
            ? colors.failed
            : kind === Kind.diverged
              ? colors.diverged
              : kind === Kind.running
                ? colors.running
                : color(b.row)
        const box = [
          frame.x + (frame.w * b.from) / end,
          frame.y + h * b.lane + h * 0.1,
          Math.max(1, (frame.w * (b.to - b.from)) / end - 0.5),
          h * 0.8,
        ] as const
        if (kind === Kind.stopped && box[2] > 3) pen.strokeRect(...box)
        else pen.fillRect(...box)
      }
    },
    [model],
  )
  return (
    <Figure
      wide
      title="Timeline"
      name={`${model.sweep}-times`}
      label={`when ${plural(model.passing, 'trial')} ran`}
      height={190}
      model={model}
      draw={paint}
      over={(pen, width) => {
        const d = drawn.current
        const b = d?.bars.find((b) => b.row === model.hover)
        if (!d || !b) return
        const h = d.frame.h / d.lanes
        const [left, top] = [d.frame.x + (d.frame.w * b.from) / d.end, d.frame.y + h * b.lane]
        pen.strokeStyle = colors.accent
        pen.lineWidth = 2
        pen.strokeRect(left, top, Math.max(2, (d.frame.w * (b.to - b.from)) / d.end), h)
        bubble(pen, width, Math.max(left, pointer.current), top, [
          trialName(model.sweep, model.index(b.row)),
          duration(b.to - b.from),
          model.text(model.column('worker'), b.row),
        ])
      }}
      move={(px, py) => {
        const d = drawn.current
        if (!d) return
        pointer.current = px
        const [at, lane] = [
          ((px - d.frame.x) / d.frame.w) * d.end,
          Math.floor(((py - d.frame.y) / d.frame.h) * d.lanes),
        ]
        const near = (2 * d.end) / d.frame.w // two pixels
        model.setHover(d.bars.find((b) => b.lane === lane && b.from <= at + near && b.to >= at - near)?.row ?? -1)
      }}
      leave={() => model.setHover(-1)}
      click={() => {
        if (model.hover >= 0) model.toggle(model.hover)
      }}
    />
  )
}

// atOnce counts the trials that ran in each of n parts of the time.
function atOnce(model: Model, n: number): { running: Float64Array; end: number } {
  const start = model.columns.find((c) => c.of === 'start')!.values
  const took = model.column('duration_s').values
  let [first, last] = [Infinity, 0]
  for (const r of model.shown) {
    if (!(start[r]! > 0)) continue
    first = Math.min(first, start[r]!)
    last = Math.max(last, start[r]! + 1e9 * (took[r]! || 0))
  }
  const counts = new Float64Array(n + 1)
  const place = (t: number) => Math.min(n - 1, Math.floor(((t - first) / (last - first)) * n))
  for (const r of model.shown) {
    if (!(start[r]! > 0)) continue
    counts[place(start[r]!)]!++
    counts[place(start[r]! + 1e9 * (took[r]! || 0)) + 1]!--
  }
  for (let i = 1; i < n; i++) counts[i]! += counts[i - 1]!
  return { running: counts.subarray(0, n), end: Math.max(1e-3, (last - first) / 1e9) }
}
