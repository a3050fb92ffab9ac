// A scatter plot of any two columns, with a dot for each trial.

import { useMemo, useRef } from 'preact/hooks'
import { type Setting, isJoint, trialName } from './api'
import { colors } from './colors'
import { type Column, nameOf } from './column'
import { Density, pictureOf } from './density'
import { type Drag, Figure, type Frame, Select, axes, bubble, told } from './figure'
import { plural, whole } from './format'
import { called } from './labels'
import { Kind, type Model } from './model'
import { backToFront, baselineAcross, layersOf, mark, painterOf } from './paint'
import { type Pen } from './pen'
import { type Placed, between, placed } from './scale'
import { useView } from './view'

// soFar draws the best result so far over the trials.
function soFar(pen: Pen, model: Model, f: Frame, x: Placed, y: Placed): void {
  const v = model.best.values
  let best = -1
  pen.strokeStyle = colors.accent
  pen.lineWidth = 1.5
  pen.beginPath()
  const to = (row: number, at: number) => pen.lineTo(f.x + f.w * x.at[row]!, f.y + f.h * (1 - y.at[at]!))
  let last = -1
  for (const r of model.shown) {
    last = r
    if (
      model.barred[r] ||
      v[r]! - v[r]! !== 0 ||
      (best >= 0 && (model.maximize ? v[r]! <= v[best]! : v[r]! >= v[best]!))
    )
      continue
    if (best >= 0) to(r, best)
    to((best = r), r)
  }
  if (best >= 0) to(last, best)
  pen.stroke()
}

// front draws the summary's Pareto fronts through the means of their configurations, with steps: nothing between two of them is known
// to be reached. With more than two goals, the line is the outline of the front in these two.
function front(pen: Pen, model: Model, f: Frame, x: Column, y: Column, px: Placed, py: Placed): void {
  const mean = (c: Column, s: Setting) => (s.goals?.[c.label] ?? NaN) / (c.factor ?? 1) // the summary has the units of the labels
  const cost = (c: Column, s: Setting) => (c.goal === 'maximize' ? -mean(c, s) : mean(c, s))
  pen.strokeStyle = colors.accent
  pen.lineWidth = 1.5
  for (const settings of model.fronts) {
    let least = Infinity
    let before = NaN // the height of the previous one
    pen.beginPath()
    for (const s of settings
      .filter((s) => Number.isFinite(cost(x, s) + cost(y, s)))
      .sort((a, b) => cost(x, a) - cost(x, b) || cost(y, a) - cost(y, b))) {
      if (cost(y, s) >= least) continue
      least = cost(y, s)
      const [across, up] = [f.x + f.w * px.scale.at(mean(x, s)), f.y + f.h * (1 - py.scale.at(mean(y, s)))]
      if (before === before) pen.lineTo(across, before)
      pen.lineTo(across, (before = up))
    }
    pen.stroke()
  }
}

// heightOf is the place of a trial from the top, from 0 to 1. A trial that failed, or diverged before it had a value, is at the lower edge.
const heightOf = (kind: number, up: number): number =>
  kind === Kind.failed || (kind === Kind.diverged && up !== up) ? 1 : 1 - up

const fewDots = 2000 // up to this many trials are drawn as dots, more as a density

export function Scatter({ model, important, wide = false }: { model: Model; important: string[]; wide?: boolean }) {
  const goals = model.columns.filter((c) => c.goal)
  const first = goals.length > 1 && !model.objective ? goals[0]! : model.best
  const second = goals.find((c) => c !== first && c.label !== model.objective) // a sweep with several goals
  const across =
    second ??
    model.parameters.find((p) => p.label === important[0]) ??
    model.tuned[0] ??
    model.parameters[0] ??
    model.column('index')
  const [xName, setX] = useView('sx', across.name)
  const [yName, setY] = useView('sy', first.name)
  const drawn = useRef<{ frame: Frame; x: Placed; y: Placed } | null>(null)
  const x = model.byName.get(xName) ?? across
  const y = model.byName.get(yName) ?? first

  const tradeOff = x !== y && x.goal !== undefined && y.goal !== undefined && !isJoint(model.sweep) // each sweep has its own front
  const searches = x.name === 'index' && y === model.best && model.judged && !isJoint(model.sweep) // then the figure shows how the search went
  const paint = useMemo(
    () => (pen: Pen, width: number, height: number) => {
      const [px, py] = [placed(model, x), placed(model, y)]
      const f = axes(pen, width, height, px.scale, py.scale, nameOf(x), nameOf(y))
      drawn.current = { frame: f, x: px, y: py }
      if (y === model.result) baselineAcross(pen, f, py.scale.at(model.baselineResult))
      const { shade, shown } = model
      if (model.passing > fewDots) {
        const picture = pictureOf(layersOf(model, shown), (rows) => {
          const d = new Density(Math.floor(f.w / 2), Math.floor(f.h / 2)) // a dot is 2 pixels wide
          for (const r of rows) d.dot(px.at[r]! * d.width, (1 - py.at[r]!) * d.height, shade[r]!)
          return d
        })
        pen.drawImage(picture, f.x, f.y, 2 * picture.width, 2 * picture.height)
        if (searches) soFar(pen, model, f, px, py)
        if (tradeOff) front(pen, model, f, x, y, px, py)
        return
      }
      const color = painterOf(model)
      pen.globalAlpha = 0.9
      const { kinds } = model
      const size = model.passing > 300 ? 2.2 : 3.5
      for (const r of backToFront(model, shown)) {
        const [left, top] = [f.x + f.w * px.at[r]!, f.y + f.h * heightOf(kinds[r]!, py.at[r]!)]
        if (left - left + top - top === 0) mark(pen, kinds[r]!, color(r), left, top, size)
      }
      pen.globalAlpha = 1
      if (searches) soFar(pen, model, f, px, py)
      if (tradeOff) front(pen, model, f, x, y, px, py)
    },
    [model, x, y],
  )

  const spot = (row: number): [number, number] => {
    const { frame: f, x, y } = drawn.current!
    return [f.x + f.w * x.at[row]!, f.y + f.h * heightOf(model.kinds[row]!, y.at[row]!)]
  }

  const over = (pen: Pen, width: number, _: number, drag: Drag | null) => {
    const d = drawn.current
    if (!d) return
    if (drag) {
      pen.fillStyle = colors.accent
      pen.globalAlpha = 0.15
      pen.fillRect(drag.x0, drag.y0, drag.x1 - drag.x0, drag.y1 - drag.y0)
      pen.globalAlpha = 1
      return
    }
    for (const row of [...[...model.selected].map((i) => model.row(i)), model.hover]) {
      if (row < 0) continue
      const [px, py] = spot(row)
      if (px - px + py - py !== 0) continue
      pen.strokeStyle = colors.accent
      pen.lineWidth = 2
      pen.beginPath()
      pen.arc(px, py, 6, 0, 7)
      pen.stroke()
      if (row === model.hover) {
        bubble(pen, width, px, py, [
          trialName(model.sweep, model.index(row)),
          told(nameOf(x), model.text(x, row)),
          told(nameOf(y), model.text(y, row)),
        ])
      }
    }
  }

  const move = (px: number, py: number) => {
    const d = drawn.current
    if (!d) return
    const {
      frame: f,
      x: { at: across },
      y: { at: up },
    } = d
    const { kinds } = model
    let best = 12 ** 2
    let hit = -1
    for (const r of model.shown) {
      const away = (f.x + f.w * across[r]! - px) ** 2 + (f.y + f.h * heightOf(kinds[r]!, up[r]!) - py) ** 2
      if (away < best) {
        best = away
        hit = r
      }
    }
    model.setHover(hit)
  }

  const drop = (drag: Drag) => {
    const d = drawn.current
    if (!d) return
    const { frame: f } = d
    model.brush(x.name, between(d.x.scale, (drag.x0 - f.x) / f.w, (drag.x1 - f.x) / f.w))
    model.brush(y.name, between(d.y.scale, 1 - (drag.y0 - f.y) / f.h, 1 - (drag.y1 - f.y) / f.h))
  }

  const names = model.columns
    .filter((c) => c.name !== 'error' && c.of !== 'start' && c !== model.marked('tags'))
    .map((c): [string, string] => [c.name, c.of === 'metric' ? `last ${called(c.label)}` : nameOf(c)])
  const without = useMemo(() => {
    let n = 0
    for (const r of model.shown) if (!(x.values[r]! - x.values[r]! + y.values[r]! - y.values[r]! === 0)) n++
    return n
  }, [model, model.version, x, y])
  return (
    <Figure
      wide={wide}
      title="Scatter"
      name={`${model.sweep}-scatter`}
      label={`${nameOf(y)} against ${nameOf(x)} of ${plural(model.passing, 'trial')}`}
      height={300}
      model={model}
      draw={paint}
      over={over}
      move={move}
      leave={() => model.setHover(-1)}
      click={() => {
        if (model.hover >= 0) model.toggle(model.hover)
      }}
      drop={drop}
      controls={
        <>
          <Select label="x" value={x.name} options={names} choose={setX} />
          <Select label="y" value={y.name} options={names} choose={setY} />
        </>
      }
      note={
        (model.passing > fewDots
          ? `All ${whole(model.passing)} trials are drawn. Denser areas have stronger colors.`
          : 'Drag over dots to filter.') +
        (searches ? ' The line is the best result so far.' : tradeOff ? ' The line is the Pareto front.' : '') +
        (without > 0 ? ` Not shown: ${plural(without, 'trial')} without both values.` : '')
      }
    />
  )
}
