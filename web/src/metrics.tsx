// A small figure for each metric: of one trial, of a few trials that are compared, or of the best trials of a sweep.

import { useMemo, useRef, useState } from 'preact/hooks'
import { trialName } from './api'
import { colors } from './colors'
import { telling } from './column'
import { type Curve, loadCurves, smooth, valueAt } from './curvedata'
import { Figure, type Frame, Over, Smoothing, axes, bubble, cut, noteOutside, placeOn } from './figure'
import { number, plural, whole } from './format'
import { called, stepName, stepNameOf } from './labels'
import { type Model } from './model'
import { usePaced } from './pace'
import { useChanges } from './parts'
import { matters, painterOf, standsOut } from './paint'
import { type Pen } from './pen'
import { type Scale, extent, focus, linear, logarithmic } from './scale'
import { useView } from './view'

const mostCompared = 100 // trials of a sweep, the best first: more curves could not be told apart

interface Props {
  sweep: string
  metrics: string[]
  indices: number[]
  stamp: unknown
  first: number // how many metrics are shown until the user asks for all
  pointed?: number | undefined // of many trials that are compared, the one whose curve has a color
}

// seriesOf gives each of a few trials a color. More trials could not be told apart.
export const seriesOf =
  (indices: number[]) =>
  (index: number): string | undefined =>
    indices.length <= colors.series.length ? colors.series[indices.indexOf(index)] : undefined

export function Metrics({
  metrics,
  first,
  objective,
  model,
  ...p
}: Props & { objective?: string | undefined; model?: Model }) {
  const [part, setPart] = useView('metrics', '')
  const [weight, setWeight] = useView('smooth', '0')
  const [axis, setAxis] = useView('x', 'step')
  const [all, setAll] = useState(false)
  const [longest, setLongest] = useState(0) // the objective's last step
  const found = telling(
    metrics.filter((m) => m !== 'epoch'),
    objective,
  ).filter((m) => m.toLowerCase().includes(part.toLowerCase()))
  const shown = all ? found : found.slice(0, first)
  if (metrics.length === 0) return null
  return (
    <section class="figure wide" aria-label="Metrics">
      <header>
        <h2>{model ? 'Other metrics' : 'Metrics'}</h2>
        <div class="controls">
          {metrics.length > 6 && (
            <input
              type="text"
              value={part}
              placeholder="filter by name"
              aria-label="Metrics whose name contains"
              onInput={(e) => setPart(e.currentTarget.value)}
            />
          )}
          {!model && <Over axis={axis} metrics={metrics} choose={setAxis} />}
          {!model && <Smoothing weight={weight} choose={setWeight} />}
        </div>
      </header>
      <div class="views small">
        {shown.map((m) => (
          <SmallCurve
            key={m}
            {...p}
            metric={m}
            axis={axis === m ? 'step' : axis}
            weight={Number(weight)}
            model={model}
            longest={model?.longest ?? longest}
            {...(m === objective && { tell: setLongest })}
          />
        ))}
      </div>
      <p class="note">
        {found.length === 0 && 'No metric name contains this text. '}
        {model && model.passing > mostCompared && `Only the best ${mostCompared} trials are drawn. `}
        {found.length > first && (
          <button class="quiet" onClick={() => setAll(!all)}>
            {all ? 'show fewer' : `show all ${whole(found.length)}`}
          </button>
        )}
      </p>
    </section>
  )
}

// SweepMetrics shows the metrics of the best trials that pass the filter.
export function SweepMetrics({ model, metrics }: { model: Model; metrics: string[] }) {
  useChanges(model, ['data', 'filter'])
  const indices = Array.from(model.ranked().subarray(0, mostCompared), (row) => model.index(row))
  return (
    <Metrics
      sweep={model.sweep}
      metrics={metrics.filter((m) => m !== model.objective)}
      indices={indices}
      stamp={model.dataVersion}
      first={innerWidth < 600 ? 3 : 6}
      objective={model.objective}
      model={model}
    />
  )
}

// Machine shows what a trial used of its machine, over the seconds since its start.
export function Machine({
  series,
  ...p
}: {
  sweep: string
  indices: number[]
  stamp: unknown
  series: { name: string; unit: string; about: string }[]
}) {
  if (series.length === 0) return null
  return (
    <section class="figure wide" aria-label="System usage">
      <header>
        <h2>System usage</h2>
      </header>
      <div class="views small">
        {series.map((s) => (
          <SmallCurve key={s.name} {...p} metric={s.name} axis="time" weight={0} used={s} />
        ))}
      </div>
    </section>
  )
}

const lastOf = (curves: Curve[]): number => Math.max(0, ...curves.map((c) => c.x[c.x.length - 1] ?? 0))

function SmallCurve({
  sweep,
  metric,
  axis,
  indices,
  stamp,
  weight,
  model,
  used,
  pointed,
  longest = 0,
  tell,
}: Omit<Props, 'metrics' | 'first'> & {
  metric: string
  axis: string
  weight: number
  model?: Model | undefined
  used?: { unit: string; about: string }
  longest?: number
  tell?(last: number): void
}) {
  const [loaded, set] = useState<Curve[] | null>(null)
  const drawn = useRef<{ frame: Frame; x: Scale; y: Scale } | null>(null)
  const pointer = useRef(-1)
  const having = model?.having(metric, indices) ?? indices
  usePaced(
    () =>
      having.length
        ? loadCurves(sweep, metric, having, used ? 'step' : axis).then((list) => {
            set(list)
            if (axis === 'step') tell?.(lastOf(list))
          })
        : Promise.resolve(),
    [sweep, metric, axis, having.join(), stamp],
    model ? 500 : 50,
    model ? 'all' : 'points',
  )
  const curves = useMemo(() => (loaded ?? []).map((c) => smooth(c, weight)), [loaded, weight])
  const steps = tell ? stepName() : stepNameOf(lastOf(curves), longest)
  const shade = (c: Curve) =>
    model ? model.shade[model.row(c.index)]! + 2 * Number(standsOut(model, model.row(c.index))) : 0
  const painted = useMemo(() => model && painterOf(model), [model, model?.version, model?.color, colors])
  const color = (c: Curve) =>
    painted
      ? painted(model!.row(c.index))
      : c.index === pointed
        ? colors.accent
        : (seriesOf(indices)(c.index) ?? colors.quiet)
  const line = (
    pen: Pen,
    { frame, x, y }: { frame: Frame; x: Scale; y: Scale },
    c: Curve,
    color: string,
    width: number,
  ) => {
    pen.strokeStyle = pen.fillStyle = color
    pen.lineWidth = width
    pen.beginPath()
    c.x.forEach((v, k) => {
      if (c.y[k]! - c.y[k]! === 0) pen.lineTo(frame.x + frame.w * x.at(v), frame.y + frame.h * (1 - y.at(c.y[k]!)))
    })
    pen.stroke()
    if (c.x.length === 1)
      pen.fillRect(frame.x + frame.w * x.at(c.x[0]!) - 2, frame.y + frame.h * (1 - y.at(c.y[0]!)) - 2, 4, 4)
  }
  const draw = useMemo(
    () => (pen: Pen, width: number, height: number) => {
      drawn.current = null
      if (curves.length === 0) {
        pen.fillStyle = colors.quiet
        pen.textAlign = 'center'
        return pen.fillText(loaded ? 'No values yet.' : 'Loading…', width / 2, height / 2)
      }
      const [xs, ys] = [
        curves.flatMap((c) => [c.x[0] ?? 0, c.x[c.x.length - 1] ?? 1]),
        curves.flatMap((c) => extent(c.y)),
      ]
      const good = model && curves.length >= 8 ? curves.filter((c) => matters(model, model.row(c.index))) : []
      const [low, high] = focus(
        extent(used ? [0, ...ys] : ys),
        good.map((c) => [c.low, c.high]),
      )
      const x = linear(Math.min(...xs), Math.max(...xs))
      const y =
        !used && low > 0 && high / low > 100
          ? logarithmic(low, high)
          : linear(low - (high - low) * 0.04, high + (high - low) * 0.04)
      const d = (drawn.current = {
        frame: axes(
          pen,
          width,
          height,
          x,
          y,
          axis === 'time' ? 'seconds' : axis === 'step' ? steps : called(axis),
          used?.unit ?? '',
        ),
        x,
        y,
      })
      const above = (c: Curve) => (c.index === pointed ? Infinity : shade(c))
      pen.save()
      pen.beginPath()
      pen.rect(d.frame.x - 4, d.frame.y - 2, d.frame.w + 8, d.frame.h + 4)
      pen.clip()
      for (const c of [...curves].sort((a, b) => above(a) - above(b)))
        line(pen, d, c, color(c), c.index === pointed ? 2.4 : 1.6) // the best above the others
      pen.restore()
      noteOutside(pen, d.frame, curves.filter((c) => c.low < low || c.high > high).length)
    },
    [curves, painted, indices.join(), pointed, steps],
  )
  if (model && loaded?.length && loaded.every((c) => c.all <= 1)) return null // a final score is no curve, and the table has it
  return (
    <Figure
      title={called(metric)}
      name={`${sweep}-${metric}`}
      note={used?.about}
      label={`${metric} over ${axis === 'step' ? `the ${steps}s` : axis}${model ? ` of ${plural(curves.length, 'trial')}` : ''}`}
      height={model?.rows === 1 ? 260 : 170}
      {...(model && { model, changes: [] })} // no changes: after a filter, new curves are loaded, which draws the figure again
      draw={draw}
      over={(pen, width) => {
        const d = drawn.current
        if (!d || curves.length === 0) return
        const hovered = model && curves.find((c) => model.row(c.index) === model.hover)
        for (const c of model ? curves.filter((c) => c === hovered || model.selected.has(c.index)) : [])
          line(pen, d, c, colors.accent, 2.2)
        if (pointer.current < d.frame.x || (model && !hovered)) return
        const step = d.x.value((pointer.current - d.frame.x) / d.frame.w)
        pen.strokeStyle = colors.quiet
        pen.lineWidth = 1
        pen.beginPath()
        pen.moveTo(pointer.current, d.frame.y)
        pen.lineTo(pointer.current, d.frame.y + d.frame.h)
        pen.stroke()
        const told = hovered ? [hovered] : curves.filter((c) => pointed === undefined || c.index === pointed)
        bubble(pen, width, pointer.current, d.frame.y + 60, [
          placeOn(axis, step, steps),
          ...told
            .map((c) => `${indices.length > 1 ? `${trialName(sweep, c.index)}: ` : ''}${number(valueAt(c, step))}`)
            .slice(0, 6)
            .map((t) => cut(t, 40)),
        ])
      }}
      move={(px, py) => {
        pointer.current = px
        const d = drawn.current
        if (!model || !d) return
        const step = d.x.value((px - d.frame.x) / d.frame.w)
        const away = (c: Curve) => Math.abs(d.frame.y + d.frame.h * (1 - d.y.at(valueAt(c, step))) - py)
        let [nearest, distance] = [-1, 20]
        for (const c of curves) if (away(c) < distance) [nearest, distance] = [model.row(c.index), away(c)]
        model.setHover(nearest)
      }}
      leave={() => {
        pointer.current = -1
        model?.setHover(-1)
      }}
      click={() => {
        if (model && model.hover >= 0) model.toggle(model.hover)
      }}
    />
  )
}
