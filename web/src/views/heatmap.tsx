// A cell for each pair of values of two parameters. It shows the best or the mean value of the objective, or the number
// of trials.

import { useRef } from 'preact/hooks'
import { type PlotArea, drawAxes } from '../draw/axes'
import { type Bins, axisBinsOf } from '../draw/bins'
import { colors, contrastingTextColor, cssColor, rampColorAt } from '../draw/colors'
import { Figure } from '../draw/figure'
import { type Pen } from '../draw/pen'
import { categoryScale } from '../draw/scale'
import { colorRampOf } from '../draw/shade'
import { characterWidth, drawTooltip, formatTooltipLine } from '../draw/text'
import { columnTitle } from '../trials/column'
import { setBrushes } from '../trials/hooks'
import { type SweepModel } from '../trials/model'
import { TrialKind } from '../trials/trials'
import { memo } from '../ui/components'
import { Select } from '../ui/controls'
import { formatCount, formatNumber, uniformFormatter } from '../ui/format'
import { useUrlParam } from '../ui/url'

// drawDivergedCell fills a cell in which all trials diverged. A cell without a trial is empty.
function drawDivergedCell(pen: Pen, x: number, y: number, w: number, h: number): void {
  pen.save()
  pen.beginPath()
  pen.rect(x, y, w, h)
  pen.clip()
  pen.strokeStyle = colors.diverged
  pen.lineWidth = 1
  pen.globalAlpha = 0.35
  pen.beginPath()
  for (let at = -h; at < w; at += 6) {
    pen.moveTo(x + at, y + h)
    pen.lineTo(x + at + h, y)
  }
  pen.stroke()
  pen.restore()
  pen.fillStyle = colors.ink
  if (w > 4 * characterWidth && h > 14) pen.fillText('div.', x + w / 2, y + h / 2)
}

// drawRunningMark outlines a cell that has a running trial, whose early value is no result.
function drawRunningMark(pen: Pen, x: number, y: number, w: number, h: number, isEmpty: boolean): void {
  pen.save()
  pen.strokeStyle = pen.fillStyle = colors.ink
  pen.lineWidth = 1
  pen.setLineDash([3, 3])
  pen.beginPath()
  pen.rect(x, y, w, h)
  pen.stroke()
  if (isEmpty && w > 8 * characterWidth && h > 14) pen.fillText('running', x + w / 2, y + h / 2)
  pen.restore()
}

const isPartiallyTrained = (model: SweepModel, row: number): boolean =>
  !model.comparesAtCommonStep && (model.kinds[row] === TrialKind.stopped || model.kinds[row] === TrialKind.short)

interface Cell {
  count: number
  weight: number // of the trials: those of one configuration weigh as much as the single one of another
  diverged: number // trials that diverged
  running: number
  partial: number // trials that trained for less long
  sum: number
  best: number
}

export const HeatMap = memo(function HeatMap({ model, wide }: { model: SweepModel; wide: boolean }) {
  const order = model.byImportance(model.axisParameters)
  const [xName, setX] = useUrlParam('hx', order[0]?.name ?? '')
  const [yName, setY] = useUrlParam('hy', order[1]?.name ?? '')
  // The best of several seeds is luck.
  const [show, setShow] = useUrlParam('hv', model.averagedParameters.length > 0 ? 'mean' : 'best')
  const x = model.byName.get(xName) ?? order[0]
  const y = model.byName.get(yName) ?? order[1]
  const drawn = useRef<{ frame: PlotArea; bx: Bins; by: Bins; cells: Cell[] } | null>(null)
  const pointer = useRef(-1)

  const paint = (pen: Pen, width: number, height: number) => {
    if (!x || !y) return
    const [bx, by] = [axisBinsOf(x), axisBinsOf(y)]
    const [nx, ny] = [bx.texts.length, by.texts.length]
    const cells: Cell[] = Array.from({ length: nx * ny }, () => ({
      count: 0,
      weight: 0,
      diverged: 0,
      running: 0,
      partial: 0,
      sum: 0,
      best: NaN,
    }))
    const v = model.best.values
    const { kinds } = model
    const splitsSeeds = x.role === 'average' || y.role === 'average'
    for (const r of model.shown) {
      const i = bx.binByRow[r]!
      const j = by.binByRow[r]!
      if (i < 0 || j < 0) continue
      const f = cells[j * nx + i]!
      if (kinds[r] === TrialKind.diverged) f.diverged++
      if (kinds[r] === TrialKind.running) f.running++
      if (isPartiallyTrained(model, r)) f.partial++
      if (!model.hasFullResult(r)) continue
      const { mean, count } = splitsSeeds ? { mean: v[r]!, count: 1 } : model.meanOverSeeds(r)
      f.count++
      f.weight += 1 / count
      f.sum += mean / count
      if (!(model.maximize ? f.best >= mean : f.best <= mean)) f.best = mean
    }
    const frame = drawAxes(
      pen,
      width,
      height,
      categoryScale(bx.texts),
      categoryScale(by.texts),
      columnTitle(x),
      columnTitle(y),
    )
    drawn.current = { frame, bx, by, cells }
    const value = (cell: Cell) =>
      show === 'trials' ? cell.count : show === 'mean' ? cell.sum / cell.weight : cell.best
    const most = Math.max(...cells.map((f) => f.count))
    const ramp = colorRampOf(model)
    const factor = show === 'trials' ? 1 : (model.best.factor ?? 1)
    const format = uniformFormatter(
      cells.filter((f) => f.count).map((f) => value(f) * factor),
      3,
    )
    const [w, h] = [frame.w / nx, frame.h / ny]
    const cornerOf = (k: number) => [frame.x + (k % nx) * w, frame.y + frame.h - (Math.floor(k / nx) + 1) * h] as const
    cells.forEach((f, k) => {
      const [left, low] = cornerOf(k)
      pen.textAlign = 'center'
      pen.textBaseline = 'middle'
      if (f.count === 0) {
        if (f.diverged > 0) drawDivergedCell(pen, left + 0.5, low + 0.5, w - 1, h - 1)
        return
      }
      const color = rampColorAt(show === 'trials' ? f.count / most : ramp.at(value(f)))
      pen.fillStyle = cssColor(color)
      pen.fillRect(left + 0.5, low + 0.5, w - 1, h - 1)
      const text = show === 'trials' ? String(f.count) : format(value(f) * factor)
      if (text.length * characterWidth < w - 4 && h > 14) {
        pen.fillStyle = contrastingTextColor(color)
        pen.fillText(text, left + w / 2, low + h / 2)
      }
    })
    cells.forEach((f, k) => {
      const [left, low] = cornerOf(k)
      if (f.running > 0) drawRunningMark(pen, left + 2, low + 2, w - 4, h - 4, f.count + f.diverged === 0)
    })
  }

  const cellIndexAt = (px: number, py: number): number => {
    const d = drawn.current
    if (!d) return -1
    const i = Math.floor(((px - d.frame.x) / d.frame.w) * d.bx.texts.length)
    const j = Math.floor((1 - (py - d.frame.y) / d.frame.h) * d.by.texts.length)
    return i >= 0 && j >= 0 && i < d.bx.texts.length && j < d.by.texts.length ? j * d.bx.texts.length + i : -1
  }

  if (!x || !y) return null
  const early = model.shown.reduce((n, r) => n + Number(isPartiallyTrained(model, r)), 0)
  const earlyText = model.budget ? 'with a smaller budget' : 'stopped early'
  const running = model.shown.reduce((n, r) => n + Number(model.kinds[r] === TrialKind.running), 0)
  const { beyond, from: palest } = colorRampOf(model)
  const names = model.parameters.map((p): [string, string] => [p.name, columnTitle(p)])
  return (
    <Figure
      wide={wide}
      title="Heat map"
      name={`${model.sweep}-heatmap`}
      label={`${show} ${model.best.label} by ${x.label} and ${y.label}`}
      height={300}
      model={model}
      draw={paint}
      drawOverlay={(pen, width) => {
        const d = drawn.current
        const f = d?.cells[pointer.current]
        if (!d || !f) return
        const nx = d.bx.texts.length
        const [i, j] = [pointer.current % nx, Math.floor(pointer.current / nx)]
        const px = d.frame.x + ((i + 0.5) / nx) * d.frame.w
        const py = d.frame.y + (1 - (j + 0.5) / d.by.texts.length) * d.frame.h
        const formatResult = (v: number) => formatNumber(v * (model.best.factor ?? 1))
        drawTooltip(
          pen,
          width,
          px,
          py,
          [
            formatTooltipLine(columnTitle(x), d.bx.contents[i]!),
            formatTooltipLine(columnTitle(y), d.by.contents[j]!),
            f.count
              ? `${formatCount(f.count, 'trial')}: best ${formatResult(f.best)}, mean ${formatResult(f.sum / f.weight)}`
              : f.diverged || f.running || f.partial
                ? ''
                : 'no result',
            f.diverged ? `${formatCount(f.diverged, 'trial')} diverged` : '',
            f.partial ? `${formatCount(f.partial, 'trial')} ${earlyText}` : '',
            f.running ? `${formatCount(f.running, 'trial')} running` : '',
          ].filter(Boolean),
        )
      }}
      onMove={(px, py) => {
        pointer.current = cellIndexAt(px, py)
      }}
      onLeave={() => {
        pointer.current = -1
      }}
      onClick={(px, py) => {
        const k = cellIndexAt(px, py)
        const d = drawn.current
        if (k < 0 || !d) return
        setBrushes(model, [
          [x, d.bx.range(k % d.bx.texts.length)],
          [y, d.by.range(Math.floor(k / d.bx.texts.length))],
        ])
      }}
      controls={
        <>
          <Select label="x" value={x.name} options={names} onChange={setX} />
          <Select label="y" value={y.name} options={names} onChange={setY} />
          <Select label="show" value={show} options={['best', 'mean', 'trials']} onChange={setShow} />
        </>
      }
      note={`Click a cell to filter.${running > 0 ? ` Dashed: ${formatCount(running, 'running trial')}, not counted yet.` : ''}${show !== 'trials' && beyond ? ` Cells ${model.maximize ? 'below' : 'above'} ${model.format(model.best, palest)} have the same color.` : ''}${early > 0 ? ` Excluded: ${formatCount(early, 'trial')} ${earlyText}.` : ''}${show !== 'trials' && model.optionalColumn('breaks')?.texts?.some(Boolean) ? ' Infeasible trials are excluded.' : ''}`}
    />
  )
})
