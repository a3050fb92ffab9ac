// Why trials failed.

import { isMultiSweep } from '../api/paths'
import { SweepModel } from '../trials/model'
import { useRerenderOnChange } from '../ui/components'
import { formatCount } from '../ui/format'
import { Link } from '../ui/link'
import { urlParams } from '../ui/url'

const maxReasons = 3

// FailureReasons lists why trials failed, the most frequent reason first. Trials that the sweep's time limit ended did
// not fail.
export function FailureReasons({ model, outOfTime }: { model: SweepModel; outOfTime: boolean }) {
  useRerenderOnChange(model, ['data'])
  const error = model.column('error')
  const rows = new Map<string, number[]>()
  if (error.texts?.some(Boolean)) {
    model.failed.forEach((bad, row) => {
      const text = bad && !(outOfTime && model.state(row) === 'cancelled') && error.texts![error.values[row]!]
      if (!text) return
      const kind = error.error_kinds?.[error.values[row]!] ?? text
      const failedRows = rows.get(kind)
      if (failedRows) failedRows.push(row)
      else rows.set(kind, [row])
    })
  }
  if (rows.size === 0) return null
  const reasons = [...rows.values()].sort((a, b) => b.length - a.length)
  const messageOf = (row: number) => error.texts![error.values[row]!]!
  const filterOf = (failedRows: number[]) => {
    const messages = [...new Set(failedRows.map(messageOf))]
    if (messages.length === 1) return `error == ${JSON.stringify(messages[0])}`
    // Indices are shorter than messages, but several sweeps share them.
    if (isMultiSweep(model.sweep)) return `error in ${JSON.stringify(messages)}`
    return `index in ${JSON.stringify(failedRows.map((row) => model.trialNumber(row)))}`
  }
  return (
    <section class="failures" aria-label="Why trials failed">
      <h2>Why trials failed</h2>
      <ul>
        {reasons.slice(0, maxReasons).map((failedRows) => (
          <li key={failedRows[0]}>
            <button class="quiet" title="Show only these" onClick={() => urlParams.set('where', filterOf(failedRows))}>
              {formatCount(failedRows.length, 'trial')}
            </button>
            <Link
              to={`/sweep/${encodeURIComponent(model.sweep)}/${model.trialNumber(failedRows[0]!)}`}
              title={messageOf(failedRows[0]!)}
            >
              {messageOf(failedRows[0]!)}
            </Link>
          </li>
        ))}
      </ul>
      {reasons.length > maxReasons && (
        <p class="quiet">and {formatCount(reasons.length - maxReasons, 'other reason')}</p>
      )}
    </section>
  )
}
