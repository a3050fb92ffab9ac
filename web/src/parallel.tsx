// Parallel coordinates: an axis for each parameter and each objective, and a line for each trial. Dragging along an axis
// filters the trials whose lines cross the axis there.

import { useMemo, useRef } from 'preact/hooks'
import { trialName } from './api'
import { colors } from './colors'
import { type Column, byImportance, nameOf } from './column'
import { Density, pictureOf, weigh } from './density'
import { type Drag, Figure, bubble, cut, cutName, font, letter, told } from './figure'
import { plural, whole } from './format'
import { type Model } from './model'
import { backToFront, layersOf, painterOf } from './paint'
import { type Pen } from './pen'
import { type Placed, between, extent, once, placed } from './scale'

// An axis is a band, and the names of its values are inside. Lines end at its left edge and go on at its right edge, so that they cross
// no text. A trial without a value passes through a box below the band, because any place in the band would suggest a value.
interface Axis extends Placed {
  column: Column
  x: number
  end: number
  incomplete: boolean // whether some trial has no value
  ticks: { at: number; text: string }[]
}

const top = 34
const bandHeight = 222
const missing = { at: -0.12, text: 'n/a', height: 18 } // the box for trials without a value
const most = () => (innerWidth < 600 ? 4 : 12) // axes that fit beside each other
const fewLines = 1200 // up to this many trials are drawn as lines, more as a density
const wide = 3 // width of a cell of the density in pixels; the height is one pixel

const y = (at: number) => top + bandHeight * (1 - at)
const placeAt = (py: number) => 1 - (py - top) / bandHeight
const placeOf = (a: Axis, row: number) => (Number.isFinite(a.at[row]) ? a.at[row]! : missing.at)
const isIncomplete = once((c, _rows, m) => !placed(m, c).at.every(Number.isFinite))

// onlyValue is the value of a column that has no other, such as an option that an extension added.
const onlyValue = once((c, rows) => {
  const [low, high] = extent(c.values, rows)
  return low === high && !c.texts ? low : undefined
})

// parallelAxes omits seeds, which explain nothing.
export const parallelAxes = (model: Model): Column[] => model.axes.filter((c) => !model.averaged.includes(c))

export function Parallel({ model, important }: { model: Model; important: string[] }) {
  const shown = useRef<Axis[]>([])

  const fitting = () => Math.max(1, most() - model.objectives.length)
  // The most important parameter is beside the objective, where its effect can be seen.
  const columnsOf = () => [
    ...byImportance(parallelAxes(model), important).slice(0, fitting()).reverse(),
    ...model.objectives,
  ]

  const axesOf = (width: number): Axis[] => {
    const columns = columnsOf()
    const letters = Math.max(4, Math.floor(width / columns.length / 2 / letter)) // of a value's name: at most half of the width is for names
    const list = columns.map((column) => {
      const place = placed(model, column)
      const only = onlyValue(model, column)
      const marks =
        only === undefined
          ? place.scale.ticks(Math.floor(bandHeight / 28))
          : [{ at: place.scale.at(only), text: model.format(column, only) }]
      const ticks = marks.map((t) => ({ ...t, text: column.texts ? cut(t.text, letters) : t.text }))
      const incomplete = isIncomplete(model, column)
      if (incomplete) ticks.push(missing)
      return {
        ...place,
        column,
        incomplete,
        ticks,
        wide: Math.max(2, ...ticks.map((t) => t.text.length)) * letter + 12,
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

  const paint = useMemo(
    () => (pen: Pen, width: number) => {
      const axes = axesOf(width)
      shown.current = axes
      const lines = model.passing
      if (lines <= fewLines) {
        const rows = backToFront(model, model.shown)
        const color = painterOf(model)
        pen.lineWidth = lines > 200 ? 1 : 1.4
        pen.globalAlpha = lines > 400 ? 0.5 : lines > 60 ? 0.75 : 1
        for (const row of rows) {
          pen.strokeStyle = color(row)
          path(pen, axes, row)
        }
        pen.globalAlpha = 1
      } else {
        const picture = pictureOf(layersOf(model, model.shown), (rows) => crowd(model, rows, axes, width))
        pen.drawImage(picture, 0, top, picture.width * wide, picture.height)
      }
      pen.font = font()
      // Titles that do not fit beside each other alternate between two rows.
      const titleLetters = (i: number, rows: number) => {
        const outer = i === 0 || i === axes.length - 1
        return Math.floor(((outer ? (rows + 0.6) / 2 : rows) * width) / axes.length / letter) - 1
      }
      const staggered = axes.some((a, i) => nameOf(a.column).length > titleLetters(i, 1))
      axes.forEach((a, i) => {
        const last = i === axes.length - 1
        const middle = (a.x + a.end) / 2
        pen.fillStyle = colors.faint
        pen.globalAlpha = 0.6
        pen.fillRect(a.x, top, a.end - a.x, bandHeight)
        if (a.incomplete) pen.fillRect(a.x, y(missing.at) - missing.height / 2, a.end - a.x, missing.height)
        pen.globalAlpha = 1
        pen.textBaseline = 'top'
        pen.textAlign = i === 0 ? 'left' : last ? 'right' : 'center'
        pen.fillStyle = colors.ink
        pen.font = font(12, a.column.of !== 'parameter')
        const titleTop = staggered ? 1 + 14 * (i % 2) : 8
        pen.fillText(
          cutName(nameOf(a.column), titleLetters(i, staggered ? 2 : 1)),
          i === 0 ? a.x : last ? a.end : middle,
          titleTop,
        )
        pen.font = font()
        pen.textAlign = 'center'
        pen.textBaseline = 'middle'
        pen.fillStyle = colors.quiet
        for (const t of a.ticks) pen.fillText(t.text, middle, y(t.at))
        const brush = model.brushes.get(a.column.name)
        if (brush) {
          const [low, high] = brushPlaces(a, brush.low, brush.high)
          pen.strokeStyle = colors.accent
          pen.fillStyle = colors.accent
          pen.globalAlpha = 0.18
          pen.fillRect(a.x, y(high), a.end - a.x, y(low) - y(high))
          pen.globalAlpha = 1
          pen.strokeRect(a.x + 0.5, Math.round(y(high)) + 0.5, a.end - a.x - 1, Math.round(y(low) - y(high)))
        }
      })
    },
    [model, important.join()],
  )

  const path = (pen: Pen, axes: Axis[], row: number) => {
    pen.beginPath()
    for (let i = 1; i < axes.length; i++) {
      const [from, to] = [axes[i - 1]!, axes[i]!]
      pen.moveTo(from.end, y(placeOf(from, row)))
      pen.lineTo(to.x, y(placeOf(to, row)))
    }
    pen.stroke()
  }

  const over = (pen: Pen, width: number, _height: number, drag: Drag | null) => {
    const axes = shown.current
    if (drag) {
      const a = nearest(drag.x0)
      if (!a) return
      pen.fillStyle = colors.accent
      pen.globalAlpha = 0.25
      pen.fillRect(a.x, drag.y0, a.end - a.x, drag.y1 - drag.y0)
      pen.globalAlpha = 1
      return
    }
    for (const row of [...[...model.selected].map((i) => model.row(i)), model.hover]) {
      if (row < 0) continue
      pen.strokeStyle = colors.paper
      pen.lineWidth = 5
      path(pen, axes, row)
      pen.strokeStyle = colors.accent
      pen.lineWidth = 2.2
      path(pen, axes, row)
    }
    const last = axes[axes.length - 1]
    if (model.hover >= 0 && last)
      bubble(pen, width, last.x, y(placeOf(last, model.hover)), [
        trialName(model.sweep, model.index(model.hover)),
        told(nameOf(last.column), model.text(last.column, model.hover)),
      ])
  }

  const nearest = (x: number): Axis | undefined => {
    const axes = shown.current
    const away = (a: Axis) => Math.abs((a.x + a.end) / 2 - x)
    return [...axes].sort((a, b) => away(a) - away(b))[0]
  }

  // move finds the line under the pointer, between the two axes beside it.
  const move = (px: number, py: number) => {
    const axes = shown.current
    const i = Math.max(0, Math.min(axes.length - 2, axes.filter((a) => a.x <= px).length - 1))
    const [a, b] = [axes[i], axes[i + 1]]
    if (!a || !b) return
    const part = Math.min(1, Math.max(0, (px - a.end) / (b.x - a.end)))
    const wanted = placeAt(py)
    let best = 8 / bandHeight
    let row = -1
    for (const r of model.shown) {
      const away = Math.abs(placeOf(a, r) * (1 - part) + placeOf(b, r) * part - wanted)
      if (away < best) {
        best = away
        row = r
      }
    }
    model.setHover(row)
  }

  const drop = (d: Drag) => {
    const a = nearest(d.x0)
    const belowBand = Math.min(d.y0, d.y1) > y(0)
    if (!a || belowBand) return
    model.brush(a.column.name, between(a.scale, placeAt(d.y0), placeAt(d.y1)))
  }

  const left = parallelAxes(model).length - fitting()
  return (
    <Figure
      wide
      title="Parallel coordinates"
      name={`${model.sweep}-parallel`}
      label={`${plural(model.passing, 'trial')} over ${model.parameters.map((p) => p.label).join(', ')}`}
      height={Math.ceil(y(missing.at) + missing.height / 2)}
      model={model}
      draw={paint}
      over={over}
      move={move}
      leave={() => model.setHover(-1)}
      click={(x, y) => {
        const a = nearest(x)
        if (a && x >= a.x && x <= a.end && model.brushes.has(a.column.name)) model.brush(a.column.name, null)
        else {
          move(x, y)
          if (model.hover >= 0) model.toggle(model.hover)
        }
      }}
      drop={drop}
      note={
        'Drag along an axis to filter. Click the range to remove it.' +
        (columnsOf().some((c) => isIncomplete(model, c)) ? ` Trials without a value are at ${missing.text}.` : '') +
        (model.passing > fewLines
          ? ` All ${whole(model.passing)} trials are drawn. Denser areas have stronger colors.`
          : '') +
        (left > 0 ? ` Not shown: ${plural(left, 'less important parameter')}.` : '')
      }
    />
  )
}

function brushPlaces(a: Axis, low: number, high: number): [number, number] {
  if (a.scale.texts) {
    const half = 0.5 / a.scale.texts.length
    return [a.scale.at(low) - half, a.scale.at(high) + half]
  }
  return [low === -Infinity ? 0 : a.scale.at(low), high === Infinity ? 1 : a.scale.at(high)]
}

const levels = 83 // different heights in a density, from the top of a band to the box below it

// levelOf returns the height of each trial on an axis, as a level. Trials without a value have the last level.
const levelOf = once((c, rows, m) => {
  const { at } = placed(m, c)
  const bandLevels = (levels - 1) / (1 - missing.at)
  const out = new Int8Array(rows)
  for (let r = 0; r < rows; r++)
    out[r] = Number.isFinite(at[r]) ? Math.round((1 - Math.min(1, Math.max(0, at[r]!))) * bandLevels) : levels - 1
  return out
})

// crowd draws the lines of thousands of trials as a density. Between two axes, a line depends only on its two levels. So trials
// with the same two levels are added up first, and drawn as one line.
function crowd(model: Model, rows: Int32Array, axes: Axis[], width: number): Density {
  const d = new Density(Math.ceil(width / wide), Math.ceil(y(missing.at) - top))
  const { shade } = model
  const weights = new Float64Array(levels * levels)
  const scale = (d.height - 1) / (levels - 1)
  for (let i = 0; i + 1 < axes.length; i++) {
    const [a, b] = [levelOf(model, axes[i]!.column), levelOf(model, axes[i + 1]!.column)]
    weights.fill(0)
    for (const r of rows) weights[a[r]! * levels + b[r]!]! += weigh(shade[r]!)
    const [x0, x1] = [Math.floor(axes[i]!.end / wide), Math.floor(axes[i + 1]!.x / wide)]
    for (let k = 0; k < weights.length; k++)
      if (weights[k]) d.line(x0, x1, Math.floor(k / levels) * scale, (k % levels) * scale, weights[k]!)
  }
  return d
}
