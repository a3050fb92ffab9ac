// The filter: an expression in the language of the command line, and the ranges that were brushed in the views.

import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { isMultiSweep } from '../api/paths'
import { Throttle, useThrottledRequest } from '../api/throttle'
import { categoryColor, colors, cssColor, rampCssColors } from '../draw/colors'
import { colorCategoryCountOrZero } from '../draw/paint'
import { truncateMiddle } from '../draw/text'
import { type Column, columnTitle, shortCategoryLabels } from '../trials/column'
import { fixEqualsAndQuoteValues } from '../trials/expression'
import { highlightCount } from '../trials/highlight'
import { stepName } from '../trials/labels'
import { type SweepModel, TrialKind, byBest, byRank } from '../trials/model'
import { useRerenderOnChange, useRerenderOnTheme } from '../ui/components'
import { Select } from '../ui/controls'
import { copyText } from '../ui/copy'
import { distinguishingFormatter, formatCount, formatWithCommas } from '../ui/format'
import { urlParams, useUrlParam } from '../ui/url'

const keywords = ['and', 'or', 'not', 'in', 'contains', 'startsWith', 'nil']

const partialWord = /"[^"]*$|[\p{L}_][\p{L}\p{N}_.]*$/u // before the cursor: a name, or a text in quotes

export function FilterBar({ model }: { model: SweepModel }) {
  const [where, setWhere] = useUrlParam('where', '')
  const [text, setText] = useState(where)
  const expression = fixEqualsAndQuoteValues(text, model.byName)
  const [error, setError] = useState('')
  const [suggestions, setSuggestions] = useState<string[]>([])
  const [chosen, setChosen] = useState(0)
  const input = useRef<HTMLInputElement>(null)
  const list = useId()

  // The text changes the address. A change of the address, for example by the browser's back button, changes the text.
  const whereInUrl = useRef(where)
  useEffect(() => {
    if (where !== whereInUrl.current) setText(where)
    whereInUrl.current = where
  }, [where])
  useRerenderOnChange(model, ['data', 'filter'])
  useEffect(
    () =>
      model.subscribe((change) => {
        if (change === 'filter') {
          urlParams.set('brush', serializeBrushes(model))
          urlParams.set('hide', [...model.hidden].join())
        }
      }),
    [model],
  )
  // The coordinator evaluates the expression after every keystroke, and again when there are new trials. Errors are
  // shown when the typing pauses.
  const errorTimer = useRef(0)
  const latest = useRef<string | null>(null) // the expression; null once the page is left
  const saveToUrl = () => setWhere((whereInUrl.current = expression.trim()))
  const applyOnServer = () => {
    clearTimeout(errorTimer.current)
    return model.filterOnServer(expression).then(
      () => {
        if (expression !== latest.current) return // the address belongs to a newer expression, or to another page
        setError('')
        saveToUrl()
      },
      (e: Error) => {
        errorTimer.current = window.setTimeout(
          () => setError(e.message.replace(/^(--where: )?(filter ".*?": )?/, '')),
          800,
        )
      },
    )
  }
  const [changeCount, setChangeCount] = useState(0)
  // The address changes together with the views, because the user may follow a link before the coordinator answers.
  useLayoutEffect(() => {
    latest.current = expression
    if (model.tryFilterLocally(expression)) saveToUrl()
    return () => {
      latest.current = null
    }
  }, [model, expression])
  useThrottledRequest(applyOnServer, [model, text, changeCount], 20, 'user')
  useEffect(() => {
    const throttle = new Throttle(() => Promise.resolve(setChangeCount((n) => n + 1)), 500)
    const unsubscribe = model.subscribe((change) => {
      if (change === 'data' && whereInUrl.current) throttle.schedule()
    })
    return () => {
      unsubscribe()
      throttle.stop()
      clearTimeout(errorTimer.current)
    }
  }, [model])
  useEffect(() => {
    const focusOnSlash = (e: KeyboardEvent) => {
      if (e.key !== '/' || e.target instanceof HTMLInputElement || e.target instanceof HTMLTextAreaElement) return
      e.preventDefault()
      input.current?.focus()
    }
    addEventListener('keydown', focusOnSlash)
    return () => removeEventListener('keydown', focusOnSlash)
  }, [])

  const updateSuggestions = (value: string) => {
    const at = input.current?.selectionStart ?? value.length
    // A name before the cursor, and what it is compared with.
    const compared = /([\p{L}_][^\s=!"]*)\s*(?:[=!]?=|in\s*\[(?:[^\]]*,)?)\s*$/u.exec(
      value.slice(0, at).replace(partialWord, ''),
    )
    const prefix = partialWord.exec(value.slice(0, at))?.[0] ?? ''
    const texts = compared && model.byName.get(compared[1]!)?.texts?.map((t) => JSON.stringify(t))
    const names = (texts ?? (prefix ? [...model.names, ...keywords] : [])).filter(
      (n) => n !== prefix && n.toLowerCase().includes(prefix.replaceAll('"', '').toLowerCase()),
    )
    setSuggestions(names.sort((a, b) => Number(b.startsWith(prefix)) - Number(a.startsWith(prefix))).slice(0, 8))
    setChosen(0)
  }
  const acceptSuggestion = (name: string) => {
    const at = input.current?.selectionStart ?? text.length
    const before = text.slice(0, at).replace(partialWord, '')
    setText(before + name + text.slice(at))
    setSuggestions([])
    input.current?.focus()
  }
  const onKeyDown = (e: KeyboardEvent) => {
    if (e.key === 'Escape') {
      if (suggestions.length) setSuggestions([])
      else setText('')
      return
    }
    if (!suggestions.length) return
    if (e.key === 'ArrowDown') setChosen((chosen + 1) % suggestions.length)
    else if (e.key === 'ArrowUp') setChosen((chosen + suggestions.length - 1) % suggestions.length)
    else if (e.key === 'Tab' || e.key === 'Enter') acceptSuggestion(suggestions[chosen]!)
    else return
    e.preventDefault()
  }

  const fullExpression = model.fullFilterExpression(where)
  const example =
    model.parameters[0] && !model.parameters[0].texts
      ? `${model.parameters[0].name} > ${model.formatCell(model.parameters[0], 0)}`
      : 'state == "finished"'
  return (
    <div class="filter">
      <label class="where">
        <span>Filter</span>
        <input
          ref={input}
          type="text"
          role="combobox"
          aria-expanded={suggestions.length > 0}
          aria-controls={list}
          aria-activedescendant={suggestions.length ? `${list}-${chosen}` : undefined}
          aria-invalid={error !== ''}
          spellcheck={false}
          autocomplete="off"
          placeholder={`for example ${example}`}
          value={text}
          onInput={(e) => {
            clearTimeout(errorTimer.current)
            setError('')
            setText(e.currentTarget.value)
            updateSuggestions(e.currentTarget.value)
          }}
          onKeyDown={onKeyDown}
          onBlur={() => setTimeout(() => setSuggestions([]), 150)}
        />
        <ul id={list} role="listbox" hidden={suggestions.length === 0} aria-label="names and values">
          {suggestions.map((o, i) => (
            <li
              key={o}
              id={`${list}-${i}`}
              role="option"
              aria-selected={i === chosen}
              onPointerDown={(e) => {
                e.preventDefault()
                acceptSuggestion(o)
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
          onClick={() => model.setBrush(name, null)}
          aria-label={`remove the filter ${model.rangeExpression(name, range)}`}
        >
          {model.rangeExpression(name, range)} ×
        </button>
      ))}
      {model.hidden.size > 0 && (
        <button class="chip" onClick={() => model.hide([])} aria-label="show the hidden trials">
          {formatCount(model.hidden.size, 'trial')} hidden ×
        </button>
      )}
      <MarkerLegendWithStoppedFilter model={model} />
      <ColorSelectWithLegend model={model} />
      <span class="count" role="status">
        {model.shownCount === model.rows
          ? formatCount(model.rows, 'trial')
          : `${formatWithCommas(model.shownCount)} of ${formatCount(model.rows, 'trial')}`}
      </span>
      {fullExpression && (
        <button
          class="quiet"
          title="Copy a command that lists these trials in a terminal"
          onClick={() =>
            copyText(
              `swath results ${isMultiSweep(model.sweep) ? '--sweeps ' : ''}${model.sweep} --where '${fullExpression.replaceAll("'", `'\\''`)}'`,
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

// ColorSelectWithLegend chooses the column that colors the trials in all views, and shows a legend.
function ColorSelectWithLegend({ model }: { model: SweepModel }) {
  const [name, setName] = useUrlParam('colour', defaultColorMode(model))
  useEffect(() => model.colorBy(name), [model, name])
  useRerenderOnTheme()
  if (!model.isRankable && model.parameters.length === 0) return null
  const colorColumn = model.byName.get(name)
  const ramp = rampCssColors(5)
  const texts = (colorColumn && shortCategoryLabels(colorColumn)) ?? []
  const { multiObjective } = model
  const best: [string, string][] = multiObjective
    ? [[byBest, 'Pareto front']]
    : model.isRankable
      ? [[byBest, 'best five']]
      : []
  const [low, high] = colorColumn || model.isRankable ? colorScaleEndLabels(model, colorColumn) : ['', '']
  return (
    <span class="colors">
      <Select
        label="color"
        value={colorColumn || name === byRank || name === byBest ? name : byObjective}
        options={[
          ...best,
          [byObjective, model.isRankable ? columnTitle(model.best) : 'none'],
          ...(model.isRankable ? [[byRank, 'rank'] as [string, string]] : []),
          ...[
            ...(multiObjective ? model.objectives.filter((c) => !model.isRankable || c !== model.best) : []),
            ...model.parameters,
          ].map((p): [string, string] => [p.name, columnTitle(p)]),
        ]}
        onChange={setName}
      />
      {name === byBest && best.length > 0 ? (
        <>
          <span class="legend">
            {colors.series.slice(0, multiObjective ? 1 : highlightCount).map((color) => (
              <i key={color} class="swatch" style={{ background: color }} />
            ))}
          </span>
          <span class="legend">
            <i class="swatch" style={{ background: colors.muted }} />
            others
          </span>
        </>
      ) : !colorColumn && !model.isRankable ? null : colorCategoryCountOrZero(model) > 0 ? (
        texts.map((t, i) => (
          <span key={t}>
            <i class="swatch" style={{ background: cssColor(categoryColor(i)) }} />
            {truncateMiddle(t, 14)}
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

// colorScaleEndLabels are the texts at the ends of the color scale.
function colorScaleEndLabels(model: SweepModel, colorColumn: Column | undefined): [palest: string, strongest: string] {
  const texts = colorColumn && shortCategoryLabels(colorColumn)
  if (texts) return [texts[0]!, texts[texts.length - 1]!]
  if (model.color === byRank) return ['worst', 'best']
  const { from: low, to: high, beyond } = model.colorRampOf(colorColumn)
  const [from, to] = [low, high].map((v) => v * ((colorColumn ?? model.best).factor ?? 1)) as [number, number]
  const format = distinguishingFormatter([from, to], undefined, 2, 3)
  return [(beyond ? (colorColumn || model.maximize ? '≤ ' : '≥ ') : '') + format(from), format(to)]
}

// MarkerLegendWithStoppedFilter explains the marks of the trials, if they have several, and can leave out those that
// were stopped early.
function MarkerLegendWithStoppedFilter({ model }: { model: SweepModel }) {
  const [early, setEarly] = useUrlParam('stopped', 'rings')
  useEffect(() => {
    model.setHideStopped(early === 'hidden')
    void model.compareAtCommonStep(early === 'same').catch(() => undefined) // then the rings stay
  }, [model, early])
  const names = ['finished', 'stopped early', 'running', 'diverged', 'failed', 'smaller budget']
  const { countsByKind: counts } = model
  if (names.filter((_, kind) => counts[kind]).length < 2 && early !== 'same') return null
  return (
    <span class="kinds">
      {names.map(
        (name, kind) =>
          counts[kind]! > 0 && (
            <span key={name} class={`state ${kind === TrialKind.short ? 'stopped' : name}`}>
              {name}
            </span>
          ),
      )}
      {(counts[TrialKind.stopped]! > 0 || early === 'same') && (
        <Select
          label="stopped early"
          value={early}
          options={[
            ['rings', 'shown'],
            'hidden',
            ...(isMultiSweep(model.sweep) || counts[TrialKind.running]
              ? []
              : [['same', `at the same ${stepName()}`] as [string, string]]),
          ]}
          onChange={setEarly}
        />
      )}
    </span>
  )
}

const byObjective = '-' // no column has this name

// defaultColorMode is the color of the trials until the user chooses one. Among thousands of trials, five would be
// lost, so they get a scale.
const defaultColorMode = (model: SweepModel): string =>
  isMultiSweep(model.sweep)
    ? 'sweep'
    : model.multiObjective || (model.isRankable && model.rows <= 1000)
      ? byBest
      : byObjective

// serializeBrushes has the brushes for the address, as name:low:high, separated by semicolons.
const serializeBrushes = (model: SweepModel): string =>
  [...model.brushes].map(([n, r]) => [encodeURIComponent(n), r.low, r.high].join(':')).join(';')

// restoreViewFromUrl applies the brushes and the color in the address to the model.
export function restoreViewFromUrl(model: SweepModel): void {
  model.colorBy(urlParams.get('colour') ?? defaultColorMode(model))
  model.setHideStopped(urlParams.get('stopped') === 'hidden')
  const hidden = urlParams.get('hide')
  if (hidden) model.hide(hidden.split(',').map(Number))
  for (const item of (urlParams.get('brush') ?? '').split(';')) {
    const [name, low, high] = item.split(':')
    if (name && model.byName.has(decodeURIComponent(name)))
      model.setBrush(decodeURIComponent(name), { low: Number(low), high: Number(high) })
  }
}
