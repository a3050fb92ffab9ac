// Curves of a metric over the training: a curve for each trial, or the means of groups of trials with their bands.

import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { isOver, trialName } from './api'
import { colors } from './colors'
import {
  type Curve,
  type Mean,
  type Means,
  columnsOf,
  diverged,
  fewPoints,
  loadCurves,
  loadMeans,
  smooth,
  valueAt,
} from './curvedata'
import { type Column, byImportance, nameOf } from './column'
import { Density, pictureOf } from './density'
import {
  Check,
  type Drag,
  Figure,
  type Frame,
  Over,
  Select,
  Smoothing,
  axes,
  bubble,
  cut,
  letter,
  noteOutside,
  placeOn,
  told,
} from './figure'
import { number, plural, whole } from './format'
import { called, stepNameOf } from './labels'
import { Kind, type Model, byBest } from './model'
import { Pace } from './pace'
import { backToFront, baselineDash, layersOf, mark, matters, painterOf, standsOut } from './paint'
import { type Pen } from './pen'
import { type Scale, extent, focus, linear, logarithmic } from './scale'
import { useView } from './view'

// mostDrawn bounds the curves of the figure. Of more trials only the best are drawn, and a note says so.
const mostDrawn = 2000
const mostPoints = 500_000 // of all curves together
const fewNames = 8 // up to this many curves are named
const bySeeds = 'but seed' // a mean for each configuration
const narrow = () => innerWidth < 600
const fewCurves = 300 // up to this many curves are drawn as lines, more as a density

interface Zoom {
  x: [number, number]
  y: [number, number]
}

export function Curves({ model, important, metrics }: { model: Model; important: string[]; metrics: string[] }) {
  const usual = metrics.includes(model.objective) ? model.objective : (metrics[0] ?? '')
  const [metric, setMetric] = useView('metric', usual)
  const [axis, setAxis] = useView('x', 'step')
  const [opensOnMeans] = useState(() => model.rows <= mostDrawn && model.repeated) // decided once, so that the view does not switch while it is watched
  const [grouping, setBy] = useView('mean', opensOnMeans ? bySeeds : 'none')
  const by = grouping === 'none' ? '' : grouping
  const [and, setAnd] = useView('and', '')
  const [middle, setMiddle] = useView('middle', 'mean')
  const [weight, setWeight] = useView('smooth', '0')
  const [log, setLog] = useView('log', '')
  const [range, setRange] = useView('range', '')
  const [zoom, setZoom] = useState<Zoom | null>(null)
  const [points, setPoints] = useState(fewPoints) // of each curve
  const [error, setError] = useState('')
  const [loaded, setLoaded] = useState(false)
  const [version, redraw] = useState(0)
  const curves = useRef(new Map<number, Curve>())
  const shown = useRef('') // what the loaded curves are of
  const means = useRef<Means & { by: Column[] }>({ means: [], of: 0, left: 0, by: [] })
  const [where] = useView('where', '')
  const groupedBy = model.parameters.filter((p) =>
    by === bySeeds ? !model.averaged.includes(p) : p.label === by || p.label === and,
  )
  const drawn = useRef<{ frame: Frame; x: Scale; y: Scale; curves: Curve[]; bands: Group[] } | null>(null)

  // Load the curves that are missing, and load those of running trials again when there is new data.
  useEffect(() => {
    const got = curves.current
    const what = [model.sweep, metric, axis, by !== ''].join()
    if (shown.current !== what) {
      // else the same curves get more points
      got.clear()
      setLoaded(false)
    }
    shown.current = what
    const final = new Map<number, number>() // by index of the trial: the attempt whose complete curve is loaded
    const pace = new Pace(
      async () => {
        if (by) {
          try {
            const found = await loadMeans(
              model.sweep,
              metric,
              axis,
              groupedBy.map((p) => p.label),
              middle === 'median',
              model.expression(where),
            )
            if (gone) return
            means.current = { ...found, by: groupedBy }
            setError('')
          } catch (e) {
            setError((e as Error).message)
          }
          setLoaded(true)
          return redraw((n) => n + 1)
        }
        const rows =
          model.rows <= mostDrawn
            ? Array.from({ length: model.rows }, (_, i) => i)
            : [...model.ranked().subarray(0, mostDrawn)]
        const attempts = model.column('attempts').values
        const wanted = rows.map((row) => ({
          index: model.index(row),
          over: isOver(model.state(row)),
          attempt: attempts[row]!,
        }))
        const missing = wanted.filter((t) => !t.over || final.get(t.index) !== t.attempt) // a trial may run again
        if (missing.length > 0 && metric) {
          try {
            const list = await loadCurves(
              model.sweep,
              metric,
              model.having(
                metric,
                missing.map((t) => t.index),
              ),
              axis,
              points,
            )
            if (gone) return
            for (const c of list) got.set(c.index, c)
            for (const t of missing) if (t.over) final.set(t.index, t.attempt)
            setError('')
          } catch (e) {
            setError((e as Error).message)
          }
        }
        setLoaded(true)
        redraw((n) => n + 1)
      },
      50,
      'points',
    )
    let gone = false
    void pace.run()
    const off = model.on((what) => {
      if (what === 'data' || (what === 'filter' && (by || model.rows > mostDrawn))) pace.wish()
    })
    return () => {
      gone = true
      off()
      pace.end()
    }
  }, [model, metric, axis, points, by, by && [and, middle, where].join()])

  useEffect(() => setZoom(null), [metric, axis, log])
  useEffect(() => setPoints(fewPoints), [metric, axis])

  const visible = (): Curve[] => {
    const shade = model.shade
    const list: Curve[] = []
    for (const c of curves.current.values()) {
      const row = model.row(c.index)
      if (model.mask[row]) list.push(c)
    }
    if (list.length <= mostDrawn) return list
    return list.sort((a, b) => shade[model.row(a.index)]! - shade[model.row(b.index)]!).slice(-mostDrawn)
  }

  const lastSteps = (by ? means.current.means.map((m) => m.mean) : [...curves.current.values()]).map(
    (c) => c.x[c.x.length - 1] ?? 0,
  )
  const steps = stepNameOf(metric === model.objective || axis !== 'step' ? 0 : Math.max(0, ...lastSteps), model.longest)

  const paint = useMemo(
    () => (pen: Pen, width: number, height: number) => {
      const list = by ? [] : visible().map((c) => smooth(c, Number(weight)))
      const bands = by ? groupsOf(model, means.current.means, means.current.by, Number(weight), by === bySeeds) : []
      const { x, y, beyond } = scales(
        list,
        bands,
        zoom,
        log === 'y',
        range === 'full' ? null : (trial) => matters(model, model.row(trial)),
      )
      if (list.length + bands.length === 0) {
        drawn.current = null
        pen.fillStyle = colors.quiet
        pen.textAlign = 'center'
        pen.fillText(
          model.rows === 0
            ? 'No trial has started yet.'
            : !loaded
              ? 'Loading…'
              : `No values of ${cut(metric || 'a metric', 30)} yet.`,
          width / 2,
          height / 2,
        )
        return
      }
      const color = painterOf(model)
      const names = bands.length
        ? bands.filter((b) => !b.behind).map((b) => ({ ...b, end: b.mean.y }))
        : list.length > 1 && list.length <= fewNames && !narrow()
          ? list.map((c) => ({
              text: trialName(model.sweep, c.index),
              color: color(model.row(c.index)),
              dash: [],
              end: c.y,
            }))
          : []
      const letters = Math.min(
        Math.max(0, ...names.map((n) => n.text.length)),
        Math.floor(width / (narrow() ? 3 : 4) / letter),
      )
      const frame = axes(
        pen,
        width - (letters ? letters * letter + sample + 8 : 0),
        height,
        x,
        y,
        axis === 'time' ? 'seconds since the start' : axis === 'step' ? steps : called(axis),
        called(metric),
      )
      drawn.current = { frame, x, y, curves: list, bands }
      pen.save()
      pen.beginPath()
      pen.rect(frame.x - 4, frame.y - 2, frame.w + 8, frame.h + 4) // with room for rings at both ends
      pen.clip()
      pen.lineJoin = 'round'
      if (bands.length) drawBands(pen, frame, x, y, bands)
      else {
        if (list.length > fewCurves) crowd(pen, model, list, frame, x, y)
        const of = new Map(list.map((c) => [model.row(c.index), c]))
        for (const row of backToFront(
          model,
          [...of.keys()].filter((r) => list.length <= fewCurves || standsOut(model, r)),
        )) {
          const [c, front] = [of.get(row)!, standsOut(model, row)]
          pen.lineWidth = front ? 2 : list.length > 200 || model.color === byBest ? 1 : 1.5
          pen.globalAlpha = list.length > 100 && !front ? 0.7 : 1
          pen.strokeStyle = color(row)
          pen.setLineDash(model.isBaseline(row) ? baselineDash : [])
          line(pen, frame, x, y, c.x, c.y)
          pen.setLineDash([])
          const end = c.x.length - 1
          if ((model.kinds[row] !== Kind.stopped && model.kinds[row] !== Kind.short) || end < 0) continue
          const at = [frame.x + frame.w * x.at(c.x[end]!), frame.y + frame.h * (1 - y.at(c.y[end]!))] as const
          mark(pen, Kind.finished, colors.paper, ...at, 3) // hides the lines inside the ring
          mark(pen, Kind.stopped, color(row), ...at, 3)
        }
      }
      pen.restore()
      nameEnds(pen, frame, y, names, letters)
      noteOutside(pen, frame, beyond)
    },
    [model, metric, axis, by, and, middle, weight, log, range, steps, zoom, version, loaded],
  )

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
    const chosen = (index: number) => model.selected.has(index) || model.row(index) === model.hover
    const named = [
      ...d.curves.filter((c) => chosen(c.index)),
      ...d.bands.filter((b) => b.trials.some(chosen)).map((b) => b.mean),
    ]
    for (const c of named) {
      pen.strokeStyle = colors.paper
      pen.lineWidth = 5
      line(pen, d.frame, d.x, d.y, c.x, c.y)
      pen.strokeStyle = colors.accent
      pen.lineWidth = 2
      line(pen, d.frame, d.x, d.y, c.x, c.y)
    }
    const c = d.curves.find((c) => model.row(c.index) === model.hover)
    if (!c || c.x.length === 0) return
    const at = pointer.current
      ? Math.min(Math.max(d.x.value((pointer.current - d.frame.x) / d.frame.w), c.x[0]!), c.x[c.x.length - 1]!)
      : c.x[c.x.length - 1]!
    const v = valueAt(c, at)
    const px = d.frame.x + d.frame.w * d.x.at(at)
    const py = d.frame.y + d.frame.h * (1 - d.y.at(v))
    pen.fillStyle = colors.accent
    pen.beginPath()
    pen.arc(px, py, 3.5, 0, 7)
    pen.fill()
    bubble(pen, width, px, Math.min(Math.max(py, d.frame.y + 30), d.frame.y + d.frame.h), [
      `${trialName(model.sweep, c.index)}: ${number(v)} at ${placeOn(axis, at, steps)}`,
      ...byImportance(model.parameters, important)
        .slice(0, 4)
        .map((p) => told(nameOf(p), model.text(p, model.row(c.index)))),
    ])
  }

  const pointer = useRef(0)
  const move = (px: number, py: number) => {
    const d = drawn.current
    if (!d || d.bands.length) return
    pointer.current = px
    const x = d.x.value((px - d.frame.x) / d.frame.w)
    let nearest = -1
    let distance = 25
    for (const c of d.curves) {
      const v = valueAt(c, Math.min(Math.max(x, c.x[0]!), c.x[c.x.length - 1]!))
      const away = Math.abs(d.frame.y + d.frame.h * (1 - d.y.at(v)) - py) + (x > c.x[c.x.length - 1]! ? 10 : 0)
      if (away < distance) {
        distance = away
        nearest = model.row(c.index)
      }
    }
    model.setHover(nearest)
  }

  const drop = (drag: Drag) => {
    const d = drawn.current
    if (!d) return
    const x = (px: number) => d.x.value(Math.min(1, Math.max(0, (px - d.frame.x) / d.frame.w)))
    const y = (py: number) => d.y.value(Math.min(1, Math.max(0, 1 - (py - d.frame.y) / d.frame.h)))
    const pair = (a: number, b: number): [number, number] => [Math.min(a, b), Math.max(a, b)]
    const zoomed = pair(x(drag.x0), x(drag.x1))
    setZoom({ x: zoomed, y: pair(y(drag.y0), y(drag.y1)) })
    // The part is as detailed as the whole was.
    if (thinned)
      setPoints(
        Math.round(Math.min((points * (d.x.high - d.x.low)) / (zoomed[1] - zoomed[0]), mostPoints / d.curves.length)),
      )
  }

  const varying = model.parameters.map((p) => p.label)
  const named = model.parameters.map((p): [string, string] => [p.label, nameOf(p)])
  const others = by ? means.current.of - mostDrawn : model.passing - mostDrawn
  const lost = by
    ? means.current.left
    : [...curves.current.values()].filter((c) => model.mask[model.row(c.index)] && diverged(c)).length
  const thinned = [...curves.current.values()].some((c) => c.all > c.x.length)
  return (
    <Figure
      title="Curves"
      name={`${model.sweep}-${metric}`}
      label={`${by ? 'mean ' : ''}${metric} over ${axis === 'step' ? steps : axis} of ${plural(Math.min(model.passing, mostDrawn), 'trial')}`}
      height={narrow() ? 260 : 320}
      model={model}
      draw={paint}
      over={over}
      move={move}
      leave={() => model.setHover(-1)}
      click={() => {
        if (model.hover >= 0) model.toggle(model.hover)
      }}
      drop={drop}
      reset={() => setZoom(null)}
      controls={
        <>
          {metrics.length > 1 && (
            <Select label="metric" value={metric} options={metrics.map((m) => [m, called(m)])} choose={setMetric} />
          )}
          <Over axis={axis} steps={steps} metrics={metrics.filter((m) => m !== metric)} choose={setAxis} />
          {varying.length > 0 && (
            <Select
              label="mean by"
              value={grouping}
              options={[
                'none',
                ...(model.averaged.length > 0 && model.tuned.length > 0
                  ? [[bySeeds, 'configuration'] as [string, string]]
                  : []),
                ...named,
              ]}
              choose={setBy}
            />
          )}
          {by !== '' && by !== bySeeds && varying.length > 2 && (
            <Select
              label="and"
              value={and}
              options={[['', 'nothing else'], ...named.filter(([v]) => v !== by)]}
              choose={setAnd}
            />
          )}
          {by !== '' && (
            <Check label="median" value={middle === 'median'} choose={(v) => setMiddle(v ? 'median' : 'mean')} />
          )}
          <Smoothing weight={weight} choose={setWeight} />
          <Check label="log" value={log === 'y'} choose={(v) => setLog(v ? 'y' : '')} />
          <Check label="full range" value={range === 'full'} choose={(v) => setRange(v ? 'full' : '')} />
          {zoom && (
            <button class="quiet" onClick={() => setZoom(null)}>
              reset zoom
            </button>
          )}
        </>
      }
      note={
        error ||
        (others <= 0
          ? ''
          : by
            ? `The means are of a random sample of ${whole(mostDrawn)} of ${whole(means.current.of)} trials.`
            : `Only the best ${whole(mostDrawn)} of ${whole(model.passing)} trials are drawn. Use the filter to see others.`) +
          (lost > 0
            ? ` ${plural(lost, 'trial')} diverged${by ? ' or ended early (excluded from the means)' : ' (marked with a cross)'}.`
            : '') +
          (thinned ? ' Long curves are downsampled, keeping their extremes.' : '')
      }
    />
  )
}

// crowd draws hundreds of curves as a density. A pixel is stronger if more curves pass through it, and has their mean color.
function crowd(pen: Pen, model: Model, curves: Curve[], f: Frame, x: Scale, y: Scale): void {
  const shade = model.shade
  const [low, high] = y.log ? [Math.log(y.low), Math.log(y.high)] : [y.low, y.high]
  const of = new Map(curves.map((c) => [model.row(c.index), c]))
  const picture = pictureOf(layersOf(model, Int32Array.from(of.keys())), (rows) => {
    const d = new Density(Math.ceil(f.w / 2), Math.floor(f.h)) // half the width takes half the time, and looks the same
    const scale = -d.height / (high - low)
    for (const row of rows)
      d.curve(columnsOf(of.get(row)!, x.low, x.high, d.width, y.log), -high * scale, scale, Math.max(0, shade[row]!))
    return d
  })
  pen.drawImage(picture, f.x, f.y, 2 * picture.width, picture.height)
}

function line(pen: Pen, f: Frame, x: Scale, y: Scale, xs: Float64Array, ys: Float64Array): void {
  pen.beginPath()
  let down = false
  for (let i = 0; i < xs.length; i++) {
    const v = f.y + f.h * (1 - y.at(ys[i]!))
    if (v - v !== 0) {
      down = false // a gap: the value is NaN, infinite, or 0 on a logarithmic axis
      continue
    }
    const at = f.x + f.w * x.at(xs[i]!)
    if (down) pen.lineTo(at, v)
    else pen.moveTo(at, v)
    down = true
  }
  pen.stroke()
  const end = ys.findLastIndex(Number.isFinite)
  if (end >= 0 && end < ys.length - 1) {
    // it diverged
    const [px, py] = [f.x + f.w * x.at(xs[end]!), f.y + f.h * (1 - y.at(ys[end]!))]
    pen.beginPath()
    for (const s of [1, -1]) {
      pen.moveTo(px - 4, py - 4 * s)
      pen.lineTo(px + 4, py + 4 * s)
    }
    pen.stroke()
  }
  if (xs.length === 1) {
    pen.fillStyle = pen.strokeStyle
    pen.fillRect(f.x + f.w * x.at(xs[0]!) - 2, f.y + f.h * (1 - y.at(ys[0]!)) - 2, 4, 4)
  }
}

// Group is a mean, and how it is drawn.
interface Group extends Mean {
  text: string // its name, and the number of its trials
  color: string
  dash: number[]
  behind: boolean // it has no name, and is gray
}

const dashes = [[], [6, 3], [2, 2], [8, 3, 2, 3]]
const mostStyled = 16 // up to this many groups are told apart by colors and dashes
const fewest = 6 // of more groups, the best so many have a color

// groupsOf names and styles means. The controls name the parameters.
function groupsOf(model: Model, means: Mean[], columns: Column[], weight: number, configurations: boolean): Group[] {
  const rows = means.map((m) => m.trials.map((t) => model.row(t)))
  const color = painterOf(model)
  // A configuration has the same color as its trials have in the other views.
  const asTrial = (row: number) => ({
    color: standsOut(model, row) ? color(row) : colors.quiet,
    dash: model.isBaseline(row) ? baselineDash : [],
    behind: !standsOut(model, row),
  })
  const style =
    configurations && model.color === byBest ? (i: number) => asTrial(rows[i]![0]!) : stylesOf(model, columns, rows)
  return means.map((m, i) => ({
    ...m,
    ...style(i),
    text: `${configurations && model.isBaseline(rows[i]![0]!) ? 'baseline' : columns.map((p) => model.text(p, rows[i]![0]!)).join(', ')}${narrow() ? '' : ` (${m.count})`}`,
    mean: smooth(m.mean, weight),
    low: smooth(m.low, weight),
    high: smooth(m.high, weight),
  }))
}

// stylesOf chooses colors and dashes that tell groups apart. Up to eight groups have a color each. Of more groups, one parameter has
// the colors and the other one the dashes. If that is not enough, the best groups have colors, and the others are gray.
function stylesOf(
  model: Model,
  columns: Column[],
  groups: number[][],
): (i: number) => Pick<Group, 'color' | 'dash' | 'behind'> {
  const { series } = colors
  if (groups.length <= series.length) return (i) => ({ color: series[i]!, dash: [], behind: false })
  const [hue, dash] = columns
    .map((c) => ({ c, of: [...new Set(groups.map(([r]) => c.values[r!]!))] }))
    .sort((a, b) => b.of.length - a.of.length)
  if (
    columns.length === 2 &&
    groups.length <= mostStyled &&
    hue!.of.length <= series.length &&
    dash!.of.length <= dashes.length
  ) {
    const place = ({ c, of }: { c: Column; of: number[] }, i: number) => of.indexOf(c.values[groups[i]![0]!]!)
    return (i) => ({ color: series[place(hue!, i)]!, dash: dashes[place(dash!, i)]!, behind: false })
  }
  const ranks = new Map([...model.ranked()].map((row, rank) => [row, rank]))
  const rank = (rows: number[]) => rows.reduce((sum, r) => sum + (ranks.get(r) ?? ranks.size), 0) / rows.length
  const best = groups
    .map((rows, i) => ({ i, rank: rank(rows) }))
    .sort((a, b) => a.rank - b.rank)
    .slice(0, fewest)
    .map((g) => g.i)
  return (i) => ({ color: series[best.indexOf(i)] ?? colors.quiet, dash: [], behind: !best.includes(i) })
}

function drawBands(pen: Pen, f: Frame, x: Scale, y: Scale, all: Group[]): void {
  const bands = [...all].sort((a, b) => Number(b.behind) - Number(a.behind))
  const few = bands.filter((b) => !b.behind).length <= colors.series.length
  bands.forEach((b) => {
    if (b.behind) return
    pen.fillStyle = b.color
    pen.globalAlpha = few ? 0.14 : 0.05
    pen.beginPath()
    const edge = (xs: Float64Array, ys: Float64Array) =>
      xs.forEach((v, k) =>
        pen.lineTo(f.x + f.w * x.at(v), f.y + f.h * (1 - y.at(Math.max(ys[k]!, y.log ? y.low : -Infinity)))),
      )
    edge(b.high.x, b.high.y)
    edge(b.low.x.slice().reverse(), b.low.y.slice().reverse())
    pen.fill()
  })
  for (const b of bands) {
    pen.globalAlpha = b.behind ? 0.35 : 1
    pen.lineWidth = b.behind ? 1 : 2
    pen.strokeStyle = b.color
    pen.setLineDash(b.dash)
    line(pen, f, x, y, b.mean.x, b.mean.y)
  }
  pen.globalAlpha = 1
  pen.setLineDash([])
}

// nameEnds writes the name of each line beside its end. Names that would cover each other are moved apart.
function nameEnds(
  pen: Pen,
  f: Frame,
  y: Scale,
  names: { text: string; color: string; dash: number[]; end: Float64Array }[],
  letters: number,
): void {
  const most = Math.floor(f.h / lineHeight)
  const places = names
    .map((n) => ({ ...n, at: f.y + f.h * (1 - y.at(n.end.findLast((v) => v - v === 0) ?? NaN)) }))
    .filter((p) => p.at >= f.y - 1 && p.at <= f.y + f.h + 1)
    .sort((a, b) => a.at - b.at)
    .slice(0, most)
  for (let i = 1; i < places.length; i++) places[i]!.at = Math.max(places[i]!.at, places[i - 1]!.at + lineHeight)
  let below = f.y + f.h
  for (const p of places.reverse()) {
    p.at = Math.min(p.at, below)
    below = p.at - lineHeight
  }
  pen.textAlign = 'left'
  pen.textBaseline = 'middle'
  pen.lineWidth = 3
  for (const { text, color, dash, at } of places) {
    pen.strokeStyle = color
    pen.setLineDash(dash)
    pen.beginPath()
    pen.moveTo(f.x + f.w + 4, at)
    pen.lineTo(f.x + f.w + sample, at)
    pen.stroke()
    pen.fillStyle = colors.ink
    pen.fillText(cut(text, letters), f.x + f.w + sample + 4, at)
  }
  pen.setLineDash([])
}

const sample = 24 // pixels from the figure to the end of the line beside a name

const lineHeight = 15

// scales returns axes that fit the curves. If bad or extreme curves would squeeze the good ones into a flat line, the y axis cuts them
// off, and beyond counts them. Without isGood, nothing is cut off.
function scales(
  curves: Curve[],
  bands: Group[],
  zoom: Zoom | null,
  log: boolean,
  isGood: ((trial: number) => boolean) | null,
): { x: Scale; y: Scale; beyond: number } {
  let [x0, x1] = [Infinity, -Infinity]
  const most = Math.max(curves.length, bands.length)
  let [lows, highs, n] = [new Float64Array(most), new Float64Array(most), 0]
  const good: [number, number][] = []
  const see = (trial: number, xs: Float64Array, low: number, high: number) => {
    if (xs.length === 0 || low > high) return
    if (isGood?.(trial)) good.push([low, high])
    x0 = Math.min(x0, xs[0]!)
    x1 = Math.max(x1, xs[xs.length - 1]!)
    lows[n] = low
    highs[n++] = high
  }
  if (bands.length)
    for (const b of bands)
      see(
        b.trials.find((t) => isGood?.(t)) ?? b.trials[0]!,
        b.mean.x,
        extent(log || b.behind ? b.mean.y : b.low.y)[0],
        extent(b.behind ? b.mean.y : b.high.y)[1],
      )
  else for (const c of curves) see(c.index, c.x, log ? c.positive : c.low, c.high)
  const scale = log ? logarithmic : linear
  if (n === 0) return { x: linear(0, 1), y: linear(0, 1), beyond: 0 }
  if (zoom) return { x: linear(...zoom.x), y: scale(...zoom.y), beyond: 0 }
  lows = lows.subarray(0, n).sort()
  highs = highs.subarray(0, n).sort()
  let [low, high] = [lows[0]!, highs[n - 1]!]
  for (const part of n >= 20 && !log && isGood ? [0.03, 0.1, 0.2] : []) {
    const [a, b] = [lows[Math.floor(n * part)]!, highs[Math.ceil(n * (1 - part)) - 1]!]
    if (high - low <= 4 * (b - a)) continue
    const near = (b - a) / 2
    if (high - b > b - a) high = highs.findLast((v) => v <= b + near)!
    if (a - low > b - a) low = lows.find((v) => v >= a - near)!
    break
  }
  if (!log && n >= 8) [low, high] = focus([low, high], good)
  const beyond = highs.filter((v) => v > high).length + lows.filter((v) => v < low).length
  const room = log ? 0 : (high - low) * 0.03
  return { x: x1 > x0 ? linear(x0, x1) : linear(x0 - 1, x0 + 1), y: scale(low - room, high + room), beyond }
}
