// The filter: an expression in the language of the command line, and the ranges that were brushed in the views.

import { useEffect, useId, useRef, useState } from 'preact/hooks'
import { useSettledText } from '../api/hooks'
import { isOffline } from '../api/offline'
import { isMultiSweep } from '../api/paths'
import { RefusedError } from '../api/requests'
import { useThrottledRequest } from '../api/throttle'
import { brushExpression } from '../trials/brush'
import { evaluateFilterIfSupported, fixEqualsAndQuoteValues } from '../trials/expression'
import { filterAdvice } from '../trials/filteradvice'
import { findMatchingTrials, setBrushes } from '../trials/hooks'
import { type SweepModel } from '../trials/model'
import { ErrorMessage, memo } from '../ui/components'
import { copyText } from '../ui/copy'
import { formatCount, formatNumber, formatWithCommas } from '../ui/format'
import { TextWithCode } from '../ui/textwithcode'
import { urlParams, useUrlParam } from '../ui/url'
import { ColorSelectWithLegend, MarkerLegendWithStoppedFilter } from './legends'

const keywords = ['and', 'or', 'not', 'in', 'contains', 'startsWith', 'nil', 'true', 'false']

// splitPartialWord separates the end of a text that is still being typed: a name, or a string without its closing quote.
function splitPartialWord(text: string): [before: string, word: string] {
  const closed = text.replace(/"(?:[^"\\]|\\.)*"/g, (string) => '#'.repeat(string.length))
  const at = closed.search(/".*$|[\p{L}_][\p{L}\p{N}_.]*$/u)
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at)]
}

// suggestionsFor completes a name, or a value of the column with which it is compared.
function suggestionsFor(model: SweepModel, beforeCursor: string): string[] {
  const [before, word] = splitPartialWord(beforeCursor)
  const compared = /([\p{L}_][\p{L}\p{N}_.]*(?:\[".*?"\])?)\s*(?:[=!]?=|in\s*\[(?:[^\]]*,)?)\s*$/u.exec(before)
  const literals = compared && model.columns.find((c) => c.expr === compared[1])?.literals
  const all = literals ?? (word ? [...model.data.names, ...keywords] : [])
  if (all.includes(word)) return [] // Enter must not replace a complete word
  const found = all.filter((s) => s.toLowerCase().includes(word.replaceAll('"', '').toLowerCase()))
  return found.sort((a, b) => Number(b.startsWith(word)) - Number(a.startsWith(word))).slice(0, 8)
}

export const FilterBar = memo(function FilterBar({ model }: { model: SweepModel }) {
  const [where, setWhere] = useUrlParam('where', '')
  const [draft, setDraft] = useState({ text: where, where }) // another change of the address replaces the typed text
  const text = draft.where === where ? draft.text : where
  const expression = fixEqualsAndQuoteValues(text, model.columns).trim()
  const [refusal, setRefusal] = useState({ expression: '', reason: '' })
  const settled = useSettledText(expression, 800) // an expression is wrong while it is typed
  const error = refusal.expression === expression && settled === expression ? refusal.reason : ''
  const [retries, setRetries] = useState(0)
  const [suggestions, setSuggestions] = useState<string[]>([])
  const [chosen, setChosen] = useState(0)
  const input = useRef<HTMLInputElement>(null)
  const list = useId()

  // The address gets each expression that is right: at once if the page can tell, and otherwise when the coordinator does.
  const isRight = (typed: string) =>
    typed === '' || evaluateFilterIfSupported(typed, model.columns, model.rows) !== null
  const apply = (typedText: string, typed: string) => {
    setDraft({ text: typedText, where: typed })
    setWhere(typed)
  }
  const setText = (typedText: string) => {
    const typed = fixEqualsAndQuoteValues(typedText, model.columns).trim()
    if (isRight(typed)) apply(typedText, typed)
    else setDraft({ text: typedText, where })
  }
  const checkOnServer = async (isObsolete: () => boolean) => {
    if (isRight(expression)) return setRefusal({ expression, reason: '' })
    const reason = await findMatchingTrials(model.sweep, expression).then(
      () => '',
      (e: Error) => {
        const isOutage = !(e instanceof RefusedError) || e.status === 503
        if (isOutage) setTimeout(() => setRetries((n) => n + 1), 2000)
        return e.message.replace(/^(--where: )?(filter ".*?": )?/, '')
      },
    )
    if (isObsolete()) return
    setRefusal({ expression, reason })
    if (!reason) apply(text, expression)
  }
  useThrottledRequest(checkOnServer, [model.data.revision, retries], 0, 'all', text)
  useEffect(() => {
    const focusOnSlash = (e: KeyboardEvent) => {
      if (e.key !== '/' || e.target instanceof HTMLInputElement || e.target instanceof HTMLTextAreaElement) return
      e.preventDefault()
      input.current?.focus()
    }
    addEventListener('keydown', focusOnSlash)
    return () => removeEventListener('keydown', focusOnSlash)
  }, [])

  const cursor = () => input.current?.selectionStart ?? text.length
  const acceptSuggestion = (suggestion: string) => {
    setText(splitPartialWord(text.slice(0, cursor()))[0] + suggestion + text.slice(cursor()))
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

  const { brushes, hasIgnoredBrushes, hidden, expression: fullExpression } = model.view.shown
  const lacksCommonStep = model.view.shown.filter.stopped === 'same' && !model.comparesAtCommonStep
  const needsSwath = isOffline() && (settled !== where || lacksCommonStep) && settled === expression
  const advice = filterAdvice(model, where)
  const numeric = model.parameters.find((c) => !c.texts && Number.isFinite(c.values[0]))
  const example = numeric ? `${numeric.expr} > ${formatNumber(numeric.values[0]!)}` : 'state == "finished"'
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
            setText(e.currentTarget.value)
            setSuggestions(suggestionsFor(model, e.currentTarget.value.slice(0, cursor())))
            setChosen(0)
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
      {[...brushes].map(([column, brush]) => (
        <button
          class="chip"
          key={column.name}
          onClick={() => setBrushes(model, [[column, null]])}
          aria-label={`remove the filter ${brushExpression(column, brush)}`}
        >
          {brushExpression(column, brush)} ×
        </button>
      ))}
      {hidden.length > 0 && (
        <button class="chip" onClick={() => urlParams.set('hide', '')} aria-label="show the hidden trials">
          {formatCount(hidden.length, 'trial')} hidden ×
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
      {error && <ErrorMessage error={error} />}
      {advice && (
        <p class="advice quiet">
          <TextWithCode text={advice} />
        </p>
      )}
      {needsSwath && <ErrorMessage error="swath has exited, and the page cannot apply this alone. Run `swath ui`." />}
      {hasIgnoredBrushes && (
        <p class="error" role="alert">
          A dragged filter in this address does not fit these trials, so it is not applied. Drag again, or{' '}
          <button onClick={() => setBrushes(model, [])}>remove it</button>
        </p>
      )}
    </div>
  )
})
