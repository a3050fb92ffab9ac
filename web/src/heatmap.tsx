// A cell for each pair of values of two parameters. It shows the best or the mean value of the objective, or the number of trials.

import { useMemo, useRef } from 'preact/hooks'
import { colors, css, onTop, rampAt } from './colors'
import { type Column, byImportance, nameOf, textsOf } from './column'
import { Figure, type Frame, Select, axes, bubble, letter, told } from './figure'
import { alike, number, plural } from './format'
import { Kind, type Model, type Range, seedsOf } from './model'
import { type Pen } from './pen'
import { type Scale, category, distinct, once, scaleOf } from './scale'
import { useView } from './view'

// Bins are the cells along one axis. A bin is a single value, or a range if the parameter has many values.
interface Bins {
  texts: string[]
  of: Int8Array // the bin of each trial; -1 for those without a value
  range(i: number): Range
}

const binsOf = once((c: Column, rows: number): Bins => {
  const of = new Int8Array(rows)
  const values = distinct(c, rows)
  if (values) {
    for (let r = 0; r < rows; r++) of[r] = values.indexOf(c.values[r]!)
    return {
      texts: values.map((v) => textsOf(c)?.[v] ?? number(v, 6)),
      of,
      range: (i) => ({ low: values[i]!, high: values[i]! }),
    }
  }
  const s: Scale = scaleOf(c, rows)
  const n = 12
  const edge = (i: number) => s.value(i / n)
  for (let r = 0; r < rows; r++) {
    const v = c.values[r]!
    of[r] = v - v === 0 ? Math.min(n - 1, Math.max(0, Math.floor(s.at(v) * n))) : -1
  }
  return {
    texts: Array.from({ length: n }, (_, i) => textsOf(c)?.[edge(i)] ?? number((edge(i) + edge(i + 1)) / 2, 2)),
    of,
    range: (i) => ({ low: edge(i), high: edge(i + 1) }),
  }
})

// hatch fills a cell in which all trials diverged. A cell without a trial is empty.
function hatch(pen: Pen, x: number, y: number, w: number, h: number): void {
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
  if (w > 4 * letter && h > 14) pen.fillText('div.', x + w / 2, y + h / 2)
}

const partial = (model: Model, row: number): boolean =>
  model.kinds[row] === Kind.stopped || model.kinds[row] === Kind.short

interface Field {
  count: number
  weight: number // of the trials: those of one setting weigh as much as the single one of another
  lost: number // trials that diverged
  sum: number
  best: number
}

export function HeatMap({ model, important, wide }: { model: Model; important: string[]; wide: boolean }) {
  const order = byImportance(model.axes, important)
  const [xName, setX] = useView('hx', order[0]?.name ?? '')
  const [yName, setY] = useView('hy', order[1]?.name ?? '')
  const [show, setShow] = useView('hv', model.parameters.some((p) => p.label === 'seed') ? 'mean' : 'best') // the best of several seeds is luck
  const x = model.byName.get(xName) ?? order[0]
  const y = model.byName.get(yName) ?? order[1]
  const drawn = useRef<{ frame: Frame; bx: Bins; by: Bins; fields: Field[] } | null>(null)
  const pointer = useRef(-1)

  const paint = useMemo(
    () => (pen: Pen, width: number, height: number) => {
      if (!x || !y) return
      const [bx, by] = [binsOf(model, x), binsOf(model, y)]
      const [nx, ny] = [bx.texts.length, by.texts.length]
      const fields: Field[] = Array.from({ length: nx * ny }, () => ({
        count: 0,
        weight: 0,
        lost: 0,
        sum: 0,
        best: NaN,
      }))
      const v = model.best.values
      const { barred, kinds } = model
      const counts = (r: number) => !barred[r] && (!partial(model, r) || model.levelled) && v[r]! - v[r]! === 0
      const seeds = seedsOf(model, counts)
      for (const r of model.shown) {
        const i = bx.of[r]!
        const j = by.of[r]!
        if (i < 0 || j < 0) continue
        const f = fields[j * nx + i]!
        if (kinds[r] === Kind.diverged) f.lost++
        if (!counts(r)) continue
        const weight = 1 / seeds(r)
        f.count++
        f.weight += weight
        f.sum += v[r]! * weight
        if (!(model.maximize ? f.best >= v[r]! : f.best <= v[r]!)) f.best = v[r]!
      }
      const frame = axes(pen, width, height, category(bx.texts), category(by.texts), nameOf(x), nameOf(y))
      drawn.current = { frame, bx, by, fields }
      const value = (f: Field) => (show === 'trials' ? f.count : show === 'mean' ? f.sum / f.weight : f.best)
      const most = Math.max(...fields.map((f) => f.count))
      const ramp = model.rampOf()
      const factor = show === 'trials' ? 1 : (model.best.factor ?? 1)
      const format = alike(
        fields.filter((f) => f.count).map((f) => value(f) * factor),
        undefined,
        3,
      )
      const [w, h] = [frame.w / nx, frame.h / ny]
      fields.forEach((f, k) => {
        const [left, low] = [frame.x + (k % nx) * w, frame.y + frame.h - (Math.floor(k / nx) + 1) * h]
        pen.textAlign = 'center'
        pen.textBaseline = 'middle'
        if (f.count === 0) {
          if (f.lost > 0) hatch(pen, left + 0.5, low + 0.5, w - 1, h - 1)
          return
        }
        const color = rampAt(show === 'trials' ? f.count / most : ramp.at(value(f)))
        pen.fillStyle = css(color)
        pen.fillRect(left + 0.5, low + 0.5, w - 1, h - 1)
        const text = show === 'trials' ? String(f.count) : format(value(f) * factor)
        if (text.length * letter < w - 4 && h > 14) {
          pen.fillStyle = onTop(color)
          pen.fillText(text, left + w / 2, low + h / 2)
        }
      })
    },
    [model, x, y, show],
  )

  const field = (px: number, py: number): number => {
    const d = drawn.current
    if (!d) return -1
    const i = Math.floor(((px - d.frame.x) / d.frame.w) * d.bx.texts.length)
    const j = Math.floor((1 - (py - d.frame.y) / d.frame.h) * d.by.texts.length)
    return i >= 0 && j >= 0 && i < d.bx.texts.length && j < d.by.texts.length ? j * d.bx.texts.length + i : -1
  }

  if (!x || !y) return null
  const early = model.levelled ? 0 : model.shown.reduce((n, r) => n + Number(partial(model, r)), 0)
  const { beyond, from: palest } = model.rampOf()
  const names = model.parameters.map((p): [string, string] => [p.name, nameOf(p)])
  return (
    <Figure
      wide={wide}
      title="Heat map"
      name={`${model.sweep}-heatmap`}
      label={`${show} ${model.best.label} by ${x.label} and ${y.label}`}
      height={300}
      model={model}
      draw={paint}
      over={(pen, width) => {
        const d = drawn.current
        const f = d?.fields[pointer.current]
        if (!d || !f) return
        const nx = d.bx.texts.length
        const [i, j] = [pointer.current % nx, Math.floor(pointer.current / nx)]
        const px = d.frame.x + ((i + 0.5) / nx) * d.frame.w
        const py = d.frame.y + (1 - (j + 0.5) / d.by.texts.length) * d.frame.h
        const shown = (v: number) => number(v * (model.best.factor ?? 1))
        bubble(
          pen,
          width,
          px,
          py,
          [
            told(nameOf(x), d.bx.texts[i]!),
            told(nameOf(y), d.by.texts[j]!),
            f.count
              ? `${plural(f.count, 'trial')}: best ${shown(f.best)}, mean ${shown(f.sum / f.weight)}`
              : f.lost
                ? ''
                : 'no trial',
            f.lost ? `${plural(f.lost, 'trial')} diverged` : '',
          ].filter(Boolean),
        )
      }}
      move={(px, py) => {
        pointer.current = field(px, py)
      }}
      leave={() => {
        pointer.current = -1
      }}
      click={(px, py) => {
        const k = field(px, py)
        const d = drawn.current
        if (k < 0 || !d) return
        model.brush(x.name, d.bx.range(k % d.bx.texts.length))
        model.brush(y.name, d.by.range(Math.floor(k / d.bx.texts.length)))
      }}
      controls={
        <>
          <Select label="x" value={x.name} options={names} choose={setX} />
          <Select label="y" value={y.name} options={names} choose={setY} />
          <Select label="show" value={show} options={['best', 'mean', 'trials']} choose={setShow} />
        </>
      }
      note={`Click a cell to filter.${show !== 'trials' && beyond ? ` Cells ${model.maximize ? 'below' : 'above'} ${model.format(model.best, palest)} have the same color.` : ''}${early > 0 ? ` Excluded: ${plural(early, 'trial')} ${model.budget ? 'with a smaller budget' : 'stopped early'}.` : ''}${show !== 'trials' && model.limits?.texts?.some(Boolean) ? ' Infeasible trials are excluded.' : ''}`}
    />
  )
}
