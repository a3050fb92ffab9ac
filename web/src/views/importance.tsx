// Which parameters matter: each one's share of the objective's variance, with its interval.

import { type Importances } from '../api/results'
import { formatCount, shortestUniqueNames } from '../ui/format'
import { TextWithCode } from '../ui/textwithcode'

const maxBars = 10

const formatPercent = (share: number): string => `${Math.round(100 * share)}%`

// ImportanceChart draws a bar for each parameter. A single parameter has nothing to be compared with. The unclear
// parameters, for which the page says that there are too few trials, get only their interval.
export function ImportanceChart({
  importances,
  unclear = [],
}: {
  importances: Importances | undefined
  unclear?: string[]
}) {
  if (!importances || importances.parameters.length < 2) return null
  if (importances.parameters.every((p) => unclear.includes(p.parameter))) return null
  const short = shortestUniqueNames(importances.parameters.map((p) => p.parameter))
  const left = importances.parameters.length - maxBars
  return (
    <section aria-label="Parameter importance">
      <h2>
        Parameter importance<span>gray: no proven effect</span>
      </h2>
      <table class="intervals shares">
        <thead>
          <tr>
            <th>parameter</th>
            <th>share</th>
            <th>95% interval</th>
          </tr>
        </thead>
        <tbody>
          {importances.parameters.slice(0, maxBars).map((p) => (
            <tr key={p.parameter} title={`${p.parameter}: ${formatPercent(p.low)} to ${formatPercent(p.high)}`}>
              <td>{short.get(p.parameter)}</td>
              <td class="number">{unclear.includes(p.parameter) ? '–' : formatPercent(p.importance)}</td>
              <td class="place">
                <span
                  role="img"
                  aria-label={`${formatPercent(p.low)} to ${formatPercent(p.high)}`}
                  class={p.low > 0 ? 'proven' : ''}
                  style={{ width: `${unclear.includes(p.parameter) ? 0 : 100 * p.importance}%` }}
                />
                <u style={{ left: `${100 * p.low}%`, width: `${100 * (p.high - p.low)}%` }} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      <p class="quiet">
        The <TextWithCode text={importances.note} />.
        {left > 0 && ` Not shown: ${formatCount(left, 'less important parameter')}.`}
      </p>
    </section>
  )
}
