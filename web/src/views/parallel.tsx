// Parallel coordinates: an axis for each parameter and each objective, and a line for each trial. Dragging along an
// axis filters the trials whose lines cross the axis there.

import { useRef } from 'preact/hooks'
import { trialLabel } from '../api/paths'
import { colors } from '../draw/colors'
import { DensityGrid, packTrialCountAndShade, renderDensityLayers } from '../draw/density'
import { type Drag, Figure } from '../draw/figure'
import { rowColorLookup, sortBackToFront, splitIntoColorLayers } from '../draw/paint'
import { type Pen } from '../draw/pen'
import { type AxisPositions, finiteExtent, jitteredAxisPositionsOf, valueRangeBetween } from '../draw/scale'
import { shadesOf } from '../draw/shade'
import { characterWidth, cssFont, drawTooltip, formatTooltipLine, truncateMiddle, truncateStart } from '../draw/text'
import { type Brush, brushTest } from '../trials/brush'
import { type Column, columnTitle } from '../trials/column'
import { setBrushes } from '../trials/hooks'
import { memoize } from '../trials/memoize'
import { type SweepModel } from '../trials/model'
import { memo } from '../ui/components'
import { formatCount, formatWithCommas } from '../ui/format'

// An axis is a band, and the names of its values are inside. Lines end at its left edge and continue at its right edge,
// so that they cross no text. A trial without a value passes through a box below the band, because any place in the
// band would suggest a value.
interface Axis extends AxisPositions {
  column: Column
  x: number
  end: number
  incomplete: boolean // whether some trial has no value
  ticks: { at: number; text: string }[]
}

const top = 34
const bandHeight = 222
const missing = { at: -0.12, text: 'n/a', height: 18 } // the box for trials without a value
const maxAxesForScreen = (): number => (innerWidth < 600 ? 4 : 12) // axes that fit beside each other
const maxLines = 1200 // up to this many trials are drawn as lines, more as a density
const cellWidth = 3 // width of a cell of the density in pixels; the height is one pixel

const axisFractionToY = (axisFraction: number): number => top + bandHeight * (1 - axisFraction)
const yToAxisFraction = (pixelY: number): number => 1 - (pixelY - top) / bandHeight
const axisFractionOfRow = (axis: Axis, row: number): number =>
  Number.isFinite(axis.at[row]) ? axis.at[row]! : missing.at
const hasMissingValues = memoize((c: Column): boolean => !jitteredAxisPositionsOf(c).at.every(Number.isFinite))

// constantValueOf is the value of a column that has no other, such as an option that an extension added.
const constantValueOf = memoize((c: Column): number | undefined => {
  const [low, high] = finiteExtent(c.values)
  return low === high && !c.texts ? low : undefined
})

export const ParallelCoordinates = memo(function ParallelCoordinates({ model }: { model: SweepModel }) {
  const shown = useRef<Axis[]>([])

  const parameters = model.byImportance(model.axisParameters).filter((c) => c.role !== 'average') // seeds explain nothing
  const maxParameterAxes = Math.max(1, maxAxesForScreen() - model.objectives.length)
  // The most important parameter is beside the objective, where its effect can be seen.
  const columns = [...parameters.slice(0, maxParameterAxes).reverse(), ...model.objectives]

  const layOutAxes = (width: number): Axis[] => {
    // The maximum length of a value's name. At most half of the width is for names.
    const letters = Math.max(4, Math.floor(width / columns.length / 2 / characterWidth))
    const list = columns.map((column) => {
      const place = jitteredAxisPositionsOf(column)
      const only = constantValueOf(column)
      const marks =
        only === undefined
          ? place.scale.ticks(Math.floor(bandHeight / 28))
          : [{ at: place.scale.at(only), text: model.format(column, only) }]
      const ticks = marks.map((t) => ({ ...t, text: column.texts ? truncateMiddle(t.text, letters) : t.text }))
      const incomplete = hasMissingValues(column)
      if (incomplete) ticks.push(missing)
      return {
        ...place,
        column,
        incomplete,
        ticks,
        wide: Math.max(2, ...ticks.map((t) => t.text.length)) * characterWidth + 12,
      }
    })
    const room = (width - list.reduce((sum, a) => sum + a.wide, 0)) / (list.length - 1)
    let x = 0
    return list.map(({ wide, ...a }) => {
      const axis = { ...a, x: Math.round(x), end: Math.round(x + wide) }
      x += wide + room
      return axis
    })
  }

  const paint = (pen: Pen, width: number) => {
    const axes = layOutAxes(width)
    shown.current = axes
    const lines = model.shownCount
    if (lines <= maxLines) {
      const rows = sortBackToFront(model, model.shown)
      const color = rowColorLookup(model)
      pen.lineWidth = lines > 200 ? 1 : 1.4
      pen.globalAlpha = lines > 400 ? 0.5 : lines > 60 ? 0.75 : 1
      for (const row of rows) {
        pen.strokeStyle = color(row)
        drawTrialLine(pen, axes, row)
      }
      pen.globalAlpha = 1
    } else {
      const image = renderDensityLayers(splitIntoColorLayers(model, model.shown), (rows) =>
        buildLineDensity(model, rows, axes, width),
      )
      pen.drawImage(image, 0, top, image.width * cellWidth, image.height)
    }
    pen.font = cssFont()
    // Titles that do not fit beside each other alternate between two rows.
    const maxTitleLength = (i: number, rows: number) => {
      const outer = i === 0 || i === axes.length - 1
      return Math.floor(((outer ? (rows + 0.6) / 2 : rows) * width) / axes.length / characterWidth) - 1
    }
    const staggered = axes.some((a, i) => columnTitle(a.column).length > maxTitleLength(i, 1))
    axes.forEach((a, i) => {
      const last = i === axes.length - 1
      const middle = (a.x + a.end) / 2
      pen.fillStyle = colors.faint
      pen.globalAlpha = 0.6
      pen.fillRect(a.x, top, a.end - a.x, bandHeight)
      if (a.incomplete) pen.fillRect(a.x, axisFractionToY(missing.at) - missing.height / 2, a.end - a.x, missing.height)
      pen.globalAlpha = 1
      pen.textBaseline = 'top'
      pen.textAlign = i === 0 ? 'left' : last ? 'right' : 'center'
      pen.fillStyle = colors.ink
      pen.font = cssFont(12, a.column.of !== 'parameter')
      const titleTop = staggered ? 1 + 14 * (i % 2) : 8
      pen.fillText(
        truncateStart(columnTitle(a.column), maxTitleLength(i, staggered ? 2 : 1)),
        i === 0 ? a.x : last ? a.end : middle,
        titleTop,
      )
      pen.font = cssFont()
      pen.textAlign = 'center'
      pen.textBaseline = 'middle'
      pen.fillStyle = colors.quiet
      for (const t of a.ticks) pen.fillText(t.text, middle, axisFractionToY(t.at))
      const brush = model.view.shown.brushes.get(a.column)
      if (brush) {
        const [low, high] = brushPositions(a, brush)
        pen.strokeStyle = colors.accent
        pen.fillStyle = colors.accent
        pen.globalAlpha = 0.18
        pen.fillRect(a.x, axisFractionToY(high), a.end - a.x, axisFractionToY(low) - axisFractionToY(high))
        pen.globalAlpha = 1
        pen.strokeRect(
          a.x + 0.5,
          Math.round(axisFractionToY(high)) + 0.5,
          a.end - a.x - 1,
          Math.round(axisFractionToY(low) - axisFractionToY(high)),
        )
      }
    })
  }

  const drawTrialLine = (pen: Pen, axes: Axis[], row: number) => {
    pen.beginPath()
    for (let i = 1; i < axes.length; i++) {
      const [from, to] = [axes[i - 1]!, axes[i]!]
      pen.moveTo(from.end, axisFractionToY(axisFractionOfRow(from, row)))
      pen.lineTo(to.x, axisFractionToY(axisFractionOfRow(to, row)))
    }
    pen.stroke()
  }

  const drawOverlay = (pen: Pen, width: number) => {
    const axes = shown.current
    for (const row of model.markedRows) {
      pen.strokeStyle = colors.paper
      pen.lineWidth = 5
      drawTrialLine(pen, axes, row)
      pen.strokeStyle = colors.accent
      pen.lineWidth = 2.2
      drawTrialLine(pen, axes, row)
    }
    const last = axes[axes.length - 1]
    if (model.selection.hover >= 0 && last)
      drawTooltip(pen, width, last.x, axisFractionToY(axisFractionOfRow(last, model.selection.hover)), [
        trialLabel(model.sweep, model.trialNumber(model.selection.hover)),
        formatTooltipLine(columnTitle(last.column), model.formatCell(last.column, model.selection.hover)),
      ])
  }

  const nearestAxis = (x: number): Axis | undefined => {
    const axes = shown.current
    const distance = (axis: Axis) => Math.abs((axis.x + axis.end) / 2 - x)
    return [...axes].sort((a, b) => distance(a) - distance(b))[0]
  }

  // onMove finds the line under the pointer, between the two axes beside it.
  const onMove = (px: number, py: number) => {
    const axes = shown.current
    const i = Math.max(0, Math.min(axes.length - 2, axes.filter((a) => a.x <= px).length - 1))
    const [a, b] = [axes[i], axes[i + 1]]
    if (!a || !b) return
    const part = Math.min(1, Math.max(0, (px - a.end) / (b.x - a.end)))
    const wanted = yToAxisFraction(py)
    let best = 8 / bandHeight
    let row = -1
    for (const r of model.shown) {
      const distance = Math.abs(axisFractionOfRow(a, r) * (1 - part) + axisFractionOfRow(b, r) * part - wanted)
      if (distance < best) {
        best = distance
        row = r
      }
    }
    model.selection.setHover(row)
  }

  const onDragEnd = (d: Drag) => {
    const a = nearestAxis(d.x0)
    const belowBand = Math.min(d.y0, d.y1) > axisFractionToY(0)
    if (!a || belowBand) return
    setBrushes(model, [[a.column, valueRangeBetween(a.scale, yToAxisFraction(d.y0), yToAxisFraction(d.y1))]])
  }

  const left = parameters.length - maxParameterAxes
  return (
    <Figure
      wide
      title="Parallel coordinates"
      name={`${model.sweep}-parallel`}
      label={`${formatCount(model.shownCount, 'trial')} over ${model.parameters.map((p) => p.label).join(', ')}`}
      height={Math.ceil(axisFractionToY(missing.at) + missing.height / 2)}
      model={model}
      draw={paint}
      drawOverlay={drawOverlay}
      onMove={onMove}
      onClick={(x, y) => {
        const a = nearestAxis(x)
        if (a && x >= a.x && x <= a.end && model.view.shown.brushes.has(a.column)) setBrushes(model, [[a.column, null]])
        else {
          onMove(x, y)
          if (model.selection.hover >= 0) model.selection.toggle(model.trialNumber(model.selection.hover))
        }
      }}
      dragBox={(d) => ({ ...d, x0: nearestAxis(d.x0)?.x ?? 0, x1: nearestAxis(d.x0)?.end ?? 0 })}
      onDragEnd={onDragEnd}
      note={
        'Drag along an axis to filter. Click the range to remove it.' +
        (columns.some((c) => hasMissingValues(c)) ? ` Trials without a value are at ${missing.text}.` : '') +
        (model.shownCount > maxLines
          ? ` All ${formatWithCommas(model.shownCount)} trials are drawn. Denser areas have stronger colors.`
          : '') +
        (left > 0 ? ` Not shown: ${formatCount(left, 'less important parameter')}.` : '')
      }
    />
  )
})

function brushPositions({ column, scale }: Axis, brush: Brush): [lowFraction: number, highFraction: number] {
  if (!scale.texts)
    return [brush.low === undefined ? 0 : scale.at(brush.low), brush.high === undefined ? 1 : scale.at(brush.high)]
  const passing = (scale.values ?? [...scale.texts.keys()]).map(brushTest(column, brush))
  return [passing.indexOf(true) / passing.length, (passing.lastIndexOf(true) + 1) / passing.length]
}

const levels = 83 // different heights in a density, from the top of a band to the box below it

// heightLevelsByRow returns the height of each trial on an axis, as a level. Trials without a value have the last
// level.
const heightLevelsByRow = memoize((c: Column): Int8Array => {
  const { at } = jitteredAxisPositionsOf(c)
  const bandLevels = (levels - 1) / (1 - missing.at)
  return new Int8Array(at.length).map((_, r) =>
    Number.isFinite(at[r]) ? Math.round((1 - Math.min(1, Math.max(0, at[r]!))) * bandLevels) : levels - 1,
  )
})

// buildLineDensity draws the lines of thousands of trials as a density. Between two axes, a line depends only on its
// two levels. So trials with the same two levels are added up first, and drawn as one line.
function buildLineDensity(model: SweepModel, rows: Int32Array, axes: Axis[], widthPx: number): DensityGrid {
  const d = new DensityGrid(Math.ceil(widthPx / cellWidth), Math.ceil(axisFractionToY(missing.at) - top))
  const shade = shadesOf(model)
  const weights = new Float64Array(levels * levels)
  const scale = (d.height - 1) / (levels - 1)
  for (let i = 0; i + 1 < axes.length; i++) {
    const [a, b] = [heightLevelsByRow(axes[i]!.column), heightLevelsByRow(axes[i + 1]!.column)]
    weights.fill(0)
    for (const r of rows) weights[a[r]! * levels + b[r]!]! += packTrialCountAndShade(shade[r]!)
    const [x0, x1] = [Math.floor(axes[i]!.end / cellWidth), Math.floor(axes[i + 1]!.x / cellWidth)]
    for (let k = 0; k < weights.length; k++)
      if (weights[k]) d.addLine(x0, x1, Math.floor(k / levels) * scale, (k % levels) * scale, weights[k]!)
  }
  return d
}
