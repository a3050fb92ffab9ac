// The filter: an expression in the language of the command line, and the ranges that were brushed in the views.

import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { isJoint } from './api'
import { colors, css, hueAt, steps } from './colors'
import { type Column, nameOf, textsOf } from './column'
import { meant } from './comparisons'
import { Select, cut } from './figure'
import { plural, telling, whole } from './format'
import { highlighted } from './highlight'
import { stepName } from './labels'
import { Kind, type Model, byBest, byRank } from './model'
import { Pace, usePaced } from './pace'
import { useChanges, useTheme } from './parts'
import { huesOf } from './paint'
import { useView, view } from './view'

const words = ['and', 'or', 'not', 'in', 'contains', 'startsWith', 'nil']

const begunWord = /"[^"]*$|[\p{L}_][\p{L}\p{N}_.]*$/u // before the cursor: a name, or a text in quotes

export function Filter({ model }: { model: Model }) {
  const [where, setWhere] = useView('where', '')
  const [text, setText] = useState(where)
  const expression = meant(text, model.byName)
  const [error, setError] = useState('')
  const [offers, setOffers] = useState<string[]>([])
  const [chosen, setChosen] = useState(0)
  const input = useRef<HTMLInputElement>(null)
  const list = useId()

  // The text changes the address. A change of the address, for example by the browser's back button, changes the text.
  const told = useRef(where)
  useEffect(() => {
    if (where !== told.current) setText(where)
    told.current = where
  }, [where])
  useChanges(model, ['data', 'filter'])
  useEffect(
    () =>
      model.on((what) => {
        if (what === 'filter') {
          view.set('brush', brushText(model))
          view.set('hide', [...model.hidden].join())
        }
      }),
    [model],
  )
  // The coordinator evaluates the expression after every key, and again when there are new trials. Mistakes are shown when the
  // typing pauses.
  const complaint = useRef(0)
  const latest = useRef<string | null>(null) // the expression; null once the page is left
  const remember = () => setWhere((told.current = expression.trim()))
  const ask = () => {
    clearTimeout(complaint.current)
    return model.match(expression).then(
      () => {
        if (expression !== latest.current) return // the address belongs to a newer expression, or to another page
        setError('')
        remember()
      },
      (e: Error) => {
        complaint.current = window.setTimeout(
          () => setError(e.message.replace(/^(--where: )?(filter ".*?": )?/, '')),
          800,
        )
      },
    )
  }
  const [moved, setMoved] = useState(0)
  // The address changes together with the views, because the user may follow a link before the coordinator answers.
  useLayoutEffect(() => {
    latest.current = expression
    if (model.preview(expression)) remember()
    return () => {
      latest.current = null
    }
  }, [model, expression])
  usePaced(ask, [model, text, moved], 20, 'user')
  useEffect(() => {
    const pace = new Pace(() => Promise.resolve(setMoved((n) => n + 1)), 500)
    const off = model.on((what) => {
      if (what === 'data' && told.current) pace.wish()
    })
    return () => {
      off()
      pace.end()
      clearTimeout(complaint.current)
    }
  }, [model])
  useEffect(() => {
    const slash = (e: KeyboardEvent) => {
      if (e.key !== '/' || e.target instanceof HTMLInputElement || e.target instanceof HTMLTextAreaElement) return
      e.preventDefault()
      input.current?.focus()
    }
    addEventListener('keydown', slash)
    return () => removeEventListener('keydown', slash)
  }, [])

  const offer = (value: string) => {
    const at = input.current?.selectionStart ?? value.length
    const compared = /([\p{L}_][^\s=!"]*)\s*(?:[=!]?=|in\s*\[(?:[^\]]*,)?)\s*$/u.exec(
      value.slice(0, at).replace(begunWord, ''),
    ) // a name before the cursor, and what it is compared with
    const begun = begunWord.exec(value.slice(0, at))?.[0] ?? ''
    const texts = compared && model.byName.get(compared[1]!)?.texts?.map((t) => JSON.stringify(t))
    const names = (texts ?? (begun ? [...model.names, ...words] : [])).filter(
      (n) => n !== begun && n.toLowerCase().includes(begun.replaceAll('"', '').toLowerCase()),
    )
    setOffers(names.sort((a, b) => Number(b.startsWith(begun)) - Number(a.startsWith(begun))).slice(0, 8))
    setChosen(0)
  }
  const take = (name: string) => {
    const at = input.current?.selectionStart ?? text.length
    const before = text.slice(0, at).replace(begunWord, '')
    setText(before + name + text.slice(at))
    setOffers([])
    input.current?.focus()
  }
  const keys = (e: KeyboardEvent) => {
    if (e.key === 'Escape') {
      if (offers.length) setOffers([])
      else setText('')
      return
    }
    if (!offers.length) return
    if (e.key === 'ArrowDown') setChosen((chosen + 1) % offers.length)
    else if (e.key === 'ArrowUp') setChosen((chosen + offers.length - 1) % offers.length)
    else if (e.key === 'Tab' || e.key === 'Enter') take(offers[chosen]!)
    else return
    e.preventDefault()
  }

  const whole_ = model.expression(where)
  const example =
    model.parameters[0] && !model.parameters[0].texts
      ? `${model.parameters[0].name} > ${model.text(model.parameters[0], 0)}`
      : 'state == "finished"'
  return (
    <div class="filter">
      <label class="where">
        <span>Filter</span>
        <input
          ref={input}
          type="text"
          role="combobox"
          aria-expanded={offers.length > 0}
          aria-controls={list}
          aria-activedescendant={offers.length ? `${list}-${chosen}` : undefined}
          aria-invalid={error !== ''}
          spellcheck={false}
          autocomplete="off"
          placeholder={`for example ${example}`}
          value={text}
          onInput={(e) => {
            clearTimeout(complaint.current)
            setError('')
            setText(e.currentTarget.value)
            offer(e.currentTarget.value)
          }}
          onKeyDown={keys}
          onBlur={() => setTimeout(() => setOffers([]), 150)}
        />
        <ul id={list} role="listbox" hidden={offers.length === 0} aria-label="names and values">
          {offers.map((o, i) => (
            <li
              key={o}
              id={`${list}-${i}`}
              role="option"
              aria-selected={i === chosen}
              onPointerDown={(e) => {
                e.preventDefault()
                take(o)
              }}
            >
              {o}
            </li>
          ))}
        </ul>
      </label>
      {[...model.brushes].map(([name, range]) => (
        <button
          class="chip"
          key={name}
          onClick={() => model.brush(name, null)}
          aria-label={`remove the filter ${model.rangeText(name, range)}`}
        >
          {model.rangeText(name, range)} ×
        </button>
      ))}
      {model.hidden.size > 0 && (
        <button class="chip" onClick={() => model.hide([])} aria-label="show the hidden trials">
          {plural(model.hidden.size, 'trial')} hidden ×
        </button>
      )}
      <Marks model={model} />
      <Colors model={model} />
      <span class="count" role="status">
        {model.passing === model.rows
          ? plural(model.rows, 'trial')
          : `${whole(model.passing)} of ${plural(model.rows, 'trial')}`}
      </span>
      {whole_ && (
        <button
          class="quiet"
          title="Copy a command that lists these trials in a terminal"
          onClick={() =>
            void navigator.clipboard.writeText(
              `swath results ${isJoint(model.sweep) ? '--sweeps ' : ''}${model.sweep} --where '${whole_.replaceAll("'", `'\\''`)}'`,
            )
          }
        >
          copy as command
        </button>
      )}
      {error && (
        <p class="error" role="alert">
          {error}
        </p>
      )}
    </div>
  )
}

// Colors chooses the column that colors the trials in all views, and shows a legend.
function Colors({ model }: { model: Model }) {
  const [name, setName] = useView('colour', defaultColor(model))
  useEffect(() => model.colorBy(name), [model, name])
  useTheme()
  if (!model.judged && model.parameters.length === 0) return null
  const by = model.byName.get(name)
  const ramp = steps(5)
  const texts = (by && textsOf(by)) ?? []
  const { multiObjective } = model
  const best: [string, string][] = multiObjective
    ? [[byBest, 'Pareto front']]
    : model.judged
      ? [[byBest, 'best five']]
      : []
  const [low, high] = by || model.judged ? ends(model, by) : ['', '']
  return (
    <span class="colors">
      <Select
        label="color"
        value={by || name === byRank || name === byBest ? name : byObjective}
        options={[
          ...best,
          [byObjective, model.judged ? nameOf(model.best) : 'none'],
          ...(model.judged ? [[byRank, 'rank'] as [string, string]] : []),
          ...[
            ...(multiObjective ? model.objectives.filter((c) => !model.judged || c !== model.best) : []),
            ...model.parameters,
          ].map((p): [string, string] => [p.name, nameOf(p)]),
        ]}
        choose={setName}
      />
      {name === byBest && best.length > 0 ? (
        <>
          <span class="legend">
            {colors.series.slice(0, multiObjective ? 1 : highlighted).map((color) => (
              <i key={color} class="swatch" style={{ background: color }} />
            ))}
          </span>
          <span class="legend">
            <i class="swatch" style={{ background: colors.muted }} />
            others
          </span>
        </>
      ) : !by && !model.judged ? null : huesOf(model) > 0 ? (
        texts.map((t, i) => (
          <span key={t}>
            <i class="swatch" style={{ background: css(hueAt(i)) }} />
            {cut(t, 14)}
          </span>
        ))
      ) : (
        <>
          {low}
          <i class="ramp" style={{ background: `linear-gradient(90deg, ${ramp.join()})` }} />
          {high}
        </>
      )}
      {model.baseline.size > 0 && (
        <span class="legend">
          <i class="line dashed" /> baseline
        </span>
      )}
    </span>
  )
}

// ends are the texts at the ends of the color scale.
function ends(model: Model, by: Column | undefined): [string, string] {
  const texts = by && textsOf(by)
  if (texts) return [texts[0]!, texts[texts.length - 1]!]
  if (model.color === byRank) return ['worst', 'best']
  const { from: low, to: high, beyond } = model.rampOf(by)
  const [from, to] = [low, high].map((v) => v * ((by ?? model.best).factor ?? 1)) as [number, number]
  const format = telling([from, to], undefined, 2, 3)
  return [(beyond ? (model.maximize ? '≤ ' : '≥ ') : '') + format(from), format(to)]
}

// Marks explains the marks of the trials, if they have several, and can leave out those that were stopped early.
function Marks({ model }: { model: Model }) {
  const [early, setEarly] = useView('stopped', 'rings')
  useEffect(() => {
    model.leaveStopped(early === 'hidden')
    void model.compareAt(early === 'same').catch(() => undefined) // then the rings stay
  }, [model, early])
  const names = ['finished', 'stopped early', 'running', 'diverged', 'failed', 'smaller budget']
  const { counts } = model
  if (names.filter((_, kind) => counts[kind]).length < 2 && early !== 'same') return null
  return (
    <span class="kinds">
      {names.map(
        (name, kind) =>
          counts[kind]! > 0 && (
            <span key={name} class={`state ${kind === Kind.short ? 'stopped' : name}`}>
              {name}
            </span>
          ),
      )}
      {(counts[Kind.stopped]! > 0 || early === 'same') && (
        <Select
          label="stopped early"
          value={early}
          options={[
            ['rings', 'shown'],
            'hidden',
            ...(isJoint(model.sweep) || counts[Kind.running]
              ? []
              : [['same', `at the same ${stepName()}`] as [string, string]]),
          ]}
          choose={setEarly}
        />
      )}
    </span>
  )
}

// defaultColor is the color of the trials until the user chooses one. Among thousands of trials, five would be lost, so they get a scale.
const byObjective = '-' // no column has this name
const defaultColor = (model: Model): string =>
  isJoint(model.sweep) ? 'sweep' : model.multiObjective || (model.judged && model.rows <= 1000) ? byBest : byObjective

// brushText has the brushes for the address, as name:low:high, separated by semicolons.
const brushText = (model: Model): string =>
  [...model.brushes].map(([n, r]) => [encodeURIComponent(n), r.low, r.high].join(':')).join(';')

// restore applies the brushes and the color in the address to the model.
export function restore(model: Model): void {
  model.colorBy(view.get('colour') ?? defaultColor(model))
  model.leaveStopped(view.get('stopped') === 'hidden')
  const hidden = view.get('hide')
  if (hidden) model.hide(hidden.split(',').map(Number))
  for (const item of (view.get('brush') ?? '').split(';')) {
    const [name, low, high] = item.split(':')
    if (name && model.byName.has(decodeURIComponent(name)))
      model.brush(decodeURIComponent(name), { low: Number(low), high: Number(high) })
  }
}
