// The figure of a search's best result so far over compute. It shows whether more trials are likely to help.

import { useMemo, useRef } from 'preact/hooks'
import { trialName } from './api'
import { colors } from './colors'
import { nameOf } from './column'
import { Figure, axes, bubble, told } from './figure'
import { plural, timeUnit } from './format'
import { historyOf } from './history'
import { type Model } from './model'
import { baselineAcross, backToFront, mark, painterOf } from './paint'
import { type Pen } from './pen'
import { extent, linear } from './scale'

const fewDots = 2000 // of more trials, only the records have a dot

export function SearchProgress({ model, height = 210 }: { model: Model; height?: number }) {
  const history = useMemo(() => historyOf(model), [model, model.version])
  const spots = useRef(new Map<number, [number, number]>())
  const { result } = model

  const paint = useMemo(
    () => (pen: Pen, width: number, height: number) => {
      const { timed, total, spent, records } = history
      const value = (row: number) => result.values[row]! * (result.factor ?? 1)
      // The axis covers the better half of the trials, because the first results would flatten all later improvements.
      const ranked = model.ranked().filter((r) => spent[r]! >= 0 && !model.barred[r])
      const [low, high] = extent([
        ...records.slice(-2).map(value),
        value(ranked[ranked.length >> 1]!),
        model.baselineResult * (result.factor ?? 1),
      ])
      const y = linear(low - (high - low) * 0.08, high + (high - low) * 0.08)
      const [unit, size] = timed ? timeUnit(total) : ['', 1]
      const f = axes(
        pen,
        width,
        height,
        linear(0, total / size),
        y,
        timed ? `total trial time (${unit})` : 'trials',
        nameOf(result),
      )
      const spot = (row: number): [number, number] => [
        f.x + (f.w * spent[row]!) / total,
        f.y + f.h * (1 - y.at(value(row))),
      ]
      baselineAcross(pen, f, y.at(model.baselineResult * (result.factor ?? 1)))
      pen.save()
      pen.beginPath()
      pen.rect(f.x, f.y, f.w, f.h)
      pen.clip()
      pen.strokeStyle = colors.running
      pen.lineWidth = 2
      pen.beginPath()
      records.forEach((row, i) => {
        const [left, top] = spot(row)
        pen.lineTo(left, top)
        pen.lineTo(i + 1 < records.length ? spot(records[i + 1]!)[0] : f.x + f.w, top)
      })
      pen.stroke()
      pen.restore()
      const color = painterOf(model)
      const rows = backToFront(model, ranked.length > fewDots ? records : ranked).filter(
        (r) => value(r) >= y.low && value(r) <= y.high,
      )
      spots.current = new Map(rows.map((r) => [r, spot(r)]))
      for (const [row, at] of spots.current) mark(pen, model.kinds[row]!, color(row), ...at, 3)
    },
    [history],
  )

  const over = (pen: Pen, width: number) => {
    const at = spots.current.get(model.hover)
    if (!at) return
    pen.strokeStyle = colors.accent
    pen.lineWidth = 2
    pen.beginPath()
    pen.arc(...at, 6, 0, 7)
    pen.stroke()
    bubble(pen, width, ...at, [
      trialName(model.sweep, model.index(model.hover)),
      told(nameOf(result), model.text(result, model.hover)),
    ])
  }

  const move = (px: number, py: number) => {
    let [nearest, distance] = [-1, 12]
    for (const [row, [x, y]] of spots.current)
      if (Math.hypot(x - px, y - py) < distance) [nearest, distance] = [row, Math.hypot(x - px, y - py)]
    model.setHover(nearest)
  }

  if (history.records.length === 0) return null
  return (
    <Figure
      title="Best result so far"
      name={`${model.sweep}-progress`}
      label={`the best ${result.label} so far against compute`}
      height={height}
      model={model}
      draw={paint}
      over={over}
      move={move}
      leave={() => model.setHover(-1)}
      click={() => {
        if (model.hover >= 0) model.toggle(model.hover)
      }}
      note={
        history.since === 0
          ? 'The latest trial is the best.'
          : `No improvement in the last ${history.since === 1 ? 'trial' : plural(history.since, 'trial')}.`
      }
    />
  )
}
