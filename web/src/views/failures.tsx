// Why trials failed.

import { useState } from 'preact/hooks'
import { trialPagePath } from '../api/paths'
import { filterForTrials } from '../trials/filter'
import { SweepModel } from '../trials/model'
import { memo } from '../ui/components'
import { formatCount } from '../ui/format'
import { Link } from '../ui/link'
import { urlParams } from '../ui/url'

const initialReasons = 3

// FailureReasons lists why trials failed, the most frequent reason first.
export const FailureReasons = memo(function FailureReasons({ model }: { model: SweepModel }) {
  const [showsAll, setShowsAll] = useState(false)
  const [error, state] = [model.column('error'), model.column('state')]
  const failed = state.texts?.indexOf('failed') ?? -1
  const rowsByReason = new Map<string, number[]>()
  for (let row = state.values.indexOf(failed); row >= 0; row = state.values.indexOf(failed, row + 1)) {
    const reason = model.textOf(error, row) && error.error_kinds![error.values[row]!]!
    if (reason && !rowsByReason.get(reason)?.push(row)) rowsByReason.set(reason, [row])
  }
  if (rowsByReason.size === 0) return null
  const reasons = [...rowsByReason.values()].sort((a, b) => b.length - a.length)
  const filterOf = (rows: number[]) => {
    const messages = new Set(rows.map((row) => error.literals![error.values[row]!]))
    if (messages.size === 1) return `state == "failed" && error == ${[...messages][0]}`
    return filterForTrials(
      model.sweep,
      rows.map((row) => model.trialNumber(row)),
    ) // indices are shorter than messages
  }
  return (
    <section class="failures" aria-label="Why trials failed">
      <h2>Why trials failed</h2>
      <ul>
        {reasons.slice(0, showsAll ? undefined : initialReasons).map((rows) => (
          <li key={rows[0]}>
            <button class="quiet" title="Show only these" onClick={() => urlParams.set('where', filterOf(rows))}>
              {formatCount(rows.length, 'trial')}
            </button>
            <Link to={trialPagePath(model.sweep, model.trialNumber(rows[0]!))} title={model.textOf(error, rows[0]!)}>
              {model.textOf(error, rows[0]!)}
            </Link>
          </li>
        ))}
      </ul>
      {!showsAll && reasons.length > initialReasons && (
        <button class="quiet" onClick={() => setShowsAll(true)}>
          and {formatCount(reasons.length - initialReasons, 'other reason')}
        </button>
      )}
    </section>
  )
})
