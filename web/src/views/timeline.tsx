// When trials ran, and on which machine. Of thousands of trials it shows how many ran concurrently.

import { useRef } from 'preact/hooks'
import { trialLabel } from '../api/paths'
import { type PlotArea, drawAxes } from '../draw/axes'
import { colors } from '../draw/colors'
import { Figure } from '../draw/figure'
import { colorOfKind, drawTrialMarker, rowColorLookup } from '../draw/paint'
import { type Pen } from '../draw/pen'
import { type Scale, linearScale } from '../draw/scale'
import { drawTooltip } from '../draw/text'
import { meanConcurrency } from '../trials/concurrency'
import { type SweepModel } from '../trials/model'
import { sortedIndices } from '../trials/order'
import { TrialKind } from '../trials/trials'
import { memo } from '../ui/components'
import { formatCount, formatDuration, timeUnitFor } from '../ui/format'

const maxBars = 2000 // up to this many trials have a bar each
const maxLanes = 50
const maxHandover = 0.25 // seconds for which consecutive trials of one slot may seem to overlap

interface Bar {
  row: number
  from: number // in seconds since the first start
  to: number
  lane: number
}

// layOutBarsUnlessTooMany places trials that ran at the same time in different lanes. The lanes of a worker are beside
// each other. It returns null if there are too many trials or lanes to tell them apart.
function layOutBarsUnlessTooMany(
  model: SweepModel,
): { bars: Bar[]; workers: { name: string; lanes: number }[]; end: number } | null {
  if (model.shownCount > maxBars) return null
  const start = model.startTimes
  const [durations, worker] = [model.column('duration_s').values, model.column('worker')]
  const rows = sortedIndices(start).filter((r) => model.mask[r] && start[r]! > 0)
  const first = start[rows[0]!]!
  const byWorker = new Map<number, { bars: Bar[]; ends: number[] }>()
  let [end, before] = [1e-3, 0]
  for (const row of rows) {
    const w = byWorker.get(worker.values[row]!) ?? { bars: [], ends: [] }
    byWorker.set(worker.values[row]!, w)
    const from = (start[row]! - first) / 1e9
    const to = from + (durations[row]! || 0)
    const free = w.ends.findIndex((e) => e <= from + Math.min(maxHandover, (to - from) / 4) + 0.001)
    const lane = free < 0 ? w.ends.length : free
    if (free < 0 && ++before > maxLanes) return null
    w.ends[lane] = to
    w.bars.push({ row, from, to, lane })
    end = Math.max(end, to)
  }
  before = 0
  const workers = [...byWorker].map(([w, { bars, ends }]) => {
    for (const b of bars) b.lane += before
    before += ends.length
    return { name: worker.texts?.[w] ?? '', lanes: ends.length }
  })
  return { bars: [...byWorker.values()].flatMap((w) => w.bars), workers, end }
}

export const Timeline = memo(function Timeline({ model }: { model: SweepModel }) {
  const drawn = useRef<{ frame: PlotArea; bars: Bar[]; end: number; lanes: number } | null>(null)
  const pointer = useRef(0)
  const paint = (pen: Pen, width: number, height: number) => {
    const found = layOutBarsUnlessTooMany(model)
    const many = !found
    const { running, bars, workers, end } = found
      ? { ...found, running: new Float64Array(0) }
      : { ...meanConcurrency(model, 500), bars: [], workers: [] }
    const [unit, size] = timeUnitFor(end)
    const lanes = workers.reduce((n, w) => n + w.lanes, 0)
    const x = linearScale(0, end / size)
    let top = 0
    const names = workers.map((w) => ({ text: w.name, at: 1 - ((top += w.lanes) - w.lanes / 2) / lanes }))
    const y: Scale = many
      ? linearScale(0, Math.max(...running))
      : {
          ...linearScale(0, 1),
          texts: [],
          ticks: (maxCount) => names.filter((_, i) => i % Math.ceil(names.length / maxCount) === 0),
        }
    const frame = drawAxes(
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
    const color = rowColorLookup(model)
    const h = frame.h / lanes
    for (const b of bars) {
      const kind = model.kinds[b.row]!
      pen.fillStyle = pen.strokeStyle = colorOfKind(kind) ?? color(b.row)
      const box = [
        frame.x + (frame.w * b.from) / end,
        frame.y + h * b.lane + h * 0.1,
        Math.max(1, (frame.w * (b.to - b.from)) / end - 0.5),
        h * 0.8,
      ] as const
      if ((kind === TrialKind.stopped || kind === TrialKind.diverged) && box[2] > 3) pen.strokeRect(...box)
      else pen.fillRect(...box)
      if (kind === TrialKind.diverged) drawTrialMarker(pen, kind, '', box[0] + box[2] / 2, box[1] + box[3] / 2, 3)
    }
  }
  return (
    <Figure
      wide
      title="Timeline"
      name={`${model.sweep}-times`}
      label={`when ${formatCount(model.shownCount, 'trial')} ran`}
      height={190}
      model={model}
      draw={paint}
      drawOverlay={(pen, width) => {
        const d = drawn.current
        const b = d?.bars.find((b) => b.row === model.selection.hover)
        if (!d || !b) return
        const h = d.frame.h / d.lanes
        const [left, top] = [d.frame.x + (d.frame.w * b.from) / d.end, d.frame.y + h * b.lane]
        pen.strokeStyle = colors.accent
        pen.lineWidth = 2
        pen.strokeRect(left, top, Math.max(2, (d.frame.w * (b.to - b.from)) / d.end), h)
        drawTooltip(pen, width, Math.max(left, pointer.current), top, [
          trialLabel(model.sweep, model.trialNumber(b.row)),
          formatDuration(b.to - b.from),
          model.formatCell(model.column('worker'), b.row),
        ])
      }}
      onMove={(px, py) => {
        const d = drawn.current
        if (!d) return
        pointer.current = px
        const [at, lane] = [
          ((px - d.frame.x) / d.frame.w) * d.end,
          Math.floor(((py - d.frame.y) / d.frame.h) * d.lanes),
        ]
        const near = (2 * d.end) / d.frame.w // two pixels
        model.selection.setHover(
          d.bars.find((b) => b.lane === lane && b.from <= at + near && b.to >= at - near)?.row ?? -1,
        )
      }}
    />
  )
})
